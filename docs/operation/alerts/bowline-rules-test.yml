# SPDX-License-Identifier: Apache-2.0
# Each alert fires for its own metrics, and no other does. None fires for the metrics of a healthy service.
# promtool test rules docs/operation/alerts/bowline-rules-test.yml
rule_files:
  - bowline-rules.yml
evaluation_interval: 1m
tests:
  - name: a healthy service fires no alert
    interval: 1m
    input_series:
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="confirmed"}'
        values: '0+600x60'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="rejected"}'
        values: '2x60'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="unknown"}'
        values: '1x60'
      - series: 'bowline_producer_retries_total{instance="a",source="shop",topic="orders"}'
        values: '0+1x60'
      - series: 'bowline_producer_reordered_total{instance="a",source="shop",topic="orders"}'
        values: '3x60'
      - series: 'bowline_producer_inflight_messages{instance="a",source="shop"}'
        values: '120x60'
      - series: 'bowline_producer_window_messages{instance="a",source="shop"}'
        values: '10000x60'
      - series: 'bowline_producer_inflight_bytes{instance="a",source="shop"}'
        values: '120000x60'
      - series: 'bowline_producer_window_bytes{instance="a",source="shop"}'
        values: '16777216x60'
      - series: 'bowline_outbox_oldest_seconds{instance="a",outbox="trades"}'
        values: '0.4x60'
      - series: 'bowline_outbox_rows_messages{instance="a",outbox="trades"}'
        values: '40x60'
      - series: 'bowline_outbox_keys_parked_keys{instance="a",outbox="trades"}'
        values: '0x60'
      - series: 'bowline_consumer_health{instance="a",group="billing",topic="orders",status="up"}'
        values: '1x60'
      - series: 'bowline_consumer_health{instance="a",group="billing",topic="orders",status="degraded"}'
        values: '0x20 1x10 0x30'
      - series: 'bowline_consumer_health{instance="a",group="billing",topic="orders",status="stuck"}'
        values: '0x60'
      - series: 'bowline_consumer_calls_seconds_count{instance="a",group="billing",topic="orders",outcome="succeeded"}'
        values: '0+600x60'
      - series: 'bowline_consumer_calls_seconds_count{instance="a",group="billing",topic="orders",outcome="failed"}'
        values: '0+3x60'
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '0+600x60'
      - series: 'bowline_consumer_acknowledgements_lost_total{instance="a",group="billing",topic="orders"}'
        values: '0+1x60'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '4x60'
      - series: 'bowline_consumer_shed_total{instance="a",group="billing",topic="orders"}'
        values: '7x60'
      - series: 'bowline_consumer_duplicates_total{instance="a",group="billing",topic="orders",seen="done"}'
        values: '0+1x60'
      - series: 'bowline_consumer_duplicates_total{instance="a",group="billing",topic="orders",seen="doubtful"}'
        values: '1x60'
      - series: 'bowline_consumer_lanes_total{instance="a",group="billing",topic="orders",change="assigned"}'
        values: '0+1x60'
      - series: 'bowline_consumer_lanes_total{instance="a",group="billing",topic="orders",change="revoked"}'
        values: '4x30 8x30'
      - series: 'bowline_consumer_held_messages{instance="a",group="billing",topic="orders"}'
        values: '40x60'
      - series: 'bowline_consumer_bound_messages{instance="a",group="billing",topic="orders"}'
        values: '1000x60'
      - series: 'bowline_consumer_held_bytes{instance="a",group="billing",topic="orders"}'
        values: '40000x60'
      - series: 'bowline_consumer_bound_bytes{instance="a",group="billing",topic="orders"}'
        values: '67108864x60'
      - series: 'bowline_consumer_held_age_seconds{instance="a",group="billing",topic="orders"}'
        values: '2x60'
      - series: 'bowline_consumer_lag_messages{instance="a",group="billing",topic="orders"}'
        values: '50000-800x60'
      - series: 'bowline_consumer_lag_messages{instance="a",group="billing",topic="mails"}'
        values: '100+50x60'
      - series: 'bowline_consumer_gaps_open_numbers{instance="a",group="billing",topic="orders"}'
        values: '0x60'
      - series: 'bowline_consumer_numbers_total{instance="a",group="billing",topic="orders",seen="late"}'
        values: '0+1x60'
      - series: 'bowline_consumer_numbers_total{instance="a",group="billing",topic="orders",seen="zombie"}'
        values: '2x60'
      - series: 'bowline_consumer_stamps_garbled_total{instance="a",group="billing",topic="orders"}'
        values: '1x60'
      - series: 'bowline_consumer_stamps_mismatched_total{instance="a",group="billing",topic="orders"}'
        values: '1x60'
      - series: 'bowline_retrystore_parked_keys{instance="a",group="billing",topic="orders"}'
        values: '0x60'
      - series: 'bowline_retrystore_overdue_seconds{instance="a",group="billing",topic="orders"}'
        values: '1x42 400x3 1x15'
      - series: 'bowline_retrystore_age_seconds{instance="a",group="billing",topic="orders"}'
        values: '10800+60x60'
      - series: 'bowline_connection_lost_total{instance="a",broker="kafka",connection="publishing"}'
        values: '1x30 2x30'
      - series: 'bowline_connection_restored_total{instance="a",broker="kafka",connection="publishing"}'
        values: '1x31 2x29'
      - series: 'bowline_broker_blocked_active_seconds_max{instance="a",broker="kafka",cause="buffer"}'
        values: '0x30 30x1 0x29'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 45m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 60m
        exp_samples: []
  - name: BowlineSendsUnknown
    interval: 1m
    input_series:
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="unknown"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineSendsUnknown", alertstate="firing", severity="page", source="shop", topic="orders"}'
            value: 1
  - name: BowlineSendsRejected
    interval: 1m
    input_series:
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="rejected"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineSendsRejected", alertstate="firing", severity="page", source="shop", topic="orders"}'
            value: 1
  - name: BowlineBrokerTakesNothing
    interval: 1m
    input_series:
      - series: 'bowline_broker_blocked_active_seconds_max{instance="a",broker="rabbitmq",cause="disk alarm"}'
        values: '0+60x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineBrokerTakesNothing", alertstate="firing", broker="rabbitmq", cause="disk alarm", instance="a", severity="page"}'
            value: 1
  - name: BowlineWindowFull
    interval: 1m
    input_series:
      - series: 'bowline_producer_inflight_messages{instance="a",source="shop"}'
        values: '10x60'
      - series: 'bowline_producer_window_messages{instance="a",source="shop"}'
        values: '10000x60'
      - series: 'bowline_producer_inflight_bytes{instance="a",source="shop"}'
        values: '16000000x60'
      - series: 'bowline_producer_window_bytes{instance="a",source="shop"}'
        values: '16777216x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineWindowFull", alertstate="firing", instance="a", severity="ticket", source="shop"}'
            value: 1
  - name: BowlineConnectionLost
    interval: 1m
    input_series:
      - series: 'bowline_connection_lost_total{instance="a",broker="kafka",connection="publishing"}'
        values: '1x5 2x25'
      - series: 'bowline_connection_restored_total{instance="a",broker="kafka",connection="publishing"}'
        values: '1x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineConnectionLost", alertstate="firing", broker="kafka", connection="publishing", instance="a", severity="page"}'
            value: 1
  - name: BowlineConnectionsFlap
    interval: 1m
    input_series:
      - series: 'bowline_connection_lost_total{instance="a",broker="kafka",connection="consuming"}'
        values: '0+1x30'
      - series: 'bowline_connection_restored_total{instance="a",broker="kafka",connection="consuming"}'
        values: '0+1x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineConnectionsFlap", alertstate="firing", broker="kafka", connection="consuming", instance="a", severity="ticket"}'
            value: 1
  - name: BowlineManyRetries
    interval: 1m
    input_series:
      - series: 'bowline_producer_retries_total{instance="a",source="shop",topic="orders"}'
        values: '0+12x30'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="confirmed"}'
        values: '0+600x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineManyRetries", alertstate="firing", severity="ticket", source="shop", topic="orders"}'
            value: 1
  - name: a reordering among the first sends to a topic is reported
    interval: 1m
    input_series:
      - series: 'bowline_producer_reordered_total{instance="a",source="shop",topic="orders"}'
        values: '_x10 1x20'
      - series: 'process_start_time_seconds{instance="a"}'
        values: '0x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineOrderBroken", alertstate="firing", severity="ticket", source="shop", topic="orders"}'
            value: 1
  - name: BowlineOrderBroken
    interval: 1m
    input_series:
      - series: 'bowline_producer_reordered_total{instance="a",source="shop",topic="orders"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineOrderBroken", alertstate="firing", severity="ticket", source="shop", topic="orders"}'
            value: 1
  - name: BowlineOutboxOld
    interval: 1m
    input_series:
      - series: 'bowline_outbox_oldest_seconds{instance="a",outbox="trades"}'
        values: '1x5 30+60x20'
      - series: 'bowline_outbox_rows_messages{instance="a",outbox="trades"}'
        values: '7x25'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineOutboxOld", alertstate="firing", outbox="trades", severity="page"}'
            value: 1
  - name: BowlineOutboxWithoutRelay
    interval: 1m
    input_series:
      - series: 'bowline_outbox_rows_messages{instance="a",outbox="trades"}'
        values: '0x5 stale'
      - series: 'bowline_outbox_rows_messages{instance="b",outbox="bills"}'
        values: '0x5 stale'
      - series: 'bowline_outbox_rows_messages{instance="c",outbox="bills"}'
        values: '0x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineOutboxWithoutRelay", alertstate="firing", outbox="trades", severity="page"}'
            value: 1
  - name: BowlineOutboxFilling
    interval: 1m
    input_series:
      - series: 'bowline_outbox_rows_messages{instance="a",outbox="trades"}'
        values: '400000+50000x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineOutboxFilling", alertstate="firing", outbox="trades", severity="page"}'
            value: 1
  - name: BowlineOutboxOverdue
    interval: 1m
    input_series:
      - series: 'bowline_outbox_overdue_seconds{instance="a",outbox="trades"}'
        values: '0x5 30+60x20'
      - series: 'bowline_outbox_overdue_seconds{instance="a",outbox="midnight"}'
        values: '0x13 30 90 0x10'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineOutboxOverdue", alertstate="firing", outbox="trades", severity="page"}'
            value: 1
  - name: BowlineOutboxParked
    interval: 1m
    input_series:
      - series: 'bowline_outbox_keys_parked_keys{instance="a",outbox="trades"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineOutboxParked", alertstate="firing", outbox="trades", severity="ticket"}'
            value: 1
  - name: BowlineConsumerStuck
    interval: 1m
    input_series:
      - series: 'bowline_consumer_health{instance="a",group="billing",topic="orders",status="stuck"}'
        values: '0x5 1x25'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineConsumerStuck", alertstate="firing", group="billing", instance="a", severity="page", topic="orders"}'
            value: 1
  - name: BowlineGroupWithoutMember
    interval: 1m
    input_series:
      - series: 'bowline_consumer_health{instance="a",group="gone",topic="orders",status="up"}'
        values: '1x5 stale'
      - series: 'bowline_consumer_health{instance="b",group="closed",topic="orders",status="up"}'
        values: '1x5 0x20'
      - series: 'bowline_consumer_health{instance="b",group="closed",topic="orders",status="closed"}'
        values: '0x5 1x20'
      - series: 'bowline_consumer_health{instance="a",group="moved",topic="orders",status="up"}'
        values: '1x5 stale'
      - series: 'bowline_consumer_health{instance="c",group="moved",topic="orders",status="degraded"}'
        values: '0x5 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineGroupWithoutMember", alertstate="firing", group="closed", severity="page", topic="orders"}'
            value: 1
          - labels: 'ALERTS{alertname="BowlineGroupWithoutMember", alertstate="firing", group="gone", severity="page", topic="orders"}'
            value: 1
  - name: BowlineGroupPaused
    interval: 1m
    input_series:
      - series: 'bowline_consumer_paused_seconds{instance="a",group="billing",topic="orders"}'
        values: '1+60x45'
      - series: 'bowline_consumer_health{instance="a",group="billing",topic="orders",status="degraded"}'
        values: '1x45'
      - series: 'bowline_consumer_lag_messages{instance="a",group="billing",topic="orders"}'
        values: '20000+1000x45'
      - series: 'bowline_retrystore_overdue_seconds{instance="a",group="billing",topic="orders"}'
        values: '0+60x45'
      - series: 'bowline_retrystore_age_seconds{instance="a",group="billing",topic="orders"}'
        values: '86000+60x45'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 29m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineGroupPaused", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineConsumerHeldBack
    interval: 1m
    input_series:
      - series: 'bowline_consumer_health{instance="a",group="billing",topic="orders",status="degraded"}'
        values: '0x5 1x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineConsumerHeldBack", alertstate="firing", group="billing", instance="a", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineGroupBehind
    interval: 1m
    input_series:
      - series: 'bowline_consumer_lag_messages{instance="a",group="billing",topic="orders"}'
        values: '9000+500x60'
      - series: 'bowline_consumer_lag_messages{instance="b",group="billing",topic="orders"}'
        values: '9000+500x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineGroupBehind", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineMessagesOld
    interval: 1m
    input_series:
      - series: 'bowline_consumer_held_age_seconds{instance="a",group="billing",topic="orders"}'
        values: '0+60x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineMessagesOld", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineMemoryFull
    interval: 1m
    input_series:
      - series: 'bowline_consumer_held_messages{instance="a",group="billing",topic="orders"}'
        values: '950x30'
      - series: 'bowline_consumer_bound_messages{instance="a",group="billing",topic="orders"}'
        values: '1000x30'
      - series: 'bowline_consumer_held_bytes{instance="a",group="billing",topic="orders"}'
        values: '950x30'
      - series: 'bowline_consumer_bound_bytes{instance="a",group="billing",topic="orders"}'
        values: '67108864x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineMemoryFull", alertstate="firing", group="billing", instance="a", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineDeadLetters
    interval: 1m
    input_series:
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineDeadLetters", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineHandlersFail
    interval: 1m
    input_series:
      - series: 'bowline_consumer_calls_seconds_count{instance="a",group="billing",topic="orders",outcome="succeeded"}'
        values: '0+600x30'
      - series: 'bowline_consumer_calls_seconds_count{instance="a",group="billing",topic="orders",outcome="failed"}'
        values: '0+60x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineHandlersFail", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineMessagesWait
    interval: 1m
    input_series:
      - series: 'bowline_consumer_outage_messages{instance="a",group="billing",topic="orders"}'
        values: '0x5 40x8 0x10'
      - series: 'bowline_consumer_outage_messages{instance="quiet",group="mail",topic="orders"}'
        values: '0x5 1 1 0x18'
      - series: 'bowline_consumer_outage_messages{instance="open",group="tax",topic="orders"}'
        values: '0x5 9x2 0x18'
      - series: 'bowline_consumer_circuit_open{instance="open",group="tax",topic="orders"}'
        values: '0x5 1x2 0x18'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 7m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 8m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineMessagesWait", alertstate="firing", group="billing", instance="a", severity="page", topic="orders"}'
            value: 1
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 15m
        exp_samples: []
  - name: BowlineCircuitOpen
    interval: 1m
    input_series:
      - series: 'bowline_consumer_circuit_open{instance="a",group="billing",topic="orders"}'
        values: '0x5 1x8 0x10'
      - series: 'bowline_consumer_store_unreachable{instance="a",group="billing",topic="orders"}'
        values: '0x25'
      - series: 'bowline_consumer_circuit_open{instance="b",group="billing",topic="orders"}'
        values: '0x25'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 8m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 9m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineCircuitOpen", alertstate="firing", group="billing", instance="a", severity="page", topic="orders"}'
            value: 1
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 15m
        exp_samples: []
  - name: a circuit that the database has opened raises only the page for the database
    interval: 1m
    input_series:
      - series: 'bowline_consumer_circuit_open{instance="a",group="billing",topic="orders"}'
        values: '0x5 1x11 0x10'
      - series: 'bowline_consumer_store_unreachable{instance="a",group="billing",topic="orders"}'
        values: '0x5 1x10 0x11'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 14m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineDatabaseUnreachable", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 18m
        exp_samples: []
  - name: BowlineManyDeadLetters
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '0+60x5 300x8 360+60x20'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0x6 30+60x7 450x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 6m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 8m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineManyDeadLetters", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 20m
        exp_samples: []
  - name: five dead letters page nobody at a scrape of one minute
    interval: 30s
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '_ 50 _ 50 _ 50 _ 50 _ 50 _ 50 _ 50 _ 50 _ 50 _ 50'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '_ 20 _ 20 _ 20 _ 20 _ 20 _ 25 _ 25 _ 25 _ 25 _ 25'
    promql_expr_test:
      - expr: ALERTS{alertname="BowlineManyDeadLetters"}
        eval_time: 6m
        exp_samples: []
  - name: forty dead letters before the first scrape of a new pod page
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="b",group="billing",topic="orders"}'
        values: '_x5 0x20'
      - series: 'bowline_consumer_deadlettered_total{instance="b",group="billing",topic="orders"}'
        values: '_x5 40x20'
    promql_expr_test:
      - expr: count(max_over_time(ALERTS{alertname="BowlineManyDeadLetters"}[20m]))
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]
  - name: forty dead letters before the first scrape after a restart page
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '900x20 _x3 0x20'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '3x20 _x3 40x20'
    promql_expr_test:
      - expr: count(max_over_time(ALERTS{alertname="BowlineManyDeadLetters"}[40m]))
        eval_time: 40m
        exp_samples: [{labels: '{}', value: 1}]
  - name: a new pod whose messages mostly succeed pages nobody
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '_x5 4000x40'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '_x5 40x40'
    promql_expr_test:
      - expr: count(max_over_time(ALERTS{alertname="BowlineManyDeadLetters"}[40m]))
        eval_time: 40m
        exp_samples: []
  - name: old dead letters page nobody when their process is first scraped
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '_x20 50x20'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '_x20 40x20'
      - series: 'process_start_time_seconds{instance="a"}'
        values: '_x20 0x20'
    promql_expr_test:
      - expr: count(max_over_time(ALERTS{alertname="BowlineManyDeadLetters"}[40m]))
        eval_time: 40m
        exp_samples: []
  - name: an outage pages also in a service with one message a minute
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '0+1x5 5x30'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0x6 1+1x29'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 22m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineManyDeadLetters", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
  - name: an outage that hits half of the events pages
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '0+60x20 1230+30x20'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0x20 30+30x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 20m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 22m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineManyDeadLetters", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
  - name: an outage that hits half of the events pages also in a quiet service
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '0+2x20 41+1x20'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0x20 1+1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 25m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 32m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineManyDeadLetters", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
  - name: a few bad orders in a quiet service, and one in twenty of many, page nobody
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '5x30 5+380x20'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0x6 3x24 3+20x19'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 8m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 20m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 33m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 45m
        exp_samples: []
  - name: one bad order in twenty pages nobody if a few calls handle them in batches
    interval: 1m
    input_series:
      - series: 'bowline_consumer_calls_seconds_count{instance="a",group="billing",topic="orders",outcome="succeeded"}'
        values: '0+4x30'
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '0+380x30'
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0+20x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 5m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 25m
        exp_samples: []
  - name: BowlineMessagesShed
    interval: 1m
    input_series:
      - series: 'bowline_consumer_shed_total{instance="a",group="billing",topic="orders"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineMessagesShed", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineKeysParked
    interval: 1m
    input_series:
      - series: 'bowline_retrystore_parked_keys{instance="a",group="billing",topic="orders"}'
        values: '0x10 1x20'
      - series: 'bowline_retrystore_parked_keys{instance="b",group="billing",topic="orders"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineKeysParked", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineRetriesOverdue
    interval: 1m
    input_series:
      - series: 'bowline_retrystore_overdue_seconds{instance="a",group="billing",topic="orders"}'
        values: '0+60x30'
      - series: 'bowline_retrystore_overdue_seconds{instance="b",group="billing",topic="orders"}'
        values: '0+60x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineRetriesOverdue", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineRetriesOld
    interval: 1m
    input_series:
      - series: 'bowline_retrystore_age_seconds{instance="a",group="billing",topic="orders"}'
        values: '86000+60x30'
      - series: 'bowline_retrystore_age_seconds{instance="b",group="billing",topic="orders"}'
        values: '86000+60x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineRetriesOld", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineLanesMove
    interval: 1m
    input_series:
      - series: 'bowline_consumer_lanes_total{instance="a",group="billing",topic="orders",change="revoked"}'
        values: '0+1x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineLanesMove", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineAcknowledgementsLost
    interval: 1m
    input_series:
      - series: 'bowline_consumer_acknowledged_total{instance="a",group="billing",topic="orders"}'
        values: '0+600x60'
      - series: 'bowline_consumer_acknowledgements_lost_total{instance="a",group="billing",topic="orders"}'
        values: '0+20x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineAcknowledgementsLost", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineEffectsDoubtful
    interval: 1m
    input_series:
      - series: 'bowline_consumer_duplicates_total{instance="a",group="billing",topic="orders",seen="doubtful"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineEffectsDoubtful", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineMessagesMissing
    interval: 1m
    input_series:
      - series: 'bowline_consumer_gaps_open_numbers{instance="a",group="billing",topic="orders"}'
        values: '0x10 2x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineMessagesMissing", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
  - name: BowlineMessagesMissing
    interval: 1m
    input_series:
      - series: 'bowline_consumer_missing_messages{instance="a",group="billing",topic="orders"}'
        values: '0x10 2x20'
      - series: 'bowline_consumer_missing_messages{instance="a",group="healthy",topic="orders"}'
        values: '0x30'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineMessagesMissing", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
  - name: BowlineEarlierMessagesMissing
    interval: 1m
    input_series:
      - series: 'bowline_consumer_missing_earlier_messages{instance="a",group="billing",topic="orders"}'
        values: '20x30'
      - series: 'bowline_consumer_missing_earlier_messages{instance="a",group="backfilled",topic="orders"}'
        values: '20x10 0x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineEarlierMessagesMissing", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineNotReconciled
    interval: 1m
    input_series:
      - series: 'bowline_consumer_reconciled_age_seconds{instance="a",group="billing",topic="orders"}'
        values: '0+60x90'
      - series: 'bowline_consumer_reconciled_age_seconds{instance="a",group="restarted",topic="orders"}'
        values: '0x70 86400x2 60x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 80m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineNotReconciled", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineCommitsLost
    interval: 1m
    input_series:
      - series: 'bowline_consumer_commits_lost_total{job="shop",instance="a",group="billing",topic="orders"}'
        values: '0x70 1x90'
      - series: 'up{job="shop",instance="a"}'
        values: '1x160'
      - series: 'process_start_time_seconds{job="shop",instance="a"}'
        values: '0x160'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 70m
        exp_samples: []
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 71m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineCommitsLost", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 120m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineCommitsLost", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 140m
        exp_samples: []
  - name: lost commits page after the service is stopped for the repair
    interval: 1m
    input_series:
      - series: 'bowline_consumer_commits_lost_total{job="shop",instance="a",group="billing",topic="orders"}'
        values: '0x10 1x2 stale'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineCommitsLost", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
  - name: lost commits page if a new instance has counted them before its first scrape
    interval: 1m
    input_series:
      - series: 'bowline_consumer_commits_lost_total{job="shop",instance="a",group="billing",topic="orders"}'
        values: '_x10 1x20'
      - series: 'process_start_time_seconds{job="shop",instance="a"}'
        values: '_x10 590x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 11m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineCommitsLost", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
  - name: a loss of long ago pages nobody when Prometheus first scrapes the instance
    interval: 1m
    input_series:
      - series: 'bowline_consumer_commits_lost_total{job="shop",instance="a",group="billing",topic="orders"}'
        values: '_x100 1x20'
      - series: 'up{job="shop",instance="a"}'
        values: '_x100 1x20'
      - series: 'process_start_time_seconds{job="shop",instance="a"}'
        values: '_x100 0x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing", severity="page"}
        eval_time: 105m
        exp_samples: []
  - name: BowlineStrayNumbers
    interval: 1m
    input_series:
      - series: 'bowline_consumer_numbers_total{instance="a",group="billing",topic="orders",seen="zombie"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineStrayNumbers", alertstate="firing", group="billing", seen="zombie", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineStampsGarbled
    interval: 1m
    input_series:
      - series: 'bowline_consumer_stamps_garbled_total{instance="a",group="billing",topic="orders"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineStampsGarbled", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineStampsMismatched
    interval: 1m
    input_series:
      - series: 'bowline_consumer_stamps_mismatched_total{instance="a",group="billing",topic="orders"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineStampsMismatched", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
  - name: BowlineBrokerChanged
    interval: 1m
    input_series:
      - series: 'bowline_consumer_on_hold{instance="a",group="billing",topic="orders"}'
        values: '0x5 1x20'
      - series: 'bowline_outbox_on_hold{instance="a",outbox="trades"}'
        values: '0x5 1x20'
      # An instance that waits beside a working one was started ahead of a move.
      - series: 'bowline_consumer_on_hold{instance="a",group="shipping",topic="orders"}'
        values: '0x25'
      - series: 'bowline_consumer_on_hold{instance="b",group="shipping",topic="orders"}'
        values: '1x25'
      - series: 'bowline_outbox_on_hold{instance="a",outbox="mail"}'
        values: '0x25'
      - series: 'bowline_outbox_on_hold{instance="b",outbox="mail"}'
        values: '1x25'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineBrokerChanged", alertstate="firing", group="billing", severity="page", topic="orders"}'
            value: 1
          - labels: 'ALERTS{alertname="BowlineBrokerChanged", alertstate="firing", outbox="trades", severity="page"}'
            value: 1
  - name: BowlinePurgeBehind
    interval: 1m
    input_series:
      - series: 'bowline_consumer_purge_lag_seconds{instance="a",group="billing",topic="orders"}'
        values: '0+60x120'
      - series: 'bowline_consumer_purge_lag_seconds{instance="a",group="catching-up",topic="orders"}'
        values: '0x80 86400x10 0x30'
      - series: 'bowline_outbox_purge_lag_seconds{instance="a",outbox="trades"}'
        values: '7200x120'
      - series: 'bowline_producer_purge_lag_seconds{instance="a",source="shop"}'
        values: '7200x120'
      - series: 'bowline_lock_purge_lag_seconds{instance="a",realm="balances"}'
        values: '7200x120'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 100m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlinePurgeBehind", alertstate="firing", severity="ticket", source="shop"}'
            value: 1
          - labels: 'ALERTS{alertname="BowlinePurgeBehind", alertstate="firing", realm="balances", severity="ticket"}'
            value: 1
          - labels: 'ALERTS{alertname="BowlinePurgeBehind", alertstate="firing", group="billing", severity="ticket", topic="orders"}'
            value: 1
          - labels: 'ALERTS{alertname="BowlinePurgeBehind", alertstate="firing", outbox="trades", severity="ticket"}'
            value: 1
  - name: BowlineDatabaseUnreachable
    interval: 1m
    input_series:
      - series: 'bowline_outbox_store_unreachable{instance="a",outbox="trades"}'
        values: '0x5 1x15 0x30'
      - series: 'bowline_outbox_oldest_seconds{instance="a",outbox="trades"}'
        values: '0x5 60+60x15 0x30'
      - series: 'bowline_outbox_rows_messages{instance="a",outbox="trades"}'
        values: '0x5 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN 0x30'
      - series: 'bowline_consumer_store_unreachable{instance="a",group="billing",topic="orders"}'
        values: '0x5 1x15 0x30'
      - series: 'bowline_consumer_lanes_total{instance="a",group="billing",topic="orders",change="lost"}'
        values: '0x5 16x46'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineDatabaseUnreachable", alertstate="firing", outbox="trades", severity="page"}'
            value: 1
          - labels: 'ALERTS{alertname="BowlineDatabaseUnreachable", alertstate="firing", group="billing", topic="orders", severity="page"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 23m
        exp_samples: []
  - name: a database that answers only now and then pages, but a failover and its return do not
    interval: 1m
    input_series:
      - series: 'bowline_outbox_store_unreachable{instance="a",outbox="trades"}'
        values: '0 1 1 0 1 0 1 1 0 1 0 1 0x20'
      - series: 'bowline_outbox_oldest_seconds{instance="a",outbox="trades"}'
        values: '0+60x11 0x20'
      - series: 'bowline_outbox_rows_messages{instance="a",outbox="trades"}'
        values: '5 NaN NaN 5 NaN 5 NaN NaN 5 NaN 5 NaN 0x20'
      - series: 'bowline_outbox_store_unreachable{instance="b",outbox="bills"}'
        values: '0 1 0 0 1 0x27'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineDatabaseUnreachable", alertstate="firing", outbox="trades", severity="page"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 27m
        exp_samples: []
  - name: a short failover fires no alert
    interval: 1m
    input_series:
      - series: 'bowline_outbox_store_unreachable{instance="a",outbox="trades"}'
        values: '0x5 1 1 0x10'
      - series: 'bowline_outbox_oldest_seconds{instance="a",outbox="trades"}'
        values: '0x5 40 100 0x10'
      - series: 'bowline_outbox_rows_messages{instance="a",outbox="trades"}'
        values: '0x5 NaN NaN 0x10'
      - series: 'bowline_consumer_store_unreachable{instance="a",group="billing",topic="orders"}'
        values: '0x5 1 1 0x10'
      - series: 'bowline_consumer_lanes_total{instance="a",group="billing",topic="orders",change="lost"}'
        values: '0x5 16x12'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 7m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples: []
  - name: an outbox without a relay pages only when a message waits
    interval: 1m
    input_series:
      - series: 'bowline_outbox_oldest_seconds{instance="a",outbox="trades"}'
        values: '0x15 30+60x20'
      - series: 'bowline_outbox_rows_messages{instance="b",outbox="trades"}'
        values: '0x2 stale'
      - series: 'bowline_outbox_oldest_seconds{instance="a",outbox="never-served"}'
        values: '0x15 30+60x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineOutboxWithoutRelay", alertstate="firing", outbox="trades", severity="page"}'
            value: 1
          - labels: 'ALERTS{alertname="BowlineOutboxWithoutRelay", alertstate="firing", outbox="never-served", severity="page"}'
            value: 1
  - name: failed sends of a relay or of a dead letter page no one
    interval: 1m
    input_series:
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="rejected",sender="relay"}'
        values: '0x10 1x20'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="unknown",sender="relay"}'
        values: '_x10 1x20'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="billing.dead-letters",topic="orders",outcome="rejected",sender="direct"}'
        values: '0x10 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples: []
  - name: the first scrape of an old instance does not page for old failures
    interval: 1m
    input_series:
      - series: 'up{instance="other"}'
        values: '1x50'
      - series: 'up{instance="a"}'
        values: '_x30 1x20'
      - series: 'process_start_time_seconds{instance="a"}'
        values: '_x30 0x20'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="rejected",sender="direct"}'
        values: '_x30 3x20'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="unknown",sender="direct"}'
        values: '_x30 3x20'
    promql_expr_test:
      - expr: max_over_time(ALERTS[50m])
        eval_time: 50m
        exp_samples: []
  - name: the first direct send of an instance that has run for long pages if it is rejected
    interval: 1m
    input_series:
      - series: 'up{instance="a"}'
        values: '1x40'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="rejected",sender="direct"}'
        values: '_x30 1x10'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 31m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineSendsRejected", alertstate="firing", source="shop", topic="orders", severity="page"}'
            value: 1
  - name: the first direct send of a new instance pages if it is rejected
    interval: 1m
    input_series:
      - series: 'up{instance="a"}'
        values: '_x30 1x10'
      - series: 'process_start_time_seconds{instance="a"}'
        values: '_x30 1780x10'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="rejected",sender="direct"}'
        values: '_x30 1x10'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 31m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineSendsRejected", alertstate="firing", source="shop", topic="orders", severity="page"}'
            value: 1
  - name: alerts about a store last through an outage of its database, and end with the repair
    interval: 1m
    input_series:
      - series: 'bowline_outbox_keys_parked_keys{instance="a",outbox="trades"}'
        values: '1x9 NaN NaN NaN 1 0 NaN NaN'
      - series: 'bowline_retrystore_parked_keys{instance="a",group="billing",topic="orders"}'
        values: '1x9 NaN NaN NaN 1 0 NaN NaN'
      - series: 'bowline_retrystore_age_seconds{instance="a",group="billing",topic="orders"}'
        values: '90000x9 NaN NaN NaN 90000 0 NaN NaN'
      - series: 'bowline_retrystore_overdue_seconds{instance="a",group="billing",topic="orders"}'
        values: '400x9 NaN NaN NaN 400 0 NaN NaN'
      - series: 'bowline_outbox_rows_messages{instance="a",outbox="trades"}'
        values: '600000x9 NaN NaN NaN 600000 0 NaN NaN'
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - labels: '{}'
            value: 5
      - expr: ALERTS{alertstate="firing"}
        eval_time: 14m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 16m
        exp_samples: []
  - name: a rejected first send pages once, also across a missed scrape
    interval: 1m
    input_series:
      - series: 'up{instance="a"}'
        values: '1x60'
      - series: 'bowline_producer_sends_seconds_count{instance="a",source="shop",topic="orders",outcome="rejected",sender="direct"}'
        values: '_x10 1x20 stale 1x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineSendsRejected", alertstate="firing", source="shop", topic="orders", severity="page"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 41m
        exp_samples: []
  - name: the ticket for dead letters lasts until their replay, also while they cannot be counted
    interval: 1m
    input_series:
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '1x50'
      - series: 'bowline_consumer_deadlettered_waiting_messages{instance="a",group="billing",topic="orders"}'
        values: '1x19 NaN NaN NaN 1x4 0x4 NaN NaN NaN 0x9'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 22m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineDeadLetters", alertstate="firing", group="billing", topic="orders", severity="ticket"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 35m
        exp_samples: []
  - name: the last counts of a replaced instance keep no ticket open after a replay
    interval: 1m
    input_series:
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0 1x9 stale'
      - series: 'bowline_consumer_deadlettered_waiting_messages{instance="a",group="billing",topic="orders"}'
        values: '0 1x9 stale'
      - series: 'bowline_consumer_deadlettered_waiting_messages{instance="b",group="billing",topic="orders"}'
        values: '_x10 1x9 0x20'
      - series: 'bowline_consumer_shed_total{instance="a",group="billing",topic="orders"}'
        values: '0 9x9 stale'
      - series: 'bowline_consumer_shed_waiting_messages{instance="a",group="billing",topic="orders"}'
        values: '0 9x9 stale'
      - series: 'bowline_consumer_shed_waiting_messages{instance="b",group="billing",topic="orders"}'
        values: '_x10 9x9 0x20'
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - labels: '{}'
            value: 2
      - expr: ALERTS{alertstate="firing"}
        eval_time: 22m
        exp_samples: []
  - name: the letters of another group in a shared topic open no ticket
    interval: 1m
    input_series:
      - series: 'bowline_consumer_deadlettered_total{instance="a",group="billing",topic="orders"}'
        values: '0x20'
      - series: 'bowline_consumer_deadlettered_waiting_messages{instance="a",group="billing",topic="orders"}'
        values: '3x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples: []
  - name: the ticket for shed messages lasts until their replay
    interval: 1m
    input_series:
      - series: 'bowline_consumer_shed_total{instance="a",group="billing",topic="orders"}'
        values: '0 9x60'
      - series: 'bowline_consumer_shed_waiting_messages{instance="a",group="billing",topic="orders"}'
        values: '0 9x40 0x20'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: 'ALERTS{alertname="BowlineMessagesShed", alertstate="firing", group="billing", topic="orders", severity="ticket"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 45m
        exp_samples: []
