/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.transaction.support.TransactionSynchronizationManager.bindResource;
import static org.springframework.transaction.support.TransactionSynchronizationManager.getResourceMap;

import dev.paddock.spring.boot.internal.context.DatabaseResources;
import dev.paddock.spring.boot.internal.context.DatabaseResources.BoundConnection;
import dev.paddock.spring.boot.internal.lock.sharing.EarlierReads;
import jakarta.persistence.EntityManager;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.OverridingClassLoader;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.EntityManagerProxy;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Lives in this module, because the Spring module's tests also run without JPA. */
@Tag("ci")
final class DatabaseResourcesTest {
  @AfterEach
  void unbindResources() {
    List.copyOf(getResourceMap().keySet())
        .forEach(TransactionSynchronizationManager::unbindResource);
  }

  @Test
  void connection_inASubclassOfSpringsHolder_isFound() throws SQLException {
    Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
    connection.close();
    bindResource("pool", new ConnectionHolder(connection) {});

    assertThat(DatabaseResources.connections()).map(BoundConnection::get).containsOnly(connection);
    assertThat(DatabaseResources.connections().getFirst().isolation()).isNull();
    assertThat(DatabaseResources.mayHoldConnection()).isTrue();
    assertThat(DatabaseResources.hasMoreThanConnections()).isFalse();
  }

  @Test
  void session_ofAnotherProvider_isFoundWithoutItsProxy() {
    EntityManager session = alwaysReturning("another provider's session", EntityManager.class);
    EntityManagerProxy proxy = alwaysReturning(session, EntityManagerProxy.class);
    bindResource("factory", new EntityManagerHolder(proxy));

    assertThat(DatabaseResources.sessions()).singleElement().isSameAs(session);
    assertThat(DatabaseResources.hibernateSessions()).isEmpty();
    assertThat(DatabaseResources.mayHoldConnection()).isFalse();
    assertThat(DatabaseResources.hasMoreThanConnections()).isTrue();
  }

  private static <T> T alwaysReturning(Object result, Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> result));
  }

  /** Spring binds such a holder for a stateless session. */
  @Test
  void holderWithoutAnEntityManager_isLeftOut() {
    bindResource("factory", new EntityManagerHolder(null));

    assertThat(DatabaseResources.sessions()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "org.hibernate",
        "org.hibernate jakarta.persistence",
        "org.hibernate jakarta.persistence org.springframework.orm",
        "org.hibernate jakarta.persistence org.springframework.orm org.springframework.jdbc",
        "org.springframework.orm org.springframework.jdbc"
      })
  void optionalLibraries_mayBeMissing(String packages) throws ReflectiveOperationException {
    bindResource("other", new ResourceHolderSupport() {});
    ClassLoader loader = new HidingClassLoader(packages);

    Class<?> resources = loader.loadClass(DatabaseResources.class.getName());
    for (String finder : List.of("connections", "sessions", "hibernateSessions")) {
      assertThat(resources.getMethod(finder).invoke(null)).as(finder).isEqualTo(List.of());
    }
    assertThat(resources.getMethod("mayHoldConnection").invoke(null)).isEqualTo(false);
    assertThat(resources.getMethod("hasMoreThanConnections").invoke(null)).isEqualTo(true);

    // These checks of a lock pass method references that name BoundConnection.
    Class<?> reads = loader.loadClass(EarlierReads.class.getName());
    Object checks = reads.getConstructor(String.class).newInstance("");
    reads.getMethod("rejectSnapshot").invoke(checks);
    reads.getMethod("checkOnce").invoke(checks);
  }

  /** Loads Paddock's classes again, and hides some packages from them. */
  private static final class HidingClassLoader extends OverridingClassLoader {
    private final String[] hidden;

    HidingClassLoader(String packages) {
      super(DatabaseResourcesTest.class.getClassLoader());
      hidden = packages.split(" ", -1);
    }

    @Override
    protected boolean isEligibleForOverriding(String name) {
      return name.startsWith("dev.paddock.spring.");
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (Stream.of(hidden).anyMatch(name::startsWith)) {
        throw new ClassNotFoundException(name);
      }
      return super.loadClass(name, resolve);
    }
  }
}
