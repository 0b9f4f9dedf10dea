# Alert rules for Paddock's meters. Thresholds are where most would want to look: change them to yours.
# What to do about each: docs/reference/metrics-and-events.md of Paddock.
groups:
  - name: paddock
    rules:
      - alert: PaddockBreakerOpen
        expr: max by (job, instance) (paddock_breaker_open) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no answers from Redis; it loads without protection across processes"

      - alert: PaddockStoreFailing
        expr: sum by (job, cache) (rate(paddock_store_failed_total[5m])) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "More than one command a second of cache {{ $labels.cache }} fails"

      - alert: PaddockLoadsFailing
        expr: |
          sum by (job, cache) (rate(paddock_load_seconds_count{end=~"failed|abandoned"}[5m]))
            / sum by (job, cache) (rate(paddock_load_seconds_count[5m])) > 0.1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "More than a tenth of the loads of cache {{ $labels.cache }} fail or hang"

      - alert: PaddockWaitsTimingOut
        expr: sum by (job, cache) (rate(paddock_wait_seconds_count{end="timed_out"}[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Callers of cache {{ $labels.cache }} wait for longer than they may"

      - alert: PaddockCallersFailing
        expr: sum by (job, cache) (rate(paddock_degraded_total{how="failed"}[5m])) > 0.1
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
          summary: "More than one in twenty fill leases of cache {{ $labels.cache }} is lost while its load runs"

      - alert: PaddockDuplicateLoads
        expr: sum by (job, cache) (rate(paddock_load_duplicate_total[15m])) > 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Loads of cache {{ $labels.cache }} run beside others of the same key"

      - alert: PaddockFillsInvalidated
        expr: |
          sum by (job, cache) (rate(paddock_fill_total{outcome="invalidated"}[15m]))
            / sum by (job, cache) (rate(paddock_fill_total[15m])) > 0.2
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Keys of cache {{ $labels.cache }} are invalidated faster than they are loaded"

      - alert: PaddockFillsRefused
        expr: sum by (job, cache) (rate(paddock_fill_total{outcome="refused"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Redis has no memory for the values of cache {{ $labels.cache }}"

      - alert: PaddockLoadsRefused
        expr: sum by (job, cache) (rate(paddock_load_refused_total[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Loads of cache {{ $labels.cache }} are refused: as many run and wait as may"

      - alert: PaddockLeasesLost
        expr: sum by (job) (increase(paddock_lease_lost_total{reason=~"ran_out|taken|held_too_long"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Leases are lost while their holders still work under them"

      - alert: PaddockReplayOverflow
        expr: sum by (job, cache) (increase(paddock_invalidation_replay_total{outcome="overflow"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "The replay queue of cache {{ $labels.cache }} overflowed"

      - alert: PaddockOutboxLagging
        expr: max by (job, outbox) (paddock_outbox_age_seconds) > 30
        labels:
          severity: warning
        annotations:
          summary: "Outbox {{ $labels.outbox }} has undelivered invalidations"
