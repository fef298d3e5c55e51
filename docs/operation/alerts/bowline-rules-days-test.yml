# SPDX-License-Identifier: Apache-2.0
# How long tickets last. These cases span days, so the rules are evaluated only every hour.
# promtool test rules docs/operation/alerts/bowline-rules-days-test.yml
rule_files:
  - bowline-rules.yml
evaluation_interval: 1h
tests:
  - name: waiting dead letters keep their ticket over a weekend
    interval: 5m
    input_series:
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0 1x900'
      - series: 'bowline_consumer_deadlettered_waiting_messages{instance="a",group="billing",topic="orders"}'
        values: '0 1x800 0x99'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 66h
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineDeadLetters", alertstate="firing", group="billing", topic="orders", severity="ticket"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 68h
        exp_samples: []
  - name: dead letters that cannot be counted keep their ticket for a day
    interval: 5m
    input_series:
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0 1x320'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 23h
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineDeadLetters", alertstate="firing", group="billing", topic="orders", severity="ticket"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples: []
  - name: a single event keeps its ticket for a day
    interval: 5m
    input_series:
      - series: 'bowline_consumer_duplicates_total{instance="a",group="billing",topic="orders",seen="doubtful"}'
        values: '0 1x320'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 23h
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineEffectsDoubtful", alertstate="firing", group="billing", topic="orders", severity="ticket"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples: []
