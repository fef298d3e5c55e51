// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.ConflictBackOff;
import io.bowline.engine.store.InboxFailureAction;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Who gains and who loses by the rule on conflicts, in virtual time. Each order reads the version
 * of a row, works, and fails if the version has changed. The tracker is real, while the consumer
 * and the database are models. A change of the rule must show here, so the table also has the poor
 * results that are accepted.
 */
final class ConflictOutcomesTest {
  private record Event(long atNanos, Runnable action) {}

  private final TransactionConflictTracker conflicts = new TransactionConflictTracker();
  private final Random random = new Random(1);
  private final Queue<Event> events = new PriorityQueue<>(Comparator.comparingLong(Event::atNanos));
  private final Queue<Order> waiting = new ArrayDeque<>();
  private long nowNanos;
  private int freeHandlers;
  private int deadLetters;
  private int transactions;

  /**
   * @param jobSeconds how long another program keeps changing all rows
   * @param foundBy whether a version check or the database finds the conflict
   */
  @ParameterizedTest(name = "{0} orders for {1} rows, {2} handlers of {3} ms, a job of {4} s")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # orders | rows | handlers | ms   | job  | attempts | found by | dead | calls | seconds
          # Races that end within a minute cost no order.
               100 |    1 |        1 |  300 |    0 |        5 |  version |    0 |   100 |      30
               300 |    1 |       10 |   20 |    0 |        5 |  version |    0 |  1302 |      16
               600 |    3 |       10 |   20 |    0 |        5 |  version |    0 |  1389 |       4
               300 |    3 |       20 |  100 |    0 |        5 |  version |    0 |  1674 |      11
               300 |    3 |       10 |  100 |    0 |        3 |  version |    0 |   994 |      11
                15 |    1 |       10 | 3000 |    0 |        1 |  version |    0 |    92 |      81
                10 |   10 |       10 |  100 |   25 |        5 |  version |    0 |   185 |      50
                10 |   10 |       10 |  100 |   59 |        1 |  version |    0 |   200 |      77
          # Accepted: longer contention can cost valid orders.
               100 |    1 |       10 | 1000 |    0 |        5 |  version |    8 |   794 |     115
                30 |    1 |       10 | 3000 |    0 |        5 |  version |    4 |   218 |      91
                10 |   10 |       10 |  100 |  120 |        5 |  version |   10 |   240 |      79
          # Accepted: an outdated message blocks its key for more than a minute.
                 1 |    1 |       10 |    1 | 9999 |        5 |  version |    1 |    24 |      76
                 1 |    1 |       10 |    1 | 9999 |        1 |  version |    1 |    20 |      75
          # Serialization failures cost no order, however long they last.
                20 |    1 |        4 |  200 |  120 |        5 | database |    0 |   446 |     196
               100 |    1 |       10 | 1000 |    0 |        5 | database |    0 |   783 |     220
          # Accepted: a handler that always fails in that way blocks its key.
                 1 |    1 |       10 |    1 | 9999 |        1 | database |    0 |   388 |   10017
          """)
  void eachRaceEndsAsListed(
      int orders,
      int rows,
      int handlers,
      int millis,
      int jobSeconds,
      int attempts,
      String foundBy,
      int dead,
      int calls,
      long seconds) {
    Workload workload =
        new Workload(
            Duration.ofMillis(millis),
            Duration.ofSeconds(jobSeconds),
            Retry.attempts(attempts),
            foundBy.equals("database"));
    int[] versions = new int[rows];
    for (int i = 0; i < orders; i++) {
      waiting.add(new Order(i, versions, workload));
    }
    freeHandlers = handlers;
    runUntilAllHaveEnded();

    long took = Duration.ofNanos(nowNanos).toSeconds();
    assertEquals(List.of(dead, calls, seconds), List.of(deadLetters, transactions, took));
  }

  private void runUntilAllHaveEnded() {
    while (!waiting.isEmpty() || !events.isEmpty()) {
      if (freeHandlers > 0 && !waiting.isEmpty()) {
        freeHandlers--;
        waiting.remove().beginTransaction(1, nowNanos);
      } else {
        Event next = events.remove();
        nowNanos = next.atNanos;
        next.action.run();
      }
    }
  }

  private void schedule(Duration delay, Runnable action) {
    events.add(new Event(nowNanos + delay.toNanos(), action));
  }

  private record Workload(Duration work, Duration job, Retry retry, boolean failsSerialization) {}

  private final class Order {
    private final List<Received> message;
    private final int[] versions;
    private final int row;
    private final Workload workload;
    private int postponements;
    private int failures;

    Order(int number, int[] versions, Workload workload) {
      Origin origin = new Origin("orders", 0, "" + number, "m" + number);
      this.message = List.of(Received.of(origin, "k" + number, Map.of(), new byte[0]));
      this.versions = versions;
      this.row = number % versions.length;
      this.workload = workload;
    }

    void beginTransaction(int attempt, long callBegunNanos) {
      transactions++;
      int version = nowNanos < workload.job.toNanos() ? -1 : versions[row];
      schedule(workload.work, () -> commit(version, attempt, callBegunNanos));
    }

    private void commit(int version, int attempt, long callBegunNanos) {
      if (version == versions[row]) {
        versions[row]++;
        conflicts.recordSuccess(message, attempt - 1, nowNanos);
      } else if (attempt < conflicts.maxTransactionAttempts(message, nowNanos)
          && nowNanos - callBegunNanos < InboxFailureAction.RETRY_WINDOW.toNanos()) {
        schedule(
            ConflictBackOff.randomPauseAfter(attempt, random),
            () -> beginTransaction(attempt + 1, callBegunNanos));
        return;
      } else if (workload.failsSerialization) {
        conflicts.recordUnlimitedPostponement(message);
        schedule(workload.retry.delayAfter(++postponements, random), () -> waiting.add(this));
      } else if (conflicts.tryPostpone(message, nowNanos)) {
        schedule(workload.retry.delayAfter(++postponements, random), () -> waiting.add(this));
      } else if (workload.retry.allowsAfter(++failures)) {
        schedule(workload.retry.delayAfter(failures, random), () -> waiting.add(this));
      } else {
        deadLetters++;
      }
      freeHandlers++;
    }
  }
}
