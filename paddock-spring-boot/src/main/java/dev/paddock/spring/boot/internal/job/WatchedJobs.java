/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.job;

import dev.paddock.LeaseLock;
import dev.paddock.internal.job.CronJob;
import dev.paddock.internal.job.Firing;
import dev.paddock.internal.job.JobWatch;
import dev.paddock.internal.lease.JobStore;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.Ordered;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.ScheduledTask;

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
    CronJob declared =
        processorsOf(job, _ -> true).findAny().isEmpty() ? null : job.declaration.get();
    if (declared != null) {
      JobStore.of(lock.get()).ifPresent(store -> watch(job, declared, store));
    }
  }

  private synchronized void watch(ScheduledJob job, CronJob declared, JobStore store) {
    String kind = store.kindWithoutRecords();
    if (kind != null) {
      refuseOrWarn(declared, kind);
    } else if (!closed) {
      JobWatch watch =
          new JobWatch(
              declared,
              store,
              finding -> log.error(declared + " " + finding.describe()),
              firing -> catchUp(job, firing));
      ScheduledJob replaced = watched.put(job.name, job);
      if (replaced == null) {
        listeners.forEach(listener -> listener.accept(statusOf(job.name)));
      } else {
        stop(replaced);
      }
      job.watch = watch;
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

  /** Returns the post-processors that have scheduled a job, with a task that passes the test. */
  private Stream<ScheduledAnnotationBeanPostProcessor> processorsOf(
      ScheduledJob job, Predicate<ScheduledTask> test) {
    return Beans.existingSingletons(beans, ScheduledAnnotationBeanPostProcessor.class).stream()
        .filter(each -> each.getScheduledTasks().stream().filter(job::isRunBy).anyMatch(test));
  }

  /** Runs nothing if the application has cancelled the job's schedule. */
  private CompletableFuture<?> catchUp(ScheduledJob job, Firing firing) {
    TaskScheduler scheduler =
        processorsOf(job, task -> task.nextExecution() != null)
            .findAny()
            .map(SpringInternals::taskScheduler)
            .orElse(null);
    return scheduler == null
        ? CompletableFuture.completedFuture(false)
        : job.catchUpOn(scheduler, firing);
  }

  private synchronized void stop() {
    closed = true;
    watched.values().forEach(WatchedJobs::stop);
  }

  private static void stop(ScheduledJob job) {
    JobWatch watch = job.watch;
    if (watch != null) {
      watch.stop();
    }
  }

  @Override
  public void destroy() {
    stop();
  }
}
