# For promtool. Each test has half an hour of samples, and lists every alert that fires at its end.
rule_files: [prometheus-alerts.yaml]
tests:
  - name: healthy traffic
    interval: 1m
    input_series:
      - { series: 'paddock_load_seconds_count{end="loaded"}', values: 0+600x30 }
      - { series: 'paddock_load_seconds_count{end="failed"}', values: 0+12x30 }
      - { series: 'paddock_fill_total{outcome="stored"}', values: 0+580x30 }
      - { series: 'paddock_fill_total{outcome="invalidated"}', values: 0+20x30 }
      - { series: 'paddock_fill_total{outcome="refused"}', values: 0+0x30 }
      - { series: 'paddock_source_overloads_total', values: 3+0x30 }
      - { series: 'paddock_breaker_open', values: 0+0x30 }
      - { series: 'paddock_outbox_age_seconds', values: 1+0x30 }
      - { series: 'paddock_job_problem', values: 0+0x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: 2 % of calls throw "not found", which is never cached and so makes up most loads
    interval: 1m
    input_series:
      - { series: 'paddock_read_total{result="hit"}', values: 0+5820x30 }
      - { series: 'paddock_load_seconds_count{end="loaded"}', values: 0+60x30 }
      - { series: 'paddock_load_seconds_count{end="failed"}', values: 0+120x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockLoadsFailing", severity="warning"}', value: 1 }

  - name: an overloaded source
    interval: 1m
    input_series:
      - { series: 'paddock_load_seconds_count{end="failed"}', values: 0+60x30 }
      - { series: 'paddock_source_overloads_total', values: 0+0x27 1+0x2 }
      - { series: 'paddock_load_refused_total', values: 0+5x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockLoadsFailing", severity="warning"}', value: 1 }
          - { labels: '{alertname="PaddockSourceOverloaded", severity="critical"}', value: 1 }
          - { labels: '{alertname="PaddockLoadsRefused", severity="warning"}', value: 1 }

  - name: an overload before the first scrape
    interval: 1m
    input_series:
      - { series: 'paddock_source_overloads_total{instance="old"}', values: 0+0x50 }
      - { series: 'paddock_source_overloads_total{instance="new"}', values: _x25 1+0x25 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockSourceOverloaded", severity="critical"}', value: 1 }
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples: []

  - name: an old overload, after half an hour without scrapes
    interval: 1m
    input_series:
      - { series: 'paddock_source_overloads_total', values: 1+0x20 _x30 1+0x10 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples: []

  - name: a full Redis
    interval: 1m
    input_series:
      - { series: 'paddock_load_seconds_count{end="loaded"}', values: 0+600x30 }
      - { series: 'paddock_fill_total{outcome="refused"}', values: 0+600x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockFillsRefused", severity="warning"}', value: 1 }

  - name: a Redis outage
    interval: 1m
    input_series:
      - { series: 'paddock_breaker_open', values: 1+0x30 }
      - { series: 'paddock_store_failed_total', values: 0+120x30 }
      - { series: 'paddock_invalidation_replay_total{outcome="overflow"}', values: 0+1x30 }
      - { series: 'paddock_outbox_age_seconds', values: 0+60x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockBreakerOpen", severity="critical"}', value: 1 }
          - { labels: '{alertname="PaddockStoreFailing", severity="warning"}', value: 1 }
          - { labels: '{alertname="PaddockReplayOverflow", severity="warning"}', value: 1 }
          - { labels: '{alertname="PaddockOutboxLagging", severity="warning"}', value: 1 }

  - name: loads that outlast max-wait
    interval: 1m
    input_series:
      - { series: 'paddock_wait_seconds_count{end="timed_out"}', values: 0+60x30 }
      - { series: 'paddock_degraded_total{how="failed"}', values: 0+60x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockWaitsTimingOut", severity="warning"}', value: 1 }
          - { labels: '{alertname="PaddockCallersFailing", severity="critical"}', value: 1 }

  - name: pauses that outlast leases
    interval: 1m
    input_series:
      - { series: 'paddock_fill_lease_total{outcome="granted"}', values: 0+100x30 }
      - { series: 'paddock_fill_lease_lost_total{reason="ran_out"}', values: 0+30x30 }
      - { series: 'paddock_load_duplicate_total', values: 0+30x30 }
      - { series: 'paddock_lease_lost_total{reason="ran_out"}', values: 0+1x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockFillLeasesLost", severity="warning"}', value: 1 }
          - { labels: '{alertname="PaddockDuplicateLoads", severity="warning"}', value: 1 }
          - { labels: '{alertname="PaddockLeasesLost", severity="warning"}', value: 1 }

  - name: constant evictions
    interval: 1m
    input_series:
      - { series: 'paddock_fill_total{outcome="stored"}', values: 0+60x30 }
      - { series: 'paddock_fill_total{outcome="invalidated"}', values: 0+40x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockFillsInvalidated", severity="warning"}', value: 1 }

  - name: 2 % of calls throw "not found" under a cool-down
    interval: 1m
    input_series:
      - { series: 'paddock_read_total{result="hit"}', values: 0+5870x30 }
      - { series: 'paddock_read_total{result="miss"}', values: 0+130x30 }
      - { series: 'paddock_load_seconds_count{end="loaded"}', values: 0+10x30 }
      - { series: 'paddock_load_seconds_count{end="failed"}', values: 0+20x30 }
      - { series: 'paddock_wait_seconds_count{end="failed"}', values: 0+10x30 }
      - { series: 'paddock_degraded_total{how="failed"}', values: 0+90x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockLoadsFailing", severity="warning"}', value: 1 }

  - name: the only call of each minute throws
    interval: 1m
    input_series:
      - { series: 'paddock_read_total{result="hit"}', values: 0+0x30 }
      - { series: 'paddock_read_total{result="miss"}', values: 0+1x30 }
      - { series: 'paddock_load_seconds_count{end="loaded"}', values: 0+0x30 }
      - { series: 'paddock_load_seconds_count{end="failed"}', values: 0+1x30 }
      - { series: 'paddock_wait_seconds_count{end="failed"}', values: 0+0x30 }
      - { series: 'paddock_degraded_total{how="failed"}', values: 0+0x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockLoadsFailing", severity="warning"}', value: 1 }

  - name: the source is down, and no key is hot
    interval: 1m
    input_series:
      - { series: 'paddock_read_total{result="hit"}', values: 0+600x30 }
      - { series: 'paddock_read_total{result="miss"}', values: 0+600x30 }
      - { series: 'paddock_load_seconds_count{end="loaded"}', values: 0+0x30 }
      - { series: 'paddock_load_seconds_count{end="failed"}', values: 0+600x30 }
      - { series: 'paddock_wait_seconds_count{end="failed"}', values: 0+0x30 }
      - { series: 'paddock_degraded_total{how="failed"}', values: 0+0x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockLoadsFailing", severity="warning"}', value: 1 }
          - { labels: '{alertname="PaddockCallersFailing", severity="critical"}', value: 1 }

  - name: a lasting overload, which is counted only when it starts
    interval: 1m
    input_series:
      - { series: 'paddock_read_total{result="hit"}', values: 0+3000x30 }
      - { series: 'paddock_read_total{result="miss"}', values: 0+3000x30 }
      - { series: 'paddock_load_seconds_count{end="loaded"}', values: 0+0x30 }
      - { series: 'paddock_load_seconds_count{end="failed"}', values: 0+60x30 }
      - { series: 'paddock_wait_seconds_count{end="failed"}', values: 0+2940x30 }
      - { series: 'paddock_degraded_total{how="failed"}', values: 0+0x30 }
      - { series: 'paddock_source_overloads_total', values: 0 1+0x29 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockLoadsFailing", severity="warning"}', value: 1 }
          - { labels: '{alertname="PaddockCallersFailing", severity="critical"}', value: 1 }

  - name: a hold-off is not a full Redis
    interval: 1m
    input_series:
      - { series: 'paddock_not_stored_total', values: 0+60x30 }
      - { series: 'paddock_fill_total{outcome="refused"}', values: 0+0x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: a read-only replica, with few misses
    interval: 1m
    input_series:
      - { series: 'paddock_read_total{result="hit"}', values: 0+6000x30 }
      - { series: 'paddock_read_total{result="miss"}', values: 0+6x30 }
      - { series: 'paddock_store_failed_total', values: 0+6x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockStoreFailing", severity="warning"}', value: 1 }

  - name: a single command fails
    interval: 1m
    input_series:
      - { series: 'paddock_read_total{result="miss"}', values: 0+0x30 }
      - { series: 'paddock_store_failed_total', values: 0+0x26 1+0x3 }
      - { series: 'paddock_lease_store_failed_total', values: 0+0x26 1+0x3 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: one instance cannot read from Redis and another hangs, beside a busy one
    interval: 1m
    input_series:
      - { series: 'paddock_read_total{instance="busy", result="miss"}', values: 0+6000x30 }
      - { series: 'paddock_read_total{instance="cut off", result="miss"}', values: 0+0x30 }
      - { series: 'paddock_store_failed_total{instance="cut off", operation="get"}', values: 0+30x30 }
      - { series: 'paddock_load_overdue{instance="busy"}', values: 0+0x30 }
      - { series: 'paddock_load_overdue{instance="hung"}', values: 5+0x30 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockReadsFailing", severity="critical"}', value: 1 }
          - { labels: '{alertname="PaddockLoadsHanging", severity="critical"}', value: 1 }

  - name: locks fail before the first scrape
    interval: 1m
    input_series:
      - { series: 'paddock_lease_lost_total{reason="taken"}', values: _x25 1+0x25 }
      - { series: 'paddock_lease_store_failed_total{operation="acquire"}', values: _x25 1+0x25 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockLeasesLost", severity="warning"}', value: 1 }
          - { labels: '{alertname="PaddockLocksFailing", severity="warning"}', value: 1 }
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples: []

  - name: two instances report one abandoned run, until a run succeeds
    interval: 1m
    input_series:
      - { series: 'paddock_job_problem{instance="a", reason="abandoned"}', values: 0+0x28 1+0x5 0+0x10 }
      - { series: 'paddock_job_problem{instance="b", reason="abandoned"}', values: _x30 1+0x4 0+0x10 }
      - { series: 'paddock_job_problem{instance="a", reason="missed"}', values: 0+0x45 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaddockJobUnfinished", severity="warning"}', value: 1 }
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 36m
        exp_samples: []
