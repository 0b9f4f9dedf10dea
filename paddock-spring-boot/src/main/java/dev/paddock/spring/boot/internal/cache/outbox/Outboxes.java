/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.Paddock;
import dev.paddock.PaddockListener;
import dev.paddock.jdbc.Outbox;
import dev.paddock.jdbc.OutboxState;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.GaugeBinder;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriteHooks;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterRegistry;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectingCacheInterceptor;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.cache.manager.OwnCacheManager;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxRecorder;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import dev.paddock.spring.boot.internal.redis.SpareRoute;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import dev.paddock.spring.boot.internal.settings.OutboxSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.SmartLifecycle;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.util.ClassUtils;

/** Runs one outbox for Paddock's own cache manager, and one per adopted connection factory. */
public final class Outboxes implements SmartInitializingSingleton, SmartLifecycle, DisposableBean {
  public static final String BEAN_NAME = "paddockOutboxes";

  private static final Log log = Logs.of(Outboxes.class);

  private record OutboxResources(
      Relays relays, @Nullable AdoptedStore store, @Nullable SpareDelivery spareDelivery) {
    void close() {
      relays.close();
      if (spareDelivery != null) {
        spareDelivery.close();
      }
    }
  }

  private final ConfigurableListableBeanFactory beans;
  private final ProtectionContext protection;
  private final OutboxSettings settings;
  private final String baseName;
  private final String nameForOwnCaches;
  private final Relays.TableSettings tableSettings;
  private final List<PaddockListener> listeners;
  private final Map<String, Outbox> openOutboxes = new ConcurrentHashMap<>();
  private final Map<String, OutboxResources> resourcesByOutboxName = new ConcurrentHashMap<>();
  private final List<AdoptedStore> replacedStores = new CopyOnWriteArrayList<>();
  private final Set<String> warnedTransactionNames = ConcurrentHashMap.newKeySet();
  private final DeliveryGate gate = new DeliveryGate();
  private volatile boolean running;
  private volatile boolean closed;

  public Outboxes(
      ConfigurableListableBeanFactory beans,
      ProtectionContext protection,
      OutboxSettings settings,
      String applicationName) {
    this.beans = beans;
    this.protection = protection;
    this.settings = settings;
    this.baseName = Objects.requireNonNullElse(settings.getName(), applicationName);
    // Only Paddock's own caches replace a blank name. Stored rows of adopted caches may have one.
    this.nameForOwnCaches = baseName.isBlank() ? applicationName : baseName;
    Map<String, DataSource> sources = new LinkedHashMap<>();
    sources.put(
        Objects.requireNonNullElse(settings.getDataSource(), "(default)"),
        resolveDataSource(beans, settings.getDataSource()));
    for (String name : settings.getOtherDataSources()) {
      if (!beans.containsBean(name) || !(beans.getBean(name) instanceof DataSource other)) {
        throw new InvalidPropertyException(
            "paddock.outbox.other-data-sources",
            name,
            new IllegalArgumentException("there is no DataSource bean of that name"));
      }
      sources.put(name, other);
    }
    if (settings.getTable() != null && !settings.getTable().matches("[\\w$.]+")) {
      throw new InvalidPropertyException(
          "paddock.outbox.table",
          settings.getTable(),
          new IllegalArgumentException("it may have only letters, digits, _, $ and dots"));
    }
    this.tableSettings =
        new Relays.TableSettings(
            sources,
            settings.getSchemas(),
            Objects.requireNonNullElse(settings.getTable(), "paddock_outbox"));
    this.listeners = beans.getBeanProvider(PaddockListener.class).orderedStream().toList();
  }

  private static DataSource resolveDataSource(
      ConfigurableListableBeanFactory beans, @Nullable String beanName) {
    List<String> names = List.of(beans.getBeanNamesForType(DataSource.class));
    names.forEach(name -> beans.registerDependentBean(name, BEAN_NAME));
    DataSource found =
        beanName == null
            ? beans.getBeanProvider(DataSource.class).getIfUnique()
            : beans.containsBean(beanName) && beans.getBean(beanName) instanceof DataSource named
                ? named
                : null;
    if (found == null) {
      throw configurationError(
          names.isEmpty()
              ? "the outbox needs a DataSource, but the application has none"
              : "set paddock.outbox.data-source to one of the DataSource beans " + names);
    }
    if (!ClassUtils.isPresent(
        "org.springframework.jdbc.datasource.DataSourceUtils", Outboxes.class.getClassLoader())) {
      throw configurationError("the outbox needs spring-jdbc on the class path");
    }

    return found;
  }

  private static InvalidPropertyException configurationError(String reason) {
    return new InvalidPropertyException(
        "paddock.outbox.enabled", new IllegalStateException(reason));
  }

  /** Opens the outboxes, now that migrations and schema scripts have run. */
  @Override
  public void afterSingletonsInstantiated() {
    // Create lazy cache managers too, so that their relays run even if nothing here uses them.
    beans
        .getBeansOfType(CacheManager.class, false, true)
        .forEach((name, manager) -> {
          beans.registerDependentBean(name, BEAN_NAME);
          protection.adoption().adopt(manager);
        });
    ownCacheManagers()
        .forEach(own -> own.useOutbox(open(nameForOwnCaches, own.paddock(), null, null)));
    var names =
        new FactoryNames(
            beans, protection.adoption().stores().stream().map(AdoptedStore::factory).toList());
    protection.adoption().setStoreListener(factory -> outboxOpenerFor(names.nameOf(factory)));
    Beans.existingSingletons(beans, ConfigurableTransactionManager.class)
        .forEach(OutboxHooks::addTransactionListener);
    for (CacheAspectSupport aspect : Beans.existingSingletons(beans, CacheAspectSupport.class)) {
      if (aspect instanceof ProtectingCacheInterceptor interceptor) {
        interceptor.setCallHooks(OutboxCall.CALL_HOOKS);
      } else {
        log.warn(
            "With "
                + aspect.getClass().getName()
                + ", the outbox covers no puts, and only evictions that run inside a transaction.");
      }
    }
    if (openOutboxes.isEmpty()) {
      log.warn("paddock.outbox.enabled is set, but no cache manager is adopted or Paddock's own.");
    }
  }

