// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.spring.JpaServiceIT.Parcel;
import io.bowline.testkit.Seed;
import jakarta.persistence.PersistenceException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The promise of the outbox over random transactions: a change and its message, or neither. */
@ExtendWith(Seed.class)
final class GeneratedTransactionsIT {
  private static final int TRANSACTIONS = Boolean.getBoolean("bowline.long") ? 3_000 : 200;
  private static final int MAX_DEPTH = 2;
  private static final long IDS_PER_TRANSACTION = 1_000;

  /** A COMMIT ends a savepoint, whose release aborts the transaction without an exception. */
  private static final long FOUND = 1396;

  @ParameterizedTest(name = "{0}, immediate: {1}")
  @CsvSource({
    "PostgreSQL,''",
    "MariaDB,''",
    "H2,''",
    "PostgreSQL,true",
    "MariaDB,true",
    "PostgreSQL,false",
    "MariaDB,false"
  })
  void storedChangesAndSentMessagesMatch(String database, String immediateAppends) {
    boolean immediate = Boolean.parseBoolean(immediateAppends);
    Shop shop = AppendingService.shopOn(database);
    AppendingService.run(
        immediateAppends.isEmpty()
            ? shop
            : shop.property("bowline.outbox.immediate-appends", immediateAppends),
        service -> {
          List<Generated> all = new ArrayList<>();
          for (long seed : Seed.series(TRANSACTIONS, FOUND)) {
            Generated one = new Generated(service, database, immediate, seed, all.size());
            one.run();
            all.add(one);
          }
          ageRows(service);
          List<Long> sent = service.awaitSent();
          List<Long> stored = service.stored();
          assertAll(all.stream().map(one -> () -> one.verify(stored, sent)));
          assertThat(stored).hasSizeGreaterThan(TRANSACTIONS / 2);
        });
  }

  /** Saves the wait until the relay takes the marks that a failed transaction has left. */
  private static void ageRows(AppendingService service) {
    for (Long id :
        service.jdbc.queryForList(
            "select id from bowline_outbox where key_number = 0 order by id", Long.class)) {
      service.jdbc.update("update bowline_outbox set appended_at = 1 where id = ?", id);
    }
  }

  /** One transaction, whose steps are drawn while it runs. */
  private static final class Generated {
    private final AppendingService service;

    private final boolean refusesCommits;

    /** Whether it also appends through the JdbcOutbox, and uses entities under a JDBC manager. */
    private final boolean mixesApis;

    private final SplittableRandom random;
    private final long firstId;
    private final List<String> steps = new ArrayList<>();

    /** Begins each key. An inner transaction has its own, since it would wait for the outer one. */
    private String scope = "key";

    private long nextId;
    private boolean hasSession;

    /**
     * Whether a change may have outlived its append. Bowline could not keep a COMMIT from storing
     * it.
     */
    private boolean hasChangeWithoutMessage;

    private boolean mayFail;
    private boolean mayStorePart;
    private boolean mayUndoPart;
    private @Nullable RuntimeException thrown;

    Generated(AppendingService service, String database, boolean immediate, long seed, int index) {
      this.service = service;

      mixesApis = seed % 2 != 0;
      refusesCommits = database.equals("PostgreSQL") && !immediate && !mixesApis;
      random = new SplittableRandom(seed);
      firstId = index * IDS_PER_TRANSACTION;
      nextId = firstId;
      steps.add("seed " + seed);
    }

    private boolean draw(String step, int oneIn) {
      return random.nextInt(oneIn) == 0 && steps.add(step);
    }

    void run() {
      boolean jpa = !draw("JDBC", 3);
      hasSession = jpa;
      try {
        AppendingService.commit(
            jpa ? service.jpaBean : service.jdbcBean,
            () -> {
              runSteps(jpa, 0);
              addLastCallback(jpa);
            });
      } catch (RuntimeException failure) {
        thrown = failure;
      }
    }

    private void runSteps(boolean jpa, int depth) {
      for (int left = 1 + random.nextInt(4); left > 0; left--) {
        if (depth < MAX_DEPTH && draw("transaction (", depth == 0 ? 3 : 6)) {
          runInnerTransaction(jpa, depth + 1);
        } else if (depth < MAX_DEPTH && draw("savepoint (", 8)) {
          runAfterSavepoint(jpa, depth + 1);
        } else if (!hasChangeWithoutMessage && draw("COMMIT", 12)) {
          flushIf(hasSession && !refusesCommits);
          mayFail = true;
          mayStorePart = true;
          mayUndoPart |= depth > 0; // Spring ignores the failed release of a savepoint
          service.jdbc.execute("commit");
        } else if (draw("caught SQL error", 40)) {
          mayFail = true;
          mayUndoPart = true;
          assertThrows(DataAccessException.class, () -> service.jdbc.execute("select no_column"));
        } else {
          changeAndAppend(jpa);
        }
      }
      if (draw("throw", depth == 0 ? 6 : 3)) {
        mayFail = true;
        mayUndoPart = true;
        throw new UnsupportedOperationException("The application fails");
      }
    }

