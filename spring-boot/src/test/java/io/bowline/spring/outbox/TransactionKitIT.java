// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static io.bowline.spring.outbox.AppendingService.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.agroal.api.AgroalDataSource;
import io.bowline.Bowline;
import io.bowline.engine.CauseChain;
import io.bowline.lock.HeldLock;
import io.bowline.lock.KeyLock;
import io.bowline.lock.LeasedLocks;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.spring.Shop;
import io.bowline.spring.database.Narayana;
import io.bowline.spring.outbox.TransactionAdapter.Work;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryLockLeases;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Runs each story through each {@link TransactionAdapter}. */
@ParameterizedClass
@ValueSource(strings = {"PostgreSQL", "MariaDB"})
final class TransactionKitIT {
  private static final Message UNSTORABLE = Message.to(Shop.TOPIC).key("half \ud83d");

  private final boolean isPostgresql;
  private final Shop shop;

  TransactionKitIT(String database) {
    isPostgresql = database.equals("PostgreSQL");
    shop = AppendingService.shopOn(database).property("bowline.outbox.scheduling", "true");
  }

  private interface Story {
    void play(Stage stage) throws Exception;
  }

  /** What one adapter has for a story. Its orders have numbers from 1 on. */
  private static final class Stage {
    private final AppendingService service;
    private final TransactionAdapter adapter;
    private final DataSource jakartaPool;
    private final ReliableProducer producer;
    private final long base;

    Stage(AppendingService service, TransactionAdapter adapter, DataSource jakartaPool) {
      this.service = service;
      this.adapter = adapter;
      this.jakartaPool = jakartaPool;
      this.producer = service.context.getBean(Bowline.class).producer("plain").open();
      this.base = 100L * List.of(TransactionAdapter.values()).indexOf(adapter);
    }

    void commit(Work work) throws Exception {
      adapter.commit(service, jakartaPool, work);
    }

    List<Throwable> causesOfFailure(Work work) {
      return CauseChain.of(assertThrows(Exception.class, () -> commit(work), adapter.name()));
    }

    Message order(int number) {
      return message("anna", base + number);
    }

    void store(Connection connection, int number) throws SQLException {
      execute(connection, "insert into parcel (id, street) values (" + (base + number) + ", '')");
    }

    void send(int number) {
      assertTrue(producer.send(order(number)).join().awaitsCommit(), adapter.name());
    }

