# SPDX-License-Identifier: Apache-2.0
# The dashboard's queries for counters that appear with their first event, with 1m for the rate interval.
# promtool test rules docs/operation/alerts/bowline-dashboard-test.yml
evaluation_interval: 15s
tests:
  - name: a failed scrape shows no old events
    interval: 15s
    input_series:
      - series: 'bowline_connection_lost_total{job="shop",instance="a",broker="kafka",connection="producer"}'
        values: '7x39 stale 7x40'
      - series: 'bowline_connection_restored_total{job="shop",instance="a",broker="kafka",connection="producer"}'
        values: '7x39 stale 7x40'
      - series: 'up{job="shop",instance="a"}'
        values: '1x39 0 1x40'
    promql_expr_test:
      - expr: &lost 'sum by (broker, connection) ((bowline_connection_lost_total unless bowline_connection_lost_total offset 1m unless (last_over_time(bowline_connection_lost_total[1h] offset 1m) unless on (job, instance) up offset 1m == 1)) or increase(bowline_connection_lost_total[1m]))'
        eval_time: 11m
        exp_samples:
          - labels: '{broker="kafka",connection="producer"}'
            value: 0
      - expr: &restored 'sum by (broker, connection) ((bowline_connection_restored_total unless bowline_connection_restored_total offset 1m unless (last_over_time(bowline_connection_restored_total[1h] offset 1m) unless on (job, instance) up offset 1m == 1)) or increase(bowline_connection_restored_total[1m]))'
        eval_time: 11m
        exp_samples:
          - labels: '{broker="kafka",connection="producer"}'
            value: 0
  - name: the first event is shown
    interval: 15s
    input_series:
      - series: 'bowline_connection_lost_total{job="shop",instance="a",broker="kafka",connection="producer"}'
        values: '_x40 1x40'
      - series: 'bowline_connection_restored_total{job="shop",instance="a",broker="kafka",connection="producer"}'
        values: '_x40 1x40'
      - series: 'up{job="shop",instance="a"}'
        values: '1x80'
    promql_expr_test:
      - expr: *lost
        eval_time: 10m30s
        exp_samples:
          - labels: '{broker="kafka",connection="producer"}'
            value: 1
      - expr: *restored
        eval_time: 10m30s
        exp_samples:
          - labels: '{broker="kafka",connection="producer"}'
            value: 1
  - name: the first event after a restart is shown
    interval: 15s
    input_series:
      - series: 'bowline_connection_lost_total{job="shop",instance="a",broker="kafka",connection="producer"}'
        values: '7x19 stale _x19 1x40'
      - series: 'bowline_connection_restored_total{job="shop",instance="a",broker="kafka",connection="producer"}'
        values: '7x19 stale _x19 1x40'
      - series: 'up{job="shop",instance="a"}'
        values: '1x19 0x3 1x56'
    promql_expr_test:
      - expr: *lost
        eval_time: 10m30s
        exp_samples:
          - labels: '{broker="kafka",connection="producer"}'
            value: 1
      - expr: *restored
        eval_time: 10m30s
        exp_samples:
          - labels: '{broker="kafka",connection="producer"}'
            value: 1
