# SPDX-License-Identifier: Apache-2.0
# Prometheus alerts for Bowline's metrics. The thresholds are a starting point: adapt them to the value of your messages.
# severity: page needs a person now, ticket the next morning. What to do about each alert: docs/operation/runbooks.md.
groups:
  - name: bowline-producing
    rules:
      # Only a direct sender has to act: an outbox keeps its message, and a consumer the original of its copy.
      # The second operand finds a failure among the first sends to a topic, which increase() misses.
      # It needs an instance that is new or was already scraped, since old failures look new at a first scrape.
      - alert: BowlineSendsUnknown
        expr: |-
          sum by (source, topic) (
            increase(bowline_producer_sends_seconds_count{outcome="unknown", sender!="relay", source!~".+[.](dead-letters|shed|replay)"}[10m]) > 0
            or (bowline_producer_sends_seconds_count{outcome="unknown", sender!="relay", source!~".+[.](dead-letters|shed|replay)"} > 0
              unless last_over_time(bowline_producer_sends_seconds_count{outcome="unknown"}[1h] offset 10m)
              and on (job, instance) (up offset 10m == 1 or time() - process_start_time_seconds < 600))
          )
        labels:
          severity: page
        annotations:
          summary: "Sends of {{ $labels.source }} to {{ $labels.topic }} ended UNKNOWN"
          description: "The broker did not answer within the deadline. The messages may be stored, and may still appear. Send them again only under the same ids."
          runbook: docs/operation/runbooks.md#bowlinesendsunknown
      - alert: BowlineSendsRejected
        expr: |-
          sum by (source, topic) (
            increase(bowline_producer_sends_seconds_count{outcome="rejected", sender!="relay", source!~".+[.](dead-letters|shed|replay)"}[10m]) > 0
            or (bowline_producer_sends_seconds_count{outcome="rejected", sender!="relay", source!~".+[.](dead-letters|shed|replay)"} > 0
              unless last_over_time(bowline_producer_sends_seconds_count{outcome="rejected"}[1h] offset 10m)
              and on (job, instance) (up offset 10m == 1 or time() - process_start_time_seconds < 600))
          )
        labels:
          severity: page
        annotations:
          summary: "Sends of {{ $labels.source }} to {{ $labels.topic }} were rejected"
          description: "These messages are not stored. The exception says whether the broker refused them or there was no room."
          runbook: docs/operation/runbooks.md#bowlinesendsrejected
      - alert: BowlineWindowFull
        expr: |-
          max by (instance, source) (bowline_producer_inflight_messages / bowline_producer_window_messages) > 0.9
          or
          max by (instance, source) (bowline_producer_inflight_bytes / bowline_producer_window_bytes) > 0.9
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "The send window of {{ $labels.source }} is full"
          description: "Confirms arrive more slowly than messages are sent. Callers of send are blocked."
          runbook: docs/operation/runbooks.md#bowlinewindowfull
      - alert: BowlineManyRetries
        expr: |-
          sum by (source, topic) (rate(bowline_producer_retries_total[5m]))
            > 0.01 * sum by (source, topic) (rate(bowline_producer_sends_seconds_count[5m]))
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "More than 1 % of the sends of {{ $labels.source }} to {{ $labels.topic }} are retried"
          description: "No message is lost. The broker changes leaders, is overloaded or loses connections."
          runbook: docs/operation/runbooks.md#bowlinemanyretries
      - alert: BowlineOrderBroken
        expr: |-
          sum by (source, topic) (
            increase(bowline_producer_reordered_total[1d]) > 0
            or (bowline_producer_reordered_total > 0
              unless last_over_time(bowline_producer_reordered_total[1h] offset 1d)
              and on (job, instance) (up offset 1d == 1 or time() - process_start_time_seconds < 86400))
          )
        labels:
          severity: ticket
        annotations:
          summary: "A message of {{ $labels.source }} to {{ $labels.topic }} was stored after later ones of its key"
          description: "Consumers may process them out of order. A WARN has the message id."
          runbook: docs/operation/runbooks.md#bowlineorderbroken
  - name: bowline-databases
    rules:
      # A database that answers only now and then keeps restarting the wait of this alert and of those for the outbox.
      # So the third outage within 15 minutes counts too.
      - alert: BowlineDatabaseUnreachable
        expr: |-
          max by (outbox) (bowline_outbox_store_unreachable) > 0
          or
          max by (outbox) (changes(bowline_outbox_store_unreachable[15m])) > 4
          or
          max by (group, topic) (bowline_consumer_store_unreachable) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "An instance of {{ $labels.group }}{{ $labels.outbox }} cannot use its database"
          description: "It sends or processes nothing that needs the database, and continues by itself when that answers. No message is lost."
          runbook: docs/operation/runbooks.md#bowlinedatabaseunreachable
  # Every instance reports the age of the oldest message, and only a running relay the number of rows.
  - name: bowline-outbox
    rules:
      - alert: BowlineOutboxOld
        expr: |-
          max by (outbox) (bowline_outbox_oldest_seconds unless bowline_outbox_store_unreachable > 0) > 60
            and count by (outbox) (bowline_outbox_rows_messages)
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "The oldest message in outbox {{ $labels.outbox }} has waited for more than a minute"
          description: "Committed messages are not sent. They are safe in the database."
          runbook: docs/operation/runbooks.md#bowlineoutboxold
      - alert: BowlineOutboxWithoutRelay
        expr: |-
          (
            max by (outbox) (bowline_outbox_oldest_seconds unless bowline_outbox_store_unreachable > 0) > 60
            or (count by (outbox) (max_over_time(bowline_outbox_rows_messages[1d]))
              unless count by (outbox) (bowline_outbox_oldest_seconds))
          ) unless count by (outbox) (bowline_outbox_rows_messages)
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "No relay of outbox {{ $labels.outbox }} reports metrics"
          description: "Committed messages are not sent. They are safe in the database."
          runbook: docs/operation/runbooks.md#bowlineoutboxwithoutrelay
      # Here and below, a subquery keeps an alert open while its gauge is NaN, as it is without the database.
      - alert: BowlineOutboxFilling
        expr: |-
          (max by (outbox) (bowline_outbox_rows_messages >= 0)
            or last_over_time((max by (outbox) (bowline_outbox_rows_messages >= 0))[1h:1m])) > 500000
        labels:
          severity: page
        annotations:
          summary: "Outbox {{ $labels.outbox }} is half full"
          description: "At 1,000,000 messages (maxPending) appends fail, and business transactions with them."
          runbook: docs/operation/runbooks.md#bowlineoutboxfilling
      - alert: BowlineOutboxOverdue
        expr: |-
          max by (outbox) (bowline_outbox_overdue_seconds) > 60
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "A scheduled message in outbox {{ $labels.outbox }} is overdue by more than a minute"
          description: "Due messages are not released. They are safe in the database."
          runbook: docs/operation/runbooks.md#bowlineoutboxoverdue
      - alert: BowlineOutboxParked
        expr: |-
          (max by (outbox) (bowline_outbox_keys_parked_keys >= 0)
            or last_over_time((max by (outbox) (bowline_outbox_keys_parked_keys >= 0))[1h:1m])) > 0
        labels:
          severity: ticket
        annotations:
          summary: "Outbox {{ $labels.outbox }} has parked keys"
          description: "The broker refused a message, and later messages of its key wait. Correct the cause, then retry."
          runbook: docs/operation/runbooks.md#bowlineoutboxparked
  - name: bowline-consuming
    rules:
      - alert: BowlineConsumerStuck
        expr: |-
          sum by (instance, group, topic) (bowline_consumer_health{status="stuck"}) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "A consumer of group {{ $labels.group }} on {{ $labels.topic }} is stuck"
          description: "It makes no progress, on one message or on all. A WARN says which, once a minute."
          runbook: docs/operation/runbooks.md#bowlineconsumerstuck
      - alert: BowlineGroupWithoutMember
        expr: |-
          count by (group, topic) (max_over_time(bowline_consumer_health{status!="closed"}[1d]) > 0)
            unless count by (group, topic) (bowline_consumer_health{status!="closed"} > 0)
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "Group {{ $labels.group }} on {{ $labels.topic }} has no running consumer"
          description: "Its messages are not processed, and no other metric shows it. The broker deletes them when their retention ends."
          runbook: docs/operation/runbooks.md#bowlinegroupwithoutmember
      - alert: BowlineConsumerHeldBack
        expr: |-
          sum by (instance, group, topic) (bowline_consumer_health{status="degraded"}) > 0
            unless on (group, topic) bowline_consumer_paused_seconds > 0
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "A consumer of group {{ $labels.group }} on {{ $labels.topic }} has been degraded for 30 minutes"
          description: "It is paused, its circuit is open, or its handler keeps failing. The log has the reason."
          runbook: docs/operation/runbooks.md#bowlineconsumerheldback
      # It stands in for the alerts that a pause would raise about health, the backlog and retries.
      - alert: BowlineGroupPaused
        expr: |-
          max by (group, topic) (bowline_consumer_paused_seconds) > 1800
        labels:
          severity: ticket
        annotations:
          summary: "Group {{ $labels.group }} on {{ $labels.topic }} has been paused for more than 30 minutes"
          description: "Its messages wait at the broker until their retention ends. Health says who has paused it, and why."
          runbook: docs/operation/runbooks.md#bowlinegrouppaused
      # Lasts while letters of the last seven days wait, or for a day if their number is unknown.
      # The subquery keeps the last known number through a restart or an outage of the broker.
      - alert: BowlineDeadLetters
        expr: |-
          (
            sum by (group, topic) (
              increase(bowline_consumer_deadlettered_total[7d]) > 0
              or (max_over_time(bowline_consumer_deadlettered_total[7d]) > 0
                unless last_over_time(bowline_consumer_deadlettered_total[1h] offset 7d))
            )
            and last_over_time((max by (group, topic) (bowline_consumer_deadlettered_waiting_messages >= 0))[1h:1m]) > 0
          ) or (
            sum by (group, topic) (increase(bowline_consumer_deadlettered_total[1d])) > 0
            unless last_over_time((max by (group, topic) (bowline_consumer_deadlettered_waiting_messages >= 0))[1h:1m])
          )
        labels:
          severity: ticket
        annotations:
          summary: "Group {{ $labels.group }} has dead-lettered messages of {{ $labels.topic }}"
          description: "They failed permanently, and are in the dead-letter topic. Their headers have the reason."
          runbook: docs/operation/runbooks.md#bowlinedeadletters
      - alert: BowlineHandlersFail
        expr: |-
          sum by (group, topic) (rate(bowline_consumer_calls_seconds_count{outcome="failed"}[5m]))
            > 0.05 * sum by (group, topic) (rate(bowline_consumer_calls_seconds_count{outcome!="skipped"}[5m]))
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "More than 5 % of the handler calls of {{ $labels.group }} on {{ $labels.topic }} fail"
          description: "The messages are retried, and later messages of their keys wait."
          runbook: docs/operation/runbooks.md#bowlinehandlersfail
      # An open circuit and a database that is away have pages of their own.
      - alert: BowlineMessagesWait
        expr: |-
          max by (instance, group, topic) (bowline_consumer_outage_messages) > 0
            unless max by (instance, group, topic) (bowline_consumer_circuit_open) > 0
            unless max by (instance, group, topic) (bowline_consumer_store_unreachable) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "Messages of {{ $labels.group }} on {{ $labels.topic }} wait for the end of an outage"
          description: "Their calls keep failing, so a dependency is probably down. They continue in their order when it is back."
          runbook: docs/operation/runbooks.md#bowlinemessageswait
      # The gauge is 0 while the consumer is paused. A database that is away has a page of its own.
      - alert: BowlineCircuitOpen
        expr: |-
          max by (instance, group, topic) (bowline_consumer_circuit_open) > 0
            unless max by (instance, group, topic) (bowline_consumer_store_unreachable) > 0
        for: 3m
        labels:
          severity: page
        annotations:
          summary: "The circuit breaker of {{ $labels.group }} on {{ $labels.topic }} is open"
          description: "A dependency is down, and this instance's messages wait. After 30 minutes they can begin to become dead letters."
          runbook: docs/operation/runbooks.md#bowlinecircuitopen
      # Ten dead letters that are also a tenth of the finished messages, whatever their cause.
      # The second operand is for a service with few messages, and ends five minutes after its last dead letter.
      # Letters are counted by subtraction, because increase() extrapolates and misses what precedes the first scrape.
      # A counter that is new or was reset counts in full, unless its process is known to be old.
      - alert: BowlineManyDeadLetters
        expr: |-
          (
            sum by (group, topic) (
              bowline_consumer_deadlettered_total - last_over_time(bowline_consumer_deadlettered_total[1h] offset 2m) >= 0
              or (bowline_consumer_deadlettered_total unless on (job, instance) time() - process_start_time_seconds > 900)
            ) >= 10
            unless sum by (group, topic) (
              bowline_consumer_acknowledged_total - last_over_time(bowline_consumer_acknowledged_total[1h] offset 2m) >= 0
              or (bowline_consumer_acknowledged_total unless on (job, instance) time() - process_start_time_seconds > 900)
            ) > 9 * sum by (group, topic) (
              bowline_consumer_deadlettered_total - last_over_time(bowline_consumer_deadlettered_total[1h] offset 2m) >= 0
              or (bowline_consumer_deadlettered_total unless on (job, instance) time() - process_start_time_seconds > 900)
            )
          ) or (
            sum by (group, topic) (
              last_over_time(bowline_consumer_deadlettered_total[15m]) - min_over_time(bowline_consumer_deadlettered_total[15m])
            ) >= 10
            and sum by (group, topic) (increase(bowline_consumer_deadlettered_total[5m])) > 0
            unless sum by (group, topic) (increase(bowline_consumer_acknowledged_total[15m]))
              > 9 * sum by (group, topic) (increase(bowline_consumer_deadlettered_total[15m]))
          )
        labels:
          severity: page
        annotations:
          summary: "Many messages of {{ $labels.topic }} become dead letters of {{ $labels.group }}"
          description: "At least a tenth of the messages fail for good, so a sender, a release or a dependency is faulty. Pause the group until that is repaired."
          runbook: docs/operation/runbooks.md#bowlinemanydeadletters
      - alert: BowlineLanesMove
        expr: |-
          sum by (group, topic) (increase(bowline_consumer_lanes_total{change!="assigned"}[15m])) > 10
            unless max by (group, topic) (max_over_time(bowline_consumer_store_unreachable[20m])) > 0
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "Lanes of {{ $labels.topic }} keep moving between members of {{ $labels.group }}"
          description: "Members join and leave, or time out. After each rebalance some messages are processed again."
          runbook: docs/operation/runbooks.md#bowlinelanesmove
      - alert: BowlineAcknowledgementsLost
        expr: |-
          sum by (group, topic) (rate(bowline_consumer_acknowledgements_lost_total[15m]))
            > 0.01 * sum by (group, topic) (rate(bowline_consumer_acknowledged_total[15m]))
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "More than 1 % of the messages of {{ $labels.topic }} are processed by {{ $labels.group }} and delivered again"
          description: "Handlers take longer than a member may keep its lane, or members join and leave."
          runbook: docs/operation/runbooks.md#bowlineacknowledgementslost
      - alert: BowlineEffectsDoubtful
        expr: |-
          sum by (group, topic) (increase(bowline_consumer_duplicates_total{seen="doubtful"}[1d])) > 0
        labels:
          severity: ticket
        annotations:
          summary: "A message of {{ $labels.topic }} may have been processed twice by {{ $labels.group }}"
          description: "Its process froze, or the dedupe store did not answer, for longer than the lease. A WARN names the message."
          runbook: docs/operation/runbooks.md#bowlineeffectsdoubtful
  - name: bowline-retry-store
    rules:
      - alert: BowlineKeysParked
        expr: |-
          (max by (group, topic) (bowline_retrystore_parked_keys >= 0)
            or last_over_time((max by (group, topic) (bowline_retrystore_parked_keys >= 0))[1h:1m])) > 0
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} keys of {{ $labels.topic }} are parked by {{ $labels.group }}"
          description: "A message failed permanently. It waits in the retry store, with the later ones of its key, until an operator acts."
          runbook: docs/operation/runbooks.md#bowlinekeysparked
      - alert: BowlineRetriesOverdue
        expr: |-
          (max by (group, topic) (bowline_retrystore_overdue_seconds >= 0)
            or last_over_time((max by (group, topic) (bowline_retrystore_overdue_seconds >= 0))[1h:1m])) > 300
            unless on (group, topic) bowline_consumer_paused_seconds > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "Retries of {{ $labels.topic }} in {{ $labels.group }} are more than 5 minutes late"
          description: "Keys in the retry store are due, and no member takes them."
          runbook: docs/operation/runbooks.md#bowlineretriesoverdue
      - alert: BowlineRetriesOld
        expr: |-
          (max by (group, topic) (bowline_retrystore_age_seconds >= 0)
            or last_over_time((max by (group, topic) (bowline_retrystore_age_seconds >= 0))[1h:1m])) > 86400
            unless on (group, topic) bowline_consumer_paused_seconds > 0
        labels:
          severity: ticket
        annotations:
          summary: "A message of {{ $labels.topic }} has been in the retry store of {{ $labels.group }} for a day"
          description: "Its key keeps failing or is parked. The backlog at the broker does not include it."
          runbook: docs/operation/runbooks.md#bowlineretriesold
  - name: bowline-gaps
    rules:
      - alert: BowlineMessagesMissing
        expr: |-
          max by (group, topic) (bowline_consumer_missing_messages) > 0
          or
          sum by (group, topic) (bowline_consumer_gaps_open_numbers) > 0
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} messages of {{ $labels.topic }} did not reach {{ $labels.group }}"
          description: "A WARN has the first ids, or the lane with the producer and numbers, or what the broker did."
          runbook: docs/operation/runbooks.md#bowlinemessagesmissing
      - alert: BowlineEarlierMessagesMissing
        expr: |-
          max by (group, topic) (bowline_consumer_missing_earlier_messages) > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.group }} lacks {{ $value }} messages of {{ $labels.topic }} from before its first start"
          description: "They are lost, or a member without an inbox has handled them. Backfill or dismiss them."
          runbook: docs/operation/runbooks.md#bowlineearliermessagesmissing
      - alert: BowlineNotReconciled
        expr: |-
          min by (group, topic) (bowline_consumer_reconciled_age_seconds) > 3600
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.group }} has not checked all of {{ $labels.topic }} for lost messages for an hour"
          description: "A WARN names the failure, or what is no longer compared. Messages are processed as usual."
          runbook: docs/operation/runbooks.md#bowlinenotreconciled
      # The second operand finds a loss that a new instance has counted before its first scrape.
      - alert: BowlineCommitsLost
        expr: |-
          sum by (group, topic) (
            increase(bowline_consumer_commits_lost_total[1h]) > 0
            or (max_over_time(bowline_consumer_commits_lost_total[1h]) > 0
              unless last_over_time(bowline_consumer_commits_lost_total[1h] offset 1h)
              and on (job, instance) (up offset 1h == 1 or time() - process_start_time_seconds < 3600))
          )
        labels:
          severity: page
        annotations:
          summary: "The database of {{ $labels.group }} on {{ $labels.topic }} has lost commits"
          description: "It was restored, or has failed over to a replica that was behind. Effects of acknowledged messages may be gone, even if no message is reported as missing."
          runbook: docs/operation/runbooks.md#bowlinecommitslost
      - alert: BowlineStrayNumbers
        expr: |-
          sum by (group, topic, seen) (increase(bowline_consumer_numbers_total{seen=~"zombie|other lane"}[1d])) > 0
        labels:
          severity: ticket
        annotations:
          summary: "Unexpected sequence numbers of {{ $labels.topic }} in {{ $labels.group }}: {{ $labels.seen }}"
          description: "A producer sends although its successor has started, or messages were moved to another lane."
          runbook: docs/operation/runbooks.md#bowlinestraynumbers
      - alert: BowlineStampsGarbled
        expr: |-
          sum by (group, topic) (increase(bowline_consumer_stamps_garbled_total[1d])) > 0
        labels:
          severity: ticket
        annotations:
          summary: "Messages of {{ $labels.topic }} reach {{ $labels.group }} with unreadable stamps"
          description: "They are processed, but the loss of such messages is not detected."
          runbook: docs/operation/runbooks.md#bowlinestampsgarbled
      - alert: BowlineStampsMismatched
        expr: |-
          sum by (group, topic) (increase(bowline_consumer_stamps_mismatched_total[1d])) > 0
        labels:
          severity: ticket
        annotations:
          summary: "Messages of {{ $labels.topic }} reach {{ $labels.group }} with the stamps of other messages"
          description: "They are processed, but duplicates that the copying program writes may be processed twice."
          runbook: docs/operation/runbooks.md#bowlinestampsmismatched
  - name: bowline-backlog
    rules:
      - alert: BowlineGroupBehind
        expr: |-
          max by (group, topic) (bowline_consumer_lag_messages) > 10000
          and
          max by (group, topic) (bowline_consumer_lag_messages)
            > max by (group, topic) (bowline_consumer_lag_messages offset 10m)
          unless on (group, topic) bowline_consumer_paused_seconds > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "Group {{ $labels.group }} falls behind on {{ $labels.topic }}"
          description: "{{ $value }} messages wait, and their number is rising."
          runbook: docs/operation/runbooks.md#bowlinegroupbehind
      - alert: BowlineMessagesOld
        expr: |-
          max by (group, topic) (bowline_consumer_held_age_seconds) > 300
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "Group {{ $labels.group }} on {{ $labels.topic }} holds a message older than 5 minutes"
          description: "More messages arrive than are processed, or one that keeps failing blocks its key."
          runbook: docs/operation/runbooks.md#bowlinemessagesold
      - alert: BowlineMemoryFull
        expr: |-
          max by (instance, group, topic) (bowline_consumer_held_messages / bowline_consumer_bound_messages) > 0.9
          or
          max by (instance, group, topic) (bowline_consumer_held_bytes / bowline_consumer_bound_bytes) > 0.9
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A consumer of {{ $labels.group }} on {{ $labels.topic }} has reached its memory limit"
          description: "Handlers are slower than messages arrive. No message is lost: the others wait at the broker."
          runbook: docs/operation/runbooks.md#bowlinememoryfull
      - alert: BowlineMessagesShed
        expr: |-
          (
            sum by (group, topic) (
              increase(bowline_consumer_shed_total[7d]) > 0
              or (max_over_time(bowline_consumer_shed_total[7d]) > 0
                unless last_over_time(bowline_consumer_shed_total[1h] offset 7d))
            )
            and last_over_time((max by (group, topic) (bowline_consumer_shed_waiting_messages >= 0))[1h:1m]) > 0
          ) or (
            sum by (group, topic) (increase(bowline_consumer_shed_total[1d])) > 0
            unless last_over_time((max by (group, topic) (bowline_consumer_shed_waiting_messages >= 0))[1h:1m])
          )
        labels:
          severity: ticket
        annotations:
          summary: "Group {{ $labels.group }} has shed messages of {{ $labels.topic }}"
          description: "The backlog was high. Messages that can wait were diverted to another topic, and stay there until you replay them."
          runbook: docs/operation/runbooks.md#bowlinemessagesshed
  - name: bowline-broker
    rules:
      - alert: BowlineBrokerTakesNothing
        expr: |-
          max by (instance, broker, cause) (bowline_broker_blocked_active_seconds_max) > 60
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.broker }} has accepted no messages for a minute: {{ $labels.cause }}"
          description: "Sends are blocked, and rejected after maxBlock."
          runbook: docs/operation/runbooks.md#bowlinebrokertakesnothing
      - alert: BowlineConnectionLost
        expr: |-
          sum by (instance, broker, connection) (bowline_connection_lost_total - bowline_connection_restored_total) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "A connection to {{ $labels.broker }} is down: {{ $labels.connection }}"
          description: "Check the broker, its certificate and the network. The log has the address and the error."
          runbook: docs/operation/runbooks.md#bowlineconnectionlost
      - alert: BowlineConnectionsFlap
        expr: |-
          sum by (instance, broker, connection) (increase(bowline_connection_lost_total[15m])) > 5
        labels:
          severity: ticket
        annotations:
          summary: "Connections to {{ $labels.broker }} are lost and restored repeatedly: {{ $labels.connection }}"
          description: "Sends are retried, and unacknowledged messages may be redelivered."
          runbook: docs/operation/runbooks.md#bowlineconnectionsflap
      - alert: BowlineBrokerChanged
        expr: |-
          min by (group, topic) (bowline_consumer_on_hold) > 0
          or
          min by (outbox) (bowline_outbox_on_hold) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "All instances of {{ $labels.group }}{{ $labels.outbox }} wait because of a change of the broker or the group"
          description: "Their store names another broker, a move has not ended, or the group may be a renamed one. Nothing is lost, and nothing is processed."
          runbook: docs/operation/runbooks.md#bowlinebrokerchanged
      - alert: BowlinePurgeBehind
        expr: |-
          max by (group, topic) (bowline_consumer_purge_lag_seconds) > 3600
          or
          max by (outbox) (bowline_outbox_purge_lag_seconds) > 3600
          or
          max by (source) (bowline_producer_purge_lag_seconds) > 3600
          or
          max by (realm) (bowline_lock_purge_lag_seconds) > 3600
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "Expired rows of {{ $labels.group }}{{ $labels.outbox }}{{ $labels.source }}{{ $labels.realm }} are deleted more than an hour late"
          description: "A table grows beyond its retention. If the purge fails, a WARN names the table and the error."
          runbook: docs/operation/runbooks.md#bowlinepurgebehind