    void appendAfterTheEnd(int number) {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
              service.outbox.append(order(number));
            }
          });
    }

    void assertStored(Integer... numbers) {
      assertEquals(List.of(numbers), own(service.stored()), adapter + " has stored");
    }

    void assertSent(Integer... numbers) {
      producer.flush(Patience.limit());
      assertEquals(List.of(numbers), own(service.awaitSent()), adapter + " has sent");
    }

    private List<Integer> own(List<Long> ids) {
      return ids.stream().filter(id -> id > base).map(id -> (int) (id - base)).toList();
    }
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private void play(Story story) {
    play(_ -> true, story);
  }

  private void play(Predicate<TransactionAdapter> applies, Story story) {
    AppendingService.run(
        shop,
        service ->
            assertAll(
                Stream.of(TransactionAdapter.values())
                    .filter(applies)
                    .map(adapter -> () -> play(service, adapter, story))));
  }

  private void play(AppendingService service, TransactionAdapter adapter, Story story)
      throws Exception {
    String url = service.context.getEnvironment().getRequiredProperty("spring.datasource.url");
    String driver = isPostgresql ? "org.postgresql.Driver" : "org.mariadb.jdbc.Driver";
    try (AgroalDataSource jakartaPool = Narayana.pool(url, driver)) {
      Stage stage = new Stage(service, adapter, jakartaPool);
      try (var _ = stage.producer) {
        story.play(stage);
      }
    }
  }

  @Test
  void aCaughtRefusalFailsTheCommitWithTheFirstCause() {
    play(stage -> {
      List<Work> writes =
          List.of(
              (outbox, connection) -> outbox.append(connection, UNSTORABLE),
              (outbox, connection) -> outbox.schedule(connection, UNSTORABLE, Instant.EPOCH),
              (_, _) -> stage.producer.sendAll(Collections.nCopies(1_001, stage.order(2))).join());
      for (Work write : writes) {
        AtomicReference<Exception> first = new AtomicReference<>();
        List<Throwable> causes =
            stage.causesOfFailure((outbox, connection) -> {
              stage.store(connection, 1);
              stage.send(1);
              first.set(assertThrows(RuntimeException.class, () -> write.run(outbox, connection)));
              assertThrows(RuntimeException.class, () -> outbox.append(connection, UNSTORABLE));
            });
        assertThat(causes).as(stage.adapter.name()).contains(first.get());
      }
      stage.assertStored();
      stage.assertSent();
    });
  }

  @Test
  void aRollbackToASavepointUndoesTheRefusalsAndSendsAfterIt() {
    play(
        TransactionAdapter::seesSavepoints,
        stage -> {
          stage.commit((outbox, connection) -> {
            stage.store(connection, 1);
            stage.send(1);
            Savepoint before = connection.setSavepoint();
            stage.store(connection, 2);
            stage.send(2);
            assertThrows(RuntimeException.class, () -> outbox.append(connection, UNSTORABLE));
            connection.rollback(before);
            stage.send(3);
          });
          stage.causesOfFailure((outbox, connection) -> {
            stage.store(connection, 4);
            assertThrows(RuntimeException.class, () -> outbox.append(connection, UNSTORABLE));
            connection.rollback(connection.setSavepoint());
          });
          stage.assertStored(1);
          stage.assertSent(1, 3);
        });
  }

  @Test
  void savepointsInSqlCountToo() {
    play(
        TransactionAdapter::seesSavepoints,
        stage -> {
          stage.commit((_, connection) -> {
            stage.send(1);
            execute(connection, "/* to ship */ SAVEPOINT Before_2");
            stage.send(2);
            execute(connection, "rollback work to savepoint before_2 /* app=shop */");
            stage.store(connection, 1);
          });
          stage.causesOfFailure((_, connection) -> {
            stage.store(connection, 3);
            stage.send(3);
            try (Statement unseen = connection.createStatement()) {
              unseen.addBatch("savepoint unseen");
              unseen.executeBatch();
            }
            execute(connection, "rollback to unseen");
          });
          stage.assertStored(1);
          stage.assertSent(1);
        });
  }

  @Test
  void aMissingTopicKeepsTheOtherMessagesFromLeaving() {
    play(
        TransactionAdapter.OUTBOX::equals,
        stage -> {
          List<Throwable> causes =
              stage.causesOfFailure((_, _) -> {
                stage.send(1);
                stage.producer.send(Message.to("missing")).join();
              });
          assertThat(causes.getFirst()).hasMessageContaining("missing");
          stage.assertSent();
        });
  }

  @Test
  void aDirectSendLeavesOnlyWithItsCommit() {
    play(stage -> {
      stage.causesOfFailure((_, connection) -> {
        stage.store(connection, 1);
        stage.send(1);
        throw new IllegalStateException("planned");
      });
      stage.commit((_, connection) -> {
        stage.send(2);
        stage.store(connection, 2);
        var batch = stage.producer.sendAll(List.of(stage.order(3), stage.order(4))).join();
        assertTrue(batch.allConfirmed());
        assertThat(shop.broker.stored(Shop.TOPIC))
            .noneMatch(one -> Arrays.equals(one.body(), stage.order(2).body()));
      });
      stage.assertStored(2);
      stage.assertSent(2, 3, 4);
    });
  }

  @Test
  void aSendThatTheBrokerRefusesFailsTheCommit() {
    shop.broker.limitMessages(50_000);
    play(stage -> {
      List<Throwable> causes =
          stage.causesOfFailure((outbox, connection) -> {
            stage.store(connection, 1);
            outbox.append(connection, stage.order(1));
            stage.producer.send(stage.order(2).body(new byte[60_000])).join();
          });
      assertThat(causes).as(stage.adapter.name()).hasAtLeastOneElementOfType(SendException.class);
      stage.assertStored();
      stage.assertSent();
    });
  }

  @Test
  void anAppendInACallbackAfterTheEndIsCommittedOnItsOwn() {
    play(
        TransactionAdapter::isTrackedInSpring,
        stage -> {
          stage.causesOfFailure((outbox, connection) -> {
            stage.store(connection, 1);
            outbox.append(connection, stage.order(1));
            stage.appendAfterTheEnd(2);
            throw new IllegalStateException("planned");
          });
          stage.commit((outbox, connection) -> {
            stage.store(connection, 3);
            outbox.append(connection, stage.order(3));
            stage.appendAfterTheEnd(4);
          });
          stage.assertStored(3);
          stage.assertSent(2, 3, 4);
        });
  }

  @Test
  void aLockThatIsClosedInATransactionOfBowlineIsReleasedAtItsEnd() {
    play(
        TransactionAdapter::isRunByBowline,
        stage -> {
          InMemoryLockLeases leases = new InMemoryLockLeases();
          try (KeyLock locks = LeasedLocks.in(leases);
              KeyLock others = LeasedLocks.in(leases)) {
            Work locking =
                (_, _) -> {
                  assertTrue(tryTakeAndClose(locks));
                  assertFalse(tryTakeAndClose(others), stage.adapter.name());
                };
            stage.commit(locking);
            assertTrue(tryTakeAndClose(others), stage.adapter.name());
            stage.causesOfFailure((outbox, connection) -> {
              locking.run(outbox, connection);
              throw new IllegalStateException("planned");
            });
            assertTrue(tryTakeAndClose(others), stage.adapter.name());
          }
        });
  }

  private static boolean tryTakeAndClose(KeyLock locks) throws InterruptedException {
    Optional<HeldLock> lock = locks.take("anna", Duration.ZERO);
    lock.ifPresent(HeldLock::close);
    return lock.isPresent();
  }

  /** On MariaDB, nothing sees the failures of a manager that is no bean. */
  @Test
  void noMessageLeavesAfterACaughtFailureHasUndoneTheChange() {
    play(
        one -> isPostgresql || one != TransactionAdapter.SPRING_MANAGER_THAT_IS_NO_BEAN,
        stage -> {
          AtomicInteger calls = new AtomicInteger();
          stage.causesOfFailure((_, connection) -> {
            if (calls.incrementAndGet() > 1) {
              throw new IllegalStateException("It is not repeated here");
            }
            stage.store(connection, 1);
            catchFailureThatUndoesTransaction(stage.service, connection);
            stage.send(1);
          });
          stage.assertStored();
          stage.assertSent();
        });
  }

  private void catchFailureThatUndoesTransaction(AppendingService service, Connection connection)
      throws SQLException {
    if (isPostgresql) {
      assertThrows(SQLException.class, () -> execute(connection, "select 1 / 0"));
      return;
    }
    try (Connection rival = service.context.getBean(DataSource.class).getConnection()) {
      execute(
          rival, "insert ignore into stock (id, version, reserved) values (1, 0, 0), (2, 0, 0)");
      rival.setAutoCommit(false);
      // InnoDB rolls back the smaller transaction.
      execute(rival, "insert into parcel (id, street) select seq, '' from seq_5000_to_5050");
      execute(rival, reserve(2));
      execute(connection, reserve(1));
      var crossing =
          CompletableFuture.runAsync(
              () -> assertDoesNotThrow(() -> execute(rival, reserve(1))),
              task -> new Thread(task).start());
      assertThrows(SQLException.class, () -> execute(connection, reserve(2)));
      crossing.join();
      rival.rollback();
    }
  }

  private static String reserve(int article) {
    return "update stock set reserved = reserved + 1 where id = " + article;
  }
}
