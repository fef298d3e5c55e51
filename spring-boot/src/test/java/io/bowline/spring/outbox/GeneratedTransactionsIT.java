// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.spring.Shop;
import io.bowline.spring.SpringTransactions;
import io.bowline.spring.database.JpaServiceIT.Parcel;
import io.bowline.spring.inbox.InboxBacklog;
import io.bowline.testkit.engine.Seed;
import jakarta.persistence.PersistenceException;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The promise of the outbox over random transactions: a change and its message, or neither. Each
 * seed also runs with an INSERT in place of each append, and both must store the same.
 */
@ExtendWith(Seed.class)
final class GeneratedTransactionsIT {
  private static final int TRANSACTIONS = Boolean.getBoolean("bowline.long") ? 3_000 : 200;
  private static final int MAX_DEPTH = 2;
  private static final long IDS_PER_TRANSACTION = 1_000;

  /** A COMMIT ends a savepoint, whose release aborts the transaction without an exception. */
  private static final long FOUND = 1396;

  /** How an append reaches the database. */
  enum Way {
    HELD,
    /** The fallback, for a connection that was unwrapped. */
    UNNUMBERED_ROWS,
    IMMEDIATE
  }

  @ParameterizedTest(name = "{0}, {1}")
  @CsvSource({
    "PostgreSQL,HELD",
    "MariaDB,HELD",
    "H2,HELD",
    "PostgreSQL,UNNUMBERED_ROWS",
    "MariaDB,UNNUMBERED_ROWS",
    "PostgreSQL,IMMEDIATE",
    "MariaDB,IMMEDIATE"
  })
  void anAppendStoresWhatAnInsertStores(String database, Way way) {
    AppendingService.run(
        AppendingService.shopOn(database)
            .property("bowline.outbox.immediate-appends", String.valueOf(way == Way.IMMEDIATE)),
        service -> {
          service.jdbc.execute("create table own_outbox (place bigint, parcel bigint)");
          List<Generated> controls = runSeeds(service, database, way, true);
          var inserted =
              new Outcome(
                  service.stored(),
                  service.jdbc.query(
                      "select parcel from own_outbox order by place", (row, _) -> row.getLong(1)));
          service.jdbc.update("delete from parcel");
          List<Generated> all = runSeeds(service, database, way, false);
          ageRows(service);
          var appended = new Outcome(service.stored(), service.awaitSent());
          assertAll(all.stream().map(one -> () -> one.verify(appended)));
          List<Integer> comparable =
              IntStream.range(0, all.size())
                  .filter(at -> !all.get(at).mayDifferFromInsert())
                  .boxed()
                  .toList();
          assertAll(
              comparable.stream()
                  .map(at ->
                      () ->
                          assertThat(all.get(at).describe(appended))
                              .as(all.get(at).steps.toString())
                              .isEqualTo(controls.get(at).describe(inserted))));
          assertThat(comparable).hasSizeGreaterThan(TRANSACTIONS / 2);
          assertThat(appended.stored).hasSizeGreaterThan(TRANSACTIONS / 2);
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"PostgreSQL", "MariaDB"})
  void aHandlerAheadOfItsInboxRowStoresTheSame(String database) {
    assertThat(runSeedsInHandlers(database, true))
        .containsExactlyElementsOf(runSeedsInHandlers(database, false));
  }

  private static List<String> runSeedsInHandlers(String database, boolean isAhead) {
    List<String> outcomes = new ArrayList<>();
    // Under snapshot isolation Spring asks for the level, and the backlog counts round trips.
    String options =
        database.equals("MariaDB")
            ? "&useLocalSessionState=true&transactionIsolation=REPEATABLE-READ"
            : "";
    AppendingService.run(
        AppendingService.shopOn(database)
            .property("spring.datasource.url", InboxBacklog.emptySchema(database) + options),
        service -> {
          DataSource source = service.context.getBean(DataSource.class);
          JdbcInboxBuilder inbox =
              JdbcInbox.in(source, "billing")
                  .timeout(InboxBacklog.TIMEOUT)
                  .transactions(SpringTransactions.ofInbox(service.jpaBean, source));
          try (JdbcInbox opened = inbox.purgeByHand().open();
              InboxBacklog backlog =
                  new InboxBacklog(
                      database,
                      opened,
                      (_, _) -> service.jdbc.update("delete from parcel where id = ?", -1))) {
            outcomes.addAll(runSeedsInHandlers(service, database, backlog, isAhead));
          }
        });
    return outcomes;
  }

  private static List<String> runSeedsInHandlers(
      AppendingService service, String database, InboxBacklog backlog, boolean isAhead) {
    List<Generated> all = new ArrayList<>();
    for (long seed : Seed.series(TRANSACTIONS / 4, FOUND)) {
      Generated one = new Generated(service, database, false, seed, all.size());
      all.add(one);
      if (isAhead) {
        backlog.runAhead((_, _) -> one.runInHandler());
      } else {
        var _ = catchThrowable(() -> backlog.runBehindRow((_, _) -> one.runInHandler()));
      }
    }
    ageRows(service);
    Outcome outcome = new Outcome(service.stored(), service.awaitSent());
    assertThat(outcome.stored).hasSizeGreaterThan(TRANSACTIONS / 8);
    return all.stream().map(one -> one.steps + " " + one.describe(outcome)).toList();
  }

  /** The ids of the parcels in the table, and in the messages. */
  private record Outcome(List<Long> stored, List<Long> sent) {}

  private static List<Generated> runSeeds(
      AppendingService service, String database, Way way, boolean byHand) {
    List<Generated> all = new ArrayList<>();
    for (long seed : Seed.series(TRANSACTIONS, FOUND)) {
      Generated one = new Generated(service, database, byHand, seed, all.size());
      one.run(way);
      all.add(one);
    }
    return all;
  }

  /** Saves the wait until the relay adopts the rows that a failed transaction has left. */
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

    private final boolean byHand;
    private final boolean errorsAbort;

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

    private final Map<Long, String> keysById = new HashMap<>();
    private int inserts;
    private boolean hasJdbcInsideJpa;

    /**
     * Whether a commit may fail that would, after an INSERT, silently store less than it should.
     */
    private boolean mayBeRefused;

    private boolean mayFail;
    private boolean mayStorePart;
    private boolean mayUndoPart;
    private @Nullable RuntimeException thrown;

    Generated(AppendingService service, String database, boolean byHand, long seed, int index) {
      this.service = service;

      mixesApis = seed % 2 != 0;
      this.byHand = byHand;
      errorsAbort = database.equals("PostgreSQL");
      random = new SplittableRandom(seed);
      firstId = index * IDS_PER_TRANSACTION;
      nextId = firstId;
      steps.add("seed " + seed);
    }

    private boolean draw(String step, int oneIn) {
      return random.nextInt(oneIn) == 0 && steps.add(step);
    }

    void run(Way way) {
      boolean jpa = !draw("JDBC", 3);
      hasSession = jpa;
      try {
        AppendingService.commit(
            jpa ? service.jpaBean : service.jdbcBean,
            () -> {
              if (way == Way.UNNUMBERED_ROWS) {
                service.jdbc.execute((Connection own) ->
                    DataSourceUtils.getTargetConnection(own).unwrap(Connection.class));
              }
              runSteps(jpa, 0);
              addLastCallback(jpa);
            });
      } catch (RuntimeException failure) {
        thrown = failure;
      }
    }

    void runInHandler() {
      hasSession = true;
      runSteps(true, 0);
      addLastCallback(true);
    }

    private void runSteps(boolean jpa, int depth) {
      for (int left = 1 + random.nextInt(4); left > 0; left--) {
        if (depth < MAX_DEPTH && draw("transaction (", depth == 0 ? 3 : 6)) {
          runInnerTransaction(jpa, depth + 1);
        } else if (depth < MAX_DEPTH && draw("savepoint (", 8)) {
          runAfterSavepoint(jpa, depth + 1);
        } else if (!hasChangeWithoutMessage && draw("COMMIT", 12)) {
          flushIf(hasSession);
          mayFail = true;
          mayStorePart = true;
          mayUndoPart |= depth > 0; // Spring ignores the failed release of a savepoint
          mayBeRefused |= errorsAbort && depth > 0;
          service.jdbc.execute("commit");
        } else if (draw("caught SQL error", 40)) {
          mayFail = true;
          mayUndoPart = true;
          mayBeRefused |= errorsAbort && depth > 0;
          assertThrows(DataAccessException.class, () -> service.jdbc.execute("select no_column"));
        } else if (draw("caught refusal", 25)) {
          changeAndCatchRefusal();
        } else if (draw("list", 5)) {
          changeAndAppendList();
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

    /** The manual asks for this before a commit by other code. */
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

    /** Each message may lack a key, also that of a list of one. */
    private void changeAndAppendList() {
      List<Long> ids = new ArrayList<>();
      for (int left = 1 + random.nextInt(3); left > 0; left--) {
        long id = nextId++;
        steps.add("parcel " + id);
        if (!draw("without a key", 3)) {
          keysById.put(id, scope + "-" + random.nextInt(2));
        }
        service.insert(id);
        ids.add(id);
      }
      if (byHand) {
        ids.forEach(this::insertByHand);
      } else {
        service.outbox.append(
            ids.stream().map(id -> AppendingService.message(keysById.get(id), id)).toList());
      }
    }

    private void changeAndCatchRefusal() {
      mayFail = true;
      hasChangeWithoutMessage = true;
      service.insert(nextId++);
      assertThrows(
          IllegalArgumentException.class, () -> service.outbox.append(Shop.TOPIC, "\uD83D", ""));
    }

    private void insertByHand(long id) {
      service.jdbc.update("insert into own_outbox values (?, ?)", inserts++, id);
    }

    private Runnable drawSend(String key, long id) {
      Runnable append = () -> service.append(key, id);
      if (mixesApis && draw("direct", 2)) {
        append = () -> service.appendDirectly(key, id);
      } else if (draw("published", 2)) {
        append = () -> service.publish(key, id);
      }
      keysById.put(id, key);
      return byHand ? () -> insertByHand(id) : append;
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
        hasJdbcInsideJpa = true;
        mayFail = true;
        mayStorePart = true;
      }
      try {
        inner.executeWithoutResult(_ -> runSteps(jpa, depth));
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
                changeAndCatchRefusal();
              }
            }
          });
    }

    /** As one with an attribute whose class lacks equals. */
    private void persistAlwaysDirty(long id) {
      Parcel parcel = service.persist(id);
      Runnable send = drawSend(scope, id);
      parcel.whenWritten =
          () -> {
            parcel.street += "x";
            send.run();
          };
    }

    /** The guard for a second manager matters only if something fails. */
    boolean mayDifferFromInsert() {
      return mayBeRefused
          || (hasJdbcInsideJpa
              && (mayUndoPart
                  || steps.contains("caught refusal")
                  || String.valueOf(thrown).contains("second connection")));
    }

    /** The stored parcels, and the messages of each key in their order. The others have none. */
    String describe(Outcome outcome) {
      return own(outcome.stored)
          + " "
          + own(outcome.sent).stream()
              .sorted(Comparator.comparingLong(id -> keysById.containsKey(id) ? -1 : id))
              .collect(
                  Collectors.groupingBy(
                      id -> String.valueOf(keysById.get(id)), TreeMap::new, Collectors.toList()));
    }

    void verify(Outcome outcome) {
      List<Long> stored = own(outcome.stored);
      String description = steps + ", threw " + thrown;
      assertThat(own(outcome.sent)).as(description).containsExactlyInAnyOrderElementsOf(stored);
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
