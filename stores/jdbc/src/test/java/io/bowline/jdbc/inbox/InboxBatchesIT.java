// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.consumer.BatchHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Seed;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Batches of an inbox on each database. */
@ParameterizedClass(name = "{0}")
@EnumSource
@ExtendWith(Seed.class)
final class InboxBatchesIT {
  private final Queue<String> statements = new ConcurrentLinkedQueue<>();
  private final Queue<SQLException> deadlocks = new ConcurrentLinkedQueue<>();
  private final Queue<String> applied = new ConcurrentLinkedQueue<>();
  private final TestDatabases kind;
  private final InboxFixture fixture;
  private final JdbcInbox inbox;
  private final BatchHandler handler;

  InboxBatchesIT(TestDatabases kind) throws SQLException {
    this.kind = kind;
    fixture = new InboxFixture(kind.pooled());
    DataSource watched = watched(DataSource.class, fixture.database);
    inbox = JdbcInbox.in(watched, "billing-" + UUID.randomUUID()).purgeByHand().open();
    handler = inbox.batchHandler((fresh, _) -> fresh.forEach(m -> applied.add(m.id())));
  }

  /**
   * Notes the statements on the inbox, and their deadlocks. A busy machine causes lock timeouts.
   */
  private <T> T watched(Class<T> type, Object target) {
    return type.cast(
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              Object result;
              try {
                result = method.invoke(target, arguments);
              } catch (InvocationTargetException thrown) {
                if (thrown.getCause() instanceof SQLException failure
                    && String.valueOf(failure.getSQLState()).startsWith("40")) {
                  deadlocks.add(failure);
                }
                throw thrown.getCause();
              }
              return switch (method.getName()) {
                case "getConnection" -> watched(Connection.class, result);
                case "prepareStatement" -> prepared((String) arguments[0], result);
                default -> {
                  if (method.getName().startsWith("execute")) {
                    statements.add(method.getName());
                  }
                  yield result;
                }
              };
            }));
  }

  private Object prepared(String sql, Object statement) {
    return sql.contains("bowline_inbox") ? watched(PreparedStatement.class, statement) : statement;
  }

  @AfterEach
  void close() {
    inbox.close();
  }

  private static List<String> ids(int from, int to) {
    return IntStream.range(from, to).mapToObj(at -> "m" + at).toList();
  }

  private List<Received> messages(List<String> ids) {
    return ids.stream().map(fixture::message).toList();
  }

  @Test
  void oneStatementRecordsABatch() throws Exception {
    handler.handle(messages(ids(0, 2)));
    statements.clear();
    handler.handle(messages(ids(2, 300)));
    assertEquals(1, statements.size(), statements::toString);
    assertEquals(300, fixture.remembered());
  }

  @Test
  void duplicatesWithinABatchAndOfEarlierOnesAreLeftOut() throws Exception {
    handler.handle(messages(List.of("b", "d")));
    handler.handle(messages(List.of("e", "b", "a", "e", "d", "c,\"{é}\\", "a")));
    handler.handle(messages(List.of("a", "b")));
    assertEquals(List.of("b", "d", "e", "a", "c,\"{é}\\"), List.copyOf(applied));
    assertEquals(6, inbox.duplicates());
  }

  /** A repeated transaction would otherwise miss what the first one has removed. */
  @Test
  void theHandlerCannotChangeTheListOfItsCaller() {
    BatchHandler removing = inbox.batchHandler((fresh, _) -> fresh.removeFirst());
    List<Received> batch = new ArrayList<>(messages(ids(0, 3)));
    assertThrows(UnsupportedOperationException.class, () -> removing.handle(batch));
  }

  @Test
  void aFailedBatchLeavesNoRow() throws Exception {
    BatchHandler failing =
        inbox.batchHandler((_, _) -> {
          throw new IllegalStateException("made by the test");
        });
    assertThrows(IllegalStateException.class, () -> failing.handle(messages(ids(0, 9))));
    assertEquals(0, fixture.remembered());
  }

  @Test
  void aBatchMayBeLargerThanAStatement() throws Exception {
    handler.handle(messages(ids(0, 100)));
    handler.handle(messages(ids(0, 14_000)));
    assertEquals(ids(0, 14_000), List.copyOf(applied));
  }

  @Test
  void concurrentBatchesWithCommonMessagesDoNotDeadlock() throws Exception {
    Random random = new Random(Seed.value());
    List<Callable<Integer>> calls = new ArrayList<>();
    for (int at = 0; at < 80; at++) {
      List<Received> batch = new ArrayList<>(messages(ids(10 * at, 10 * at + 50)));
      Collections.shuffle(batch, random);
      calls.add(() -> {
        handler.handle(batch);
        return batch.size();
      });
    }
    // H2 repeats a blocked insert without a pause, so several waiters starve the row's holder.
    ExecutorService threads = Executors.newFixedThreadPool(kind == TestDatabases.H2 ? 2 : 4);
    try {
      for (Future<Integer> call : threads.invokeAll(calls)) {
        assertEquals(50, call.get());
      }
    } finally {
      threads.shutdown();
    }
    // MySQL rolls back and repeats a batch that shares messages with one of the same millisecond.
    if (System.getenv("BOWLINE_MYSQL") == null) {
      assertEquals(List.of(), List.copyOf(deadlocks));
    }
    assertEquals(ids(0, 840).stream().sorted().toList(), applied.stream().sorted().toList());
  }

  /**
   * InnoDB turns the waits for a row that is rolled back into locks on its gap, so that each waiter
   * blocks the insert of the other. No order of rows prevents this deadlock.
   */
  @Test
  void twoBatchesThatWaitForAFailingOneTakeEffectOnce() throws Exception {
    List<Received> batch = messages(ids(0, 9));
    Callable<Integer> waiter =
        () -> {
          handler.handle(batch);
          return batch.size();
        };
    List<Future<Integer>> waiters = new ArrayList<>();
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try (Connection watch = fixture.database.getConnection()) {
      BatchHandler failing =
          inbox.batchHandler((_, _) -> {
            waiters.add(threads.submit(waiter));
            waiters.add(threads.submit(waiter));
            if (kind != TestDatabases.H2) { // which shows no wait for an insert
              Patience.until("both wait", TestDatabases.holds(() -> kind.lockWaits(watch) >= 2));
            }
            throw new IllegalStateException("made by the test");
          });
      assertThrows(IllegalStateException.class, () -> failing.handle(batch));
      for (Future<Integer> call : waiters) {
        assertEquals(9, call.get());
      }
    } finally {
      threads.shutdown();
    }
    assertEquals(ids(0, 9), List.copyOf(applied));
    assertEquals(9, fixture.remembered());
  }
}
