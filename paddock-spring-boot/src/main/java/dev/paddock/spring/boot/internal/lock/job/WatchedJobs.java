/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.job;

import dev.paddock.LeaseLock;
import dev.paddock.internal.lock.JobStore;
import dev.paddock.internal.lock.job.CronJob;
import dev.paddock.internal.lock.job.JobWatch;
import dev.paddock.internal.lock.job.JobWatch.Timer;
import dev.paddock.internal.lock.job.JobWatchGroup;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Logs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.context.event.ContextStoppedEvent;
import org.springframework.core.Ordered;

/**
 * Watches the cron jobs that Spring schedules in this context, from just before their schedules
 * start until the context begins to close. Thread-safe.
 */
public final class WatchedJobs
    implements ApplicationListener<ApplicationContextEvent>, Ordered, DisposableBean {
  public static final String BEAN_NAME = "paddockWatchedJobs";
  private static final Log log = Logs.of(Leased.class);

  private final ConfigurableListableBeanFactory beans;
  private final Supplier<LeaseLock> lock;
  private final Map<String, ScheduledJob> watched = new ConcurrentSkipListMap<>();
  private final Queue<ScheduledJob> waiting = new ConcurrentLinkedQueue<>();
  private final List<Consumer<Supplier<JobStatus>>> listeners = new ArrayList<>();
  private final Map<String, JobWatch> watches = new HashMap<>();
  private @Nullable JobWatchGroup group;
  private volatile boolean paused;
  private boolean closed;
  private boolean warnedOfStore;

  public WatchedJobs(ConfigurableListableBeanFactory beans, Supplier<LeaseLock> lock) {
    this.beans = beans;
    this.lock = lock;
  }

  /** Returns the jobs, sorted by {@link JobStatus#job}. Sends no command. */
  public List<JobStatus> statuses() {
    return watched.values().stream().map(ScheduledJob::status).toList();
  }

  /** Calls the listener once for each job, now or when its watch begins, with its live status. */
  public synchronized void forEachJob(Consumer<Supplier<JobStatus>> listener) {
    listeners.add(listener);
    watched.keySet().forEach(name -> listener.accept(statusOf(name)));
  }

  private Supplier<JobStatus> statusOf(String name) {
    return () -> Objects.requireNonNull(watched.get(name)).status();
  }

  /** Adds a job. It replaces one with the same name, whose bean has been created anew. */
  public void add(ScheduledJob job) {
    waiting.add(job);
  }

  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public void onApplicationEvent(ApplicationContextEvent event) {
    if (!(event.getApplicationContext() instanceof ConfigurableApplicationContext context)
        || !beans.equals(context.getBeanFactory())) {
      return;
    }
    if (event instanceof ContextRefreshedEvent) {
      beans.addBeanPostProcessor(new LateBeans());
      watchWaiting(_ -> true);
    } else if (event instanceof ContextClosedEvent) {
      stop();
    } else if (event instanceof ContextStoppedEvent || event instanceof ContextStartedEvent) {
      paused = event instanceof ContextStoppedEvent;
    }
  }

  private void watchWaiting(Predicate<ScheduledJob> isReady) {
    for (ScheduledJob job : List.copyOf(waiting)) {
      if (isReady.test(job) && waiting.remove(job)) {
        watch(job);
      }
    }
  }

  /** Runs after all other post-processors, so Spring has scheduled a lazy bean's jobs by then. */
  private final class LateBeans implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      watchWaiting(job -> job.belongsTo(name));
      return bean;
    }
  }

  /** Looks up beans outside this object's monitor, because Spring has locks of its own. */
  private void watch(ScheduledJob job) {
    List<CronTasks.Schedule> schedules = job.tasks.schedules();
    CronJob declared = job.tasks.isSchedulingEnabled() ? job.declaration.apply(schedules) : null;
    if (declared == null) {
      return;
    }
    Supplier<Timer> timer =
        () -> paused || declared.schedule().isEmpty() ? Timer.OFF : job.tasks.timer(schedules);
    JobStore.of(lock.get()).ifPresent(store -> watch(job, declared, store, timer));
  }

  /** A job that is switched off has a watch too, so that its ticks are not caught up later. */
  private synchronized void watch(
      ScheduledJob job, CronJob declared, JobStore store, Supplier<Timer> timer) {
    String kind = store.kindWithoutRecords();
    boolean isOn = !declared.schedule().isEmpty();
    if (kind != null && isOn) {
      refuseOrWarn(declared, kind);
    } else if (kind == null && !closed) {
      if (group == null) {
        group = new JobWatchGroup(store);
      }
      JobWatch watch =
          new JobWatch(
              declared,
              group,
              timer,
              finding -> log.error(declared + " " + finding.describe()),
              job::catchUp);
      JobWatch replaced = watches.put(job.name, watch);
      if (replaced != null) {
        replaced.stop();
      }
      if (isOn) {
        job.watch = watch;
        if (watched.put(job.name, job) == null) {
          listeners.forEach(listener -> listener.accept(statusOf(job.name)));
        }
      }
      watch.start();
    }
  }

  private void refuseOrWarn(CronJob job, String kind) {
    String reason =
        "the lock store is "
            + kind
            + ", and only a single Redis or a Redis Cluster keeps a record of their runs";
    if (job.catchUpWithin().isPositive()) {
      throw new IllegalStateException(
          job
              + " sets catchUpWithin, but jobs cannot catch up: "
              + reason
              + ". Remove the attribute.");
    }
    if (!warnedOfStore) {
      warnedOfStore = true;
      log.warn("Cron jobs are not watched for missed or abandoned runs: " + reason);
    }
  }

  private synchronized void stop() {
    closed = true;
    watches.values().forEach(JobWatch::stop);
  }

  @Override
  public void destroy() {
    stop();
  }
}
