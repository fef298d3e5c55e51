// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.reconcile;

import io.bowline.engine.Durations;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Plural;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.repair.engine.SeenSource;
import io.bowline.repair.engine.SelfCheckRun;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;

/** Logs what the reconciliation of one consumer finds, each state once. Confined to one thread. */
final class SelfCheckLog {
  /** The most different reasons, and the most sources, that are logged. */
  private static final int MAX_REASONS = 100;

  private final Logger log;
  private final String topic;
  private final String group;
  private final int senderDatabases;
  private final Set<String> loggedStates = new HashSet<>();
  private final Map<String, SeenSource.Comparison> comparisons = new HashMap<>();
  private String lastFailure = "see the log of the other replicas";
  private long lateHours = -1;

  SelfCheckLog(Logger log, String topic, String group, int senderDatabases) {
    this.log = log;
    this.topic = topic;
    this.group = group;
    this.senderDatabases = senderDatabases;
  }

  private boolean isNew(String state) {
    return loggedStates.size() < MAX_REASONS && loggedStates.add(state);
  }

  void logResult(SelfCheckRun.Losses losses) {
    losses.sources().forEach(this::logSource);
    losses.letterRefusal().ifPresent(this::logBlindSpot);
    if (losses.letterRefusal().isEmpty() && !losses.sources().containsValue(true)) {
      lateHours = -1;
    }
    if (losses.count() > 0) {
      log.warn(
          "Group {} of {} lacks {}, such as {}. To repair that, run: {} --resend",
          group,
          topic,
          Plural.of(losses.count(), "message"),
          LogSafeText.formatList(losses.firstIds()),
          command());
    }
    if (losses.olderThanGroup() > 0 && isNew("older than the group")) {
      log.info(
          "The inbox of group {} of {} lacks {} from before its first start. If the group is new"
              + " and needs them, backfill it by bowline outbox resend --group",
          group,
          topic,
          Plural.of(losses.olderThanGroup(), "message"));
    }
    if (!losses.stillUndecided().isEmpty()) {
      log.warn(
          "Group {} of {} has not processed messages such as {} since its last check, and the"
              + " broker does not show whether it still has them. On RabbitMQ, add management to"
              + " the address. To look, run: {}",
          group,
          topic,
          LogSafeText.formatList(losses.stillUndecided()),
          command());
    }
    if (!losses.unknownToSender().isEmpty()) {
      log.warn(
          "Group {} of {} has processed messages that their sender does not know, such as {}. The"
              + " sender's database may have lost commits. To list them, run: {}",
          group,
          topic,
          LogSafeText.formatList(losses.unknownToSender()),
          command());
    }
  }

  private void logSource(SeenSource source, boolean hasLapsed) {
    if (hasLapsed) {
      comparisons.replace(source.name(), source.comparison());
      logBlindSpot(source.describe() + " It was compared before.");
    } else if ((comparisons.size() < MAX_REASONS || comparisons.containsKey(source.name()))
        && comparisons.put(source.name(), source.comparison()) != source.comparison()) {
      log.info("Group {} of {}: {}", group, topic, source.describe());
    }
  }

  private void logBlindSpot(String reason) {
    lastFailure = reason;
    if (isNew(reason)) {
      log.warn("Group {} of {} is not reconciled. {}", group, topic, reason);
    }
  }

  private String command() {
    StringBuilder command =
        new StringBuilder("bowline reconcile $BROKER $STORE " + topic + " " + group);
    for (int number = 1; number <= senderDatabases; number++) {
      command.append(" --outbox-store $OUTBOX_STORE").append(number == 1 ? "" : "_" + number);
    }
    return command.toString();
  }

  void logNotChecked(String reason) {
    if (isNew(reason)) {
      log.info("Group {} of {} is not compared by ids. {}", group, topic, reason);
    }
  }

  void logFailure(Throwable failure) {
    lastFailure = failure.toString();
    if (failure instanceof UnreadableTable unreadable && isNew(unreadable.table())) {
      log.warn("Group {} of {} is not reconciled. {}", group, topic, unreadable.getMessage());
    } else {
      log.debug("The reconciliation of group {} of {} has failed", group, topic, failure);
    }
  }

  void logLateness(Duration sinceLastCheck) {
    if (sinceLastCheck.toHours() != lateHours) {
      lateHours = sinceLastCheck.toHours();
      log.warn(
          "The reconciliation of group {} of {} has not completed for {}, so a loss may go"
              + " unnoticed: {}. Logged once an hour",
          group,
          topic,
          Durations.format(sinceLastCheck),
          lastFailure);
    }
  }
}