    /** The manual asks for this before a commit that Bowline cannot or must not refuse. */
    private void flushIf(boolean needed) {
      if (needed) {
        service.entities.flush();
      }
    }

    private void changeAndAppend(boolean jpa) {
      long id = nextId++;
      steps.add("parcel " + id);
      String key = scope + "-" + random.nextInt(2);
      Runnable send = drawSend(key, id);
      if (!jpa && hasSession && mixesApis && draw("entity", 2)) {
        service.persist(id);
        flushIf(draw("flushed", 2));
        send.run();
      } else if (!jpa || draw("by SQL", 4)) {
        service.insert(id);
        send.run();
      } else if (draw("in its callback", 3)) {
        service.persist(id).whenWritten = send;
      } else {
        service.persist(id);
        flushIf(draw("flushed", 4));
        send.run();
      }
    }

    private Runnable drawSend(String key, long id) {
      if (mixesApis && draw("direct", 2)) {
        return () -> service.appendDirectly(key, id);
      }
      return draw("published", 2) ? () -> service.publish(key, id) : () -> service.append(key, id);
    }

    private void runInnerTransaction(boolean inJpa, int depth) {
      boolean jpa = inJpa && draw("JPA", 3);
      PlatformTransactionManager ofJdbc =
          !jpa && draw("of a library", 2) ? service.ofLibrary : service.jdbcBean;
      TransactionTemplate inner = new TransactionTemplate(jpa ? service.jpaBean : ofJdbc);
      String outerScope = scope;
      if (draw("REQUIRES_NEW", 2)) {
        inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        mayStorePart = true;
        scope += "-inner" + steps.size();
      } else if (!jpa && draw("NESTED", 2)) {
        inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
      }
      if (inJpa && !jpa) {

        mayFail = true;
        mayStorePart = true;
      }
      try {
        inner.executeWithoutResult(status -> runSteps(jpa, depth));
      } catch (RuntimeException failure) {
        mayUndoPart = true;
        hasChangeWithoutMessage |= (hasSession && !jpa) || failure instanceof DataAccessException;
        // JPA forbids the use of a session after it has thrown.
        if (!mayFail || (!jpa && failure instanceof PersistenceException) || !draw("caught", 2)) {
          throw failure;
        }
      } finally {
        scope = outerScope;
        steps.add(")");
      }
    }

    /** JPA does not know of the savepoint, so its changes are flushed on both sides. */
    private void runAfterSavepoint(boolean jpa, int depth) {
      flushIf(hasSession);
      service.jdbc.execute("savepoint part" + depth);
      runSteps(jpa, depth);
      if (draw("rolled back", 2)) {
        flushIf(hasSession);
        mayUndoPart = true;
        service.jdbc.execute("rollback to savepoint part" + depth);
      }
      steps.add(")");
    }

    private void addLastCallback(boolean jpa) {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
              if (draw("before the commit", 5)) {
                changeAndAppend(jpa);
              } else if (jpa && draw("entity that every flush writes", 5)) {
                persistAlwaysDirty(nextId++);
              } else if (draw("caught refusal", 15)) {
                mayFail = true;
                service.insert(nextId++);
                assertThrows(
                    IllegalArgumentException.class,
                    () -> service.outbox.append(Shop.TOPIC, "\uD83D", ""));
              }
            }
          });
    }

    /** As one with an attribute whose class lacks equals. */
    private void persistAlwaysDirty(long id) {
      Parcel parcel = service.persist(id);
      parcel.whenWritten =
          () -> {
            parcel.street += "x";
            service.append(scope, id);
          };
    }

    void verify(List<Long> allStored, List<Long> allSent) {
      List<Long> stored = own(allStored);
      String description = steps + ", threw " + thrown;
      assertThat(own(allSent)).as(description).containsExactlyInAnyOrderElementsOf(stored);
      if (!mayFail) {
        assertThat(thrown).as(description).isNull();
      }
      if (thrown != null && !mayStorePart) {
        assertThat(stored).as(description).isEmpty();
      }
      if (thrown == null && !mayUndoPart) {
        assertThat(stored).as(description).hasSize((int) (nextId - firstId));
      }
    }

    private List<Long> own(List<Long> ids) {
      return ids.stream().filter(id -> firstId <= id && id < nextId).toList();
    }
  }
}