  private Stream<OwnCacheManager> ownCacheManagers() {
    return Beans.existingSingletons(beans, CacheManager.class).stream()
        .flatMap(manager -> new CacheGraph(manager).nodesOfType(OwnCacheManager.class))
        .distinct();
  }

  private Consumer<AdoptedStore> outboxOpenerFor(String factoryName) {
    String name = baseName + ":" + factoryName;
    return store -> open(name, store);
  }

  private void open(String name, AdoptedStore store) {
    WriterRegistry writers = WriterRegistry.of(store);
    SpareDelivery spare = SpareRoute.isSupported(store.factory()) ? new SpareDelivery(store) : null;
    closeReplacedOutbox(name, store);
    writers.setWriteHooks(new OutboxWriteHooks(open(name, store.paddock(), store, spare)));
    if (writers.hasCustomWriter()) {
      log.warn(
          "The outbox calls a custom cache writer or connection factory on its own threads. If that routes by thread-local state, evictions do not survive a crash.");
    }
  }

  /** Closes the outbox of a connection factory that the application has replaced at runtime. */
  private void closeReplacedOutbox(String name, AdoptedStore store) {
    OutboxResources earlier = resourcesByOutboxName.get(name);
    AdoptedStore old = earlier == null ? null : earlier.store;
    if (earlier != null
        && old != null
        && (FactoryTraits.isStopped(old.factory()) || (running && store.usesSingleServer()))) {
      resourcesByOutboxName.remove(name);
      earlier.relays.stopForReplacement();
      earlier.close();
      replacedStores.add(old);
    }
    for (AdoptedStore each : List.copyOf(replacedStores)) {
      if (FactoryTraits.isStopped(each.factory())) {
        // Detach the outbox, so that it does not keep the store of a stopped factory open.
        WriterRegistry.of(each).setWriteHooks(WriteHooks.NONE);
        replacedStores.remove(each);
      }
    }
  }

  private OutboxRecorder open(
      String name, Paddock paddock, @Nullable AdoptedStore store, @Nullable SpareDelivery spare) {
    if (resourcesByOutboxName.containsKey(name)) {
      throw configurationError(
          "declare each RedisConnectionFactory as a bean, so that the outbox can tell them apart");
    }
    ChangeLogClient changeLog =
        new ChangeLogClient(paddock, store == null ? null : new KeyDeleter(store, store.route()));
    MainDeliveryRoute route = new MainDeliveryRoute(changeLog, store, spare, gate);
    Relays relays =
        new Relays(
            name,
            tableSettings,
            changeLog.invalidator().environment(),
            (source, table, label) ->
                register(
                    label == null ? name : name + "@" + label,
                    build(Outbox.newBuilder(name, source, paddock).customHandler(route), table)),
            () -> {
              var _ = changeLog.keepLogAlive();
            });
    try {
      relays.start();
    } catch (IllegalArgumentException | IllegalStateException e) {
      throw new InvalidPropertyException("paddock.outbox", e);
    }
    resourcesByOutboxName.put(name, new OutboxResources(relays, store, spare));
    changeLog.initializeLog();
    return new JdbcRecorder(
        relays, List.copyOf(tableSettings.sources().values()), changeLog, warnedTransactionNames);
  }

  private Outbox build(Outbox.Builder builder, String table) {
    CacheOptions.applyIfSet("outbox.table", table, builder::table);
    CacheOptions.applyIfSet("outbox.retention", settings.getRetention(), builder::retention);
    CacheOptions.applyIfSet(
        "outbox.poll-interval", settings.getPollInterval(), builder::pollInterval);
    return builder.build();
  }

  private Outbox register(String name, Outbox outbox) {
    openOutboxes.put(name, outbox);
    if (closed) {
      outbox.close();
    }
    GaugeBinder.registerGauges(
        listeners, name, () -> openOutboxes.getOrDefault(name, outbox).state());
    return outbox;
  }

  public static Map<String, OutboxState> states(ConfigurableListableBeanFactory beans) {
    Map<String, OutboxState> states = new TreeMap<>();
    Beans.existingSingletons(beans, Outboxes.class)
        .forEach(
            each -> each.openOutboxes.forEach((name, outbox) -> states.put(name, outbox.state())));
    return states;
  }

  /** Stops the outboxes just before {@code GracefulShutdown} retries unconfirmed writes. */
  @Override
  public int getPhase() {
    return 2;
  }

  @Override
  public void start() {
    running = true;
    gate.start();
  }

  @Override
  public void stop() {
    running = false;
    gate.stop();
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public void destroy() {
    closed = true;
    resourcesByOutboxName.values().forEach(OutboxResources::close);
    List<Outbox> all = List.copyOf(openOutboxes.values());
    openOutboxes.clear();
    Relays.closeAll(all);
  }
}
