// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.OptimisticLockingFailureException;

/** An inbox repeats a lost race, unless its exception is fatal. */
final class InboxConflictsTest {
  private static final Duration SHORT = Duration.ofMillis(1);

  private final InboxHandler stale =
      (_, _) -> {
        throw new OptimisticLockingFailureException("a stale version");
      };
  private final InboxHandler deadlock =
      (_, connection) -> {
        try (Statement statement = connection.createStatement()) {
          statement.execute("call signal('40001', 'a deadlock')");
        } catch (SQLException aborted) {
          throw new CannotAcquireLockException("a deadlock", aborted);
        }
      };

  /** Returns the calls for a message whose handler fails so often, until its key continues. */
  private static int countCalls(
      InboxHandler conflict, int failures, UnaryOperator<ConsumerBuilder> settings) {
    DataSource database = TestDatabases.h2();
    JdbcSchema.of(database).create();
    AtomicInteger calls = new AtomicInteger();
    AtomicBoolean continued = new AtomicBoolean();
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").purgeByHand().open();
        Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      TopicSpec topic = TopicSpec.of("orders").lanes(1).groups("billing").deadLetters("dead");
      bowline.admin().ensure(topic);
      var producer = bowline.producer("shop").open();
      producer.send(Message.to("orders").key("k").text("contested")).join();
      producer.send(Message.to("orders").key("k").text("next")).join();
      settings
          .apply(bowline.consumer(topic, "billing").retry(Retry.attempts(5).backoff(SHORT, SHORT)))
          .start(
              inbox.handler((message, connection) -> {
                if (message.text().equals("next")) {
                  continued.set(true);
                } else if (calls.incrementAndGet() <= failures) {
                  conflict.handle(message, connection);
                }
              }));
      Patience.until("the key continues", continued::get);
    }
    return calls.get();
  }

  @Test
  void aLostRaceUsesNoAttempt() {
    assertEquals(3, countCalls(stale, 2, consumer -> consumer.retry(Retry.attempts(1))));
  }

  @Test
  void aVersionConflictOutlastsTheAttemptsThoughNoOtherMessageWinsARace() {
    assertEquals(61, countCalls(stale, 60, consumer -> consumer));
  }

  @Test
  void aConflictThatIsRetryableIsRepeatedBesideAWideFatalClass() {
    assertEquals(
        3,
        countCalls(
            stale,
            2,
            consumer ->
                consumer.fatal(Throwable.class).retryable(ConcurrencyFailureException.class)));
  }

  @Test
  void aConflictThatTheDatabaseReportsOutlastsTheAttempts() {
    assertEquals(61, countCalls(deadlock, 60, consumer -> consumer));
  }

  @Test
  void aFatalConflictIsNotRepeated() {
    assertEquals(
        1,
        countCalls(stale, 2, consumer -> consumer.fatal(OptimisticLockingFailureException.class)));
    assertEquals(1, countCalls(stale, 2, consumer -> consumer.fatal(RuntimeException.class)));
    assertEquals(
        1, countCalls(deadlock, 2, consumer -> consumer.fatal(CannotAcquireLockException.class)));
  }

  @Test
  void aWideFatalClassDoesNotTurnADeadlockIntoADeadLetter() {
    assertEquals(3, countCalls(deadlock, 2, consumer -> consumer.fatal(RuntimeException.class)));
  }
}
