# Tests of the alert rules that take a day. With the interval of tests.yml they would need several seconds.
rule_files: [selkie.rules.yml]
evaluation_interval: 15m

tests:
  - name: members trust the key for a day, also while agents restart; a shorter migration is fine
    interval: 5m
    input_series:
      - {series: 'selkie_members_trusting_key{job="stuck", instance="a"}', values: 9x100 stale}
      - {series: 'selkie_members_trusting_key{job="stuck", instance="b"}', values: _x90 1x210}
      - {series: 'selkie_members_trusting_key{job="done", instance="c"}', values: 9x250 0x50}
      - {series: 'selkie_members_trusting_key{job="new", instance="d"}', values: _x50 9x250}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 1d30m
        exp_samples:
          - {labels: '{alertname="SelkieKeyStillTrusted", job="stuck"}', value: 1}
