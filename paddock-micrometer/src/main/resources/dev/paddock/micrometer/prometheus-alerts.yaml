# Prometheus alert rules for Paddock. Adjust the thresholds to your traffic.
# Paddock's docs/reference/metrics-and-events.md explains each meter and what to do about it.
groups:
  - name: paddock
    rules:
      - alert: PaddockBreakerOpen
        expr: max by (job, instance) (paddock_breaker_open) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Redis is not responding to {{ $labels.instance }}: cached calls fail or go to the database"

      # A refused connection or an error reply opens no circuit breaker.
      # Each instance and cache is judged separately, so that healthy ones cannot hide a failing one.
      # "for" is longer than the window, so that a failover does not fire the alert.
      - alert: PaddockReadsFailing
        expr: |
          sum by (job) (
            sum by (job, instance, cache) (rate(paddock_store_failed_total{operation=~"get|mget"}[3m]))
              > 0.5 * sum by (job, instance, cache) (rate(paddock_read_total[3m]))
          ) > 0.1
        for: 4m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} cannot read from Redis: cached calls fail or go to the database"

      # Once all request threads hang, every rate is zero, so this alert reads a gauge.
      - alert: PaddockLoadsHanging
        expr: max by (job) (paddock_load_overdue) >= 5
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} loads on an instance of {{ $labels.job }} are running past maxLoadTime; check their source and its timeout, or raise maxLoadTime if they are healthy"

      # A read-only replica still serves hits, so a cache with few misses has few failures.
      - alert: PaddockStoreFailing
        expr: |
          sum by (job, cache) (rate(paddock_store_failed_total[5m])) > 1
          or
          sum by (job, cache) (rate(paddock_store_failed_total[5m]))
            > 0.5 * sum by (job, cache) (rate(paddock_read_total{result="miss"}[5m]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Redis commands of cache {{ $labels.cache }} are failing more than once per second, or for most misses"

      # The second part covers a counter that is above zero at its first scrape, and so shows no increase.
      - alert: PaddockSourceOverloaded
        expr: |
          sum by (job, cache) (increase(paddock_source_overloads_total[15m])) > 0
          or
          sum by (job, cache) (
            paddock_source_overloads_total > 0
            unless last_over_time(paddock_source_overloads_total[1d] offset 15m)
          )
        labels:
          severity: critical
        annotations:
          summary: "Loads of cache {{ $labels.cache }} have kept timing out or finding their source unavailable; check the source and the load limit"

      # Only a warning: an exception such as "not found" is never cached, so a few such calls can be most of the loads.
      - alert: PaddockLoadsFailing
        expr: |
          sum by (job, cache) (rate(paddock_load_seconds_count{end=~"failed|abandoned"}[5m]))
            / sum by (job, cache) (rate(paddock_load_seconds_count[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "More than 10% of the loads of cache {{ $labels.cache }} fail or exceed maxLoadTime"

      - alert: PaddockWaitsTimingOut
        expr: sum by (job, cache) (rate(paddock_wait_seconds_count{end="timed_out"}[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Callers of cache {{ $labels.cache }} are timing out while waiting for a load"

      # The shares are of all calls, so that a few "not found" exceptions and their cool-downs are not critical.
      # The second part covers a source that stays down: an overload is counted only when it starts.
      - alert: PaddockCallersFailing
        expr: |
          (
            sum by (job, cache) (rate(paddock_degraded_total{how="failed"}[5m])) > 0.1
            unless
            sum by (job, cache) (rate(paddock_degraded_total{how="failed"}[5m]))
              < 0.05 * sum by (job, cache) (rate(paddock_read_total[5m]))
          ) or (
            sum by (job, cache) (rate(paddock_load_seconds_count{end="failed"}[5m]))
              + sum by (job, cache) (rate(paddock_wait_seconds_count{end="failed"}[5m]))
              > 0.1 + 0.25 * sum by (job, cache) (rate(paddock_read_total[5m]))
          )
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Callers of cache {{ $labels.cache }} get exceptions instead of values"

      - alert: PaddockFillLeasesLost
        expr: |
          sum by (job, cache) (rate(paddock_fill_lease_lost_total{reason=~"ran_out|taken"}[15m]))
            / sum by (job, cache) (rate(paddock_fill_lease_total{outcome=~"granted|granted_again"}[15m])) > 0.05
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "More than 5% of the fill leases of cache {{ $labels.cache }} are lost during their load"

      - alert: PaddockDuplicateLoads
        expr: sum by (job, cache) (rate(paddock_load_duplicate_total[15m])) > 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Cache {{ $labels.cache }} is running duplicate loads of the same key"

      - alert: PaddockFillsInvalidated
        expr: |
          sum by (job, cache) (rate(paddock_fill_total{outcome="invalidated"}[15m]))
            / sum by (job, cache) (rate(paddock_fill_total[15m])) > 0.2
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "More than 20% of the values loaded by cache {{ $labels.cache }} are invalidated before they can be stored"

      - alert: PaddockFillsRefused
        expr: sum by (job, cache) (rate(paddock_fill_total{outcome="refused"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Redis is out of memory and rejects the values of cache {{ $labels.cache }}"

      - alert: PaddockLoadsRefused
        expr: sum by (job, cache) (rate(paddock_load_refused_total[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A load limit is rejecting loads of cache {{ $labels.cache }}"

      # In both lock alerts, the part after "or" catches events from before the first scrape.
      - alert: PaddockLeasesLost
        expr: |
          sum by (job) (increase(paddock_lease_lost_total{reason=~"ran_out|taken|held_too_long"}[15m])) > 0
          or
          sum by (job) (
            paddock_lease_lost_total{reason=~"ran_out|taken|held_too_long"} > 0
            unless last_over_time(paddock_lease_lost_total[1d] offset 15m)
          )
        labels:
          severity: warning
        annotations:
          summary: "A distributed lock was lost before its holder released it"

      - alert: PaddockLocksFailing
        expr: |
          sum by (job) (increase(paddock_lease_store_failed_total{operation="acquire"}[15m])) > 0
          or
          sum by (job) (
            paddock_lease_store_failed_total{operation="acquire"} > 0
            unless last_over_time(paddock_lease_store_failed_total[1d] offset 15m)
          )
        labels:
          severity: warning
        annotations:
          summary: "A lock request of {{ $labels.job }} failed; unless a retry succeeded, its work did not run. Search the log for StoreException"

      # Every instance reports the same problem. The alert ends when a run succeeds.
      - alert: PaddockJobUnfinished
        expr: max by (job, lease, task, reason) (paddock_job_problem) > 0
        labels:
          severity: warning
        annotations:
          summary: "Cron job {{ $labels.lease }} ({{ $labels.task }}) needs attention: {{ $labels.reason }} run. See ./paddock lease jobs"

      - alert: PaddockReplayOverflow
        expr: sum by (job, cache) (increase(paddock_invalidation_replay_total{outcome="overflow"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "The queue of failed invalidations of cache {{ $labels.cache }} overflowed"

      - alert: PaddockOutboxLagging
        expr: max by (job, outbox) (paddock_outbox_age_seconds) > 30
        labels:
          severity: warning
        annotations:
          summary: "Outbox {{ $labels.outbox }} has invalidations that have been undelivered for more than 30 seconds"
