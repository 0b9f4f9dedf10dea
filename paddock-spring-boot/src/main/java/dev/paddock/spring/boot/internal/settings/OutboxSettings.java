/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The properties {@code paddock.outbox.*}. Ranges are those of {@link
 * dev.paddock.jdbc.Outbox.Builder}.
 */
public final class OutboxSettings {
  /** Record evictions in the database transaction: false by default. */
  private boolean enabled;

  /** DataSource bean name: the only or primary one by default. */
  private @Nullable String dataSource;

  /** Additional DataSource beans whose transactions also record evictions: none by default. */
  private List<String> otherDataSources = List.of();

  /**
   * Additional schemas, or MySQL databases, whose outbox tables are polled from startup: none by
   * default.
   */
  private List<String> schemas = List.of();

  /** Name that marks this application's rows: spring.application.name by default. */
  private @Nullable String name;

  /** Table name: paddock_outbox by default. */
  private @Nullable String table;

  /** How long the rows of delivered evictions are kept: 10m by default. */
  private @Nullable Duration retention;

  /** Time between polls of the outbox table: 500ms by default. */
  private @Nullable Duration pollInterval;

  public boolean isEnabled() {
    return enabled;
  }

  public void setEnabled(boolean enabled) {
    this.enabled = enabled;
  }

  public @Nullable String getDataSource() {
    return dataSource;
  }

  public void setDataSource(@Nullable String dataSource) {
    this.dataSource = dataSource;
  }

  public List<String> getOtherDataSources() {
    return otherDataSources;
  }

  public void setOtherDataSources(List<String> otherDataSources) {
    this.otherDataSources = List.copyOf(otherDataSources);
  }

  public List<String> getSchemas() {
    return schemas;
  }

  public void setSchemas(List<String> schemas) {
    this.schemas = List.copyOf(schemas);
  }

  public @Nullable String getName() {
    return name;
  }

  public void setName(@Nullable String name) {
    this.name = name;
  }

  public @Nullable String getTable() {
    return table;
  }

  public void setTable(@Nullable String table) {
    this.table = table;
  }

  public @Nullable Duration getRetention() {
    return retention;
  }

  public void setRetention(@Nullable Duration retention) {
    this.retention = retention;
  }

  public @Nullable Duration getPollInterval() {
    return pollInterval;
  }

  public void setPollInterval(@Nullable Duration pollInterval) {
    this.pollInterval = pollInterval;
  }
}
