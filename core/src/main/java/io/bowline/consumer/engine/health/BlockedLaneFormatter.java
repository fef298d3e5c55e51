// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.health.HealthSnapshot.BlockedLane;
import io.bowline.engine.LogSafeText;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Writes the health reasons for lanes that one key holds up. Each names the lane, the key, the
 * cause and the remedy. Pure.
 */
final class BlockedLaneFormatter {
  /** The most blocked lanes that health describes one by one; further ones are only counted. */
  private static final int MAX_LISTED_LANES = 5;

  /** The most characters of a key or an id. */
  private static final int MAX_SHOWN_CHARS = 100;

  private BlockedLaneFormatter() {}

  /** Adds a health reason for each lane that one key blocks. */
  static void addHealthReasons(List<BlockedLane> lanes, long nowNanos, List<String> reasons) {
    lanes.stream()
        .limit(MAX_LISTED_LANES)
        .forEach(lane -> reasons.add(describeLane(lane, nowNanos)));
    if (lanes.size() > MAX_LISTED_LANES) {
      reasons.add((lanes.size() - MAX_LISTED_LANES) + " more lanes wait for a key");
    }
  }

  private static String describeLane(BlockedLane lane, long nowNanos) {
    String id = LogSafeText.truncateAndEscape(lane.firstMessageId(), MAX_SHOWN_CHARS);
    String span = HealthSnapshot.formatDuration(nowNanos - lane.sinceNanos());
    String cause =
        switch (lane.cause()) {
          case FAILING ->
              "Message %s has been failing for %s, at last by %s. Fix the cause, which the log has,"
                      .formatted(id, span, lane.failureClassName())
                  + " or let such messages go to the dead letters sooner: deadLetters(topic), fewer"
                  + " attempts, parkKey(); or let them wait in a retryStore(…)";
          case POSTPONED ->
              "Message %s has been deferred for %s, at last by %s, and uses up no attempts. Provide what it waits for, which the log has"
                  .formatted(id, span, lane.failureClassName());
          case ALL_FAILING ->
              "For %s its messages have failed one after another, at last by %s. Fix the cause, which the log has, or spare them the retries: fatal(…), parkKey()"
                  .formatted(span, lane.failureClassName());
          case DEAD_LETTER ->
              "The dead letter of message %s is not confirmed. The WARNs in the log say why"
                  .formatted(id);
          case LONG_CALL ->
              "The handler of message %s has been running for %s. See what it waits for in a thread"
                      .formatted(id, span)
                  + " dump, and give that call a timeout";
          case STORE ->
              "For %s its messages have waited for the retry store. Check the speed of its database, and maxStored"
                  .formatted(span);
          case BUSY ->
              "For %s it has had more messages than one handler finishes. Make the handler faster,"
                      .formatted(span)
                  + " handle batches, or use finer keys";
        };
    return String.format(
        Locale.ROOT,
        "lane %d waits for %s, of which %,d %s in memory: %s, so other keys of this lane wait too."
            + " %s",
        lane.lane(),
        describeKey(lane.key()),
        lane.messages(),
        lane.messages() == 1 ? "message is" : "messages are",
        lane.reachedLimit() == null
            ? "the lane's share of maxInMemory is used up"
            : lane.reachedLimit(),
        cause);
  }

  private static String describeKey(@Nullable String key) {
    return key == null
        ? "messages without a key"
        : "key '" + LogSafeText.truncateAndEscape(key, MAX_SHOWN_CHARS) + "'";
  }
}
