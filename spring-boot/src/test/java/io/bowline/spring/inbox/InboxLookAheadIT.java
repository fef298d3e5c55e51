// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.SpringTransactions;
import io.bowline.spring.engine.transaction.connection.ConnectionWatcher;
import io.bowline.spring.inbox.InboxBacklog.Call;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;

/**
 * In a backlog the inbox row shares the round trip of the first statement, and nothing else
 * changes.
 */
@ParameterizedClass(name = "{0}, Spring: {1}, {2}")
@MethodSource("setUps")
final class InboxLookAheadIT {
  private static final String INSERT_EFFECT = "insert into effect values (?)";

  @AutoClose private final HikariDataSource pool = new HikariDataSource();
  @AutoClose private final JdbcInbox inbox;
  @AutoClose private final JdbcInbox otherMember;
  @AutoClose private final ExecutorService otherThread = Executors.newSingleThreadExecutor();
  @AutoClose private final InboxBacklog backlog;
  private final JdbcTemplate jdbc = new JdbcTemplate(pool);
  private final int usualRoundTrips;
  private volatile InboxHandler filler = InboxLookAheadIT::apply;

  private interface Use {
    Object describe(PreparedStatement statement) throws SQLException;
  }

  InboxLookAheadIT(String database, boolean spring, String setting) {
    usualRoundTrips = database.equals("MariaDB") ? 4 : 3;
    pool.setJdbcUrl(InboxBacklog.emptySchema(database) + "&" + setting);
    pool.setMaximumPoolSize(4);
    JdbcSchema.of(pool).create();
    jdbc.execute("create table effect (name varchar(40))");
    jdbc.execute("create table item (id int primary key, name varchar(3) check (name <> 'bad'))");
    JdbcInboxBuilder builder = JdbcInbox.in(pool, InboxBacklog.GROUP).timeout(InboxBacklog.TIMEOUT);
    if (spring) {
      JdbcTransactionManager manager = new JdbcTransactionManager(pool);
      manager.addListener(new ConnectionWatcher(manager, _ -> true)); // as the starter does
      builder.transactions(SpringTransactions.ofInbox(manager, pool));
    }
    inbox = builder.purgeByHand().open();
    otherMember = JdbcInbox.in(pool, InboxBacklog.GROUP).purgeByHand().open();
    backlog =
        new InboxBacklog(
            database, inbox, (message, connection) -> filler.handle(message, connection));
  }

  static Stream<Arguments> setUps() {
    return Stream.of(
            arguments("PostgreSQL", false, "prepareThreshold=1"),
            arguments("MariaDB", true, "useServerPrepStmts=false"),
            arguments("PostgreSQL", true, "preferQueryMode=simple"),
            arguments("MariaDB", false, "useAffectedRows=true"))
        .limit(Boolean.getBoolean("bowline.long") ? 4 : 2);
  }

  private static void apply(Received message, Connection connection) throws SQLException {
    try (PreparedStatement insert = connection.prepareStatement(INSERT_EFFECT)) {
      insert.setString(1, message.id());
      assertEquals(1, insert.executeUpdate());
    }
  }

  private <T> T onOtherThread(Callable<T> work) throws Exception {
    return otherThread.submit(work).get();
  }

  private void assertEffectsOnce() {
    assertThat(jdbc.queryForList("select name from effect", String.class))
        .containsExactlyInAnyOrderElementsOf(
            jdbc.queryForList("select message_id from bowline_inbox", String.class));
  }

  private List<Call> handleBurstAfterWarmUp(int size, UnaryOperator<Message> change) {
    backlog.runAhead(InboxLookAheadIT::apply);
    return backlog.handleBurst(size, change);
  }

  @Test
  void onlyAFirstDeliveryOfABacklogSavesTheRoundTrip() {
    Patience.until(
        "a burst takes a round trip less for each message",
        () ->
            backlog.handleBurst(200, InboxBacklog::withKey).stream()
                    .skip(1)
                    .mapToInt(Call::roundTrips)
                    .average()
                    .orElseThrow()
                <= usualRoundTrips - 0.9);
    List<UnaryOperator<Message>> possibleCopies =
        List.of(
            withoutKey -> withoutKey,
            replay -> InboxBacklog.withKey(replay).header(DeadLetterHeaders.REPLAY_RUN, "run"));
    for (UnaryOperator<Message> change : possibleCopies) {
      assertThat(handleBurstAfterWarmUp(40, change)).hasSize(40).noneMatch(Call::isAhead);
    }
    List<Call> few = handleBurstAfterWarmUp(4, InboxBacklog::withKey);
    assertThat(few.subList(1, 4)).extracting(Call::roundTrips).containsOnly(usualRoundTrips);

    backlog.runAhead(InboxLookAheadIT::apply);
    filler =
        (message, connection) -> {
          var _ = new CountDownLatch(1).await(3, TimeUnit.MILLISECONDS); // as for a mail
          apply(message, connection);
        };
    assertThat(backlog.handleBurst(40, InboxBacklog::withKey).subList(16, 40))
        .as("a handler that does something else first")
        .noneMatch(Call::isAhead);
    assertEffectsOnce();
  }

  @Test
  void aCopyOrANewAssignmentCostsNoCall() {
    AtomicInteger number = new AtomicInteger();
    List<Call> ofCopies =
        handleBurstAfterWarmUp(
            60,
            message -> InboxBacklog.withKey(message.id("twice-" + number.getAndIncrement() % 30)));
    assertThat(ofCopies)
        .extracting(call -> call.message().id())
        .hasSize(30)
        .doesNotHaveDuplicates();

    backlog.runAhead(InboxLookAheadIT::apply);
    long before = System.nanoTime();
    backlog.broker.expireMembers(InboxBacklog.TOPIC, InboxBacklog.GROUP);
    assertThat(backlog.runAheadAndListCalls(InboxLookAheadIT::apply))
        .filteredOn(Call::isAhead)
        .allMatch(call -> call.startNanos() - before >= InboxBacklog.TIMEOUT.toNanos());
    assertEffectsOnce();
  }

  @Test
  void aMessageThatAnotherMemberTakesAfterTheLookUpTakesEffectOnce() {
    List<InboxHandler> handlers =
        List.of(
            InboxLookAheadIT::apply,
            (message, connection) -> {
              try {
                apply(message, connection);
              } catch (SQLException _) {
                connection.createStatement().execute("insert into effect values ('went on')");
              }
            },
            (_, connection) ->
                connection.createStatement().execute("insert into effect values ('alone')"),
            (_, _) -> {
              throw new Unprocessable("it looks wrong, since it has been applied");
            });
    for (InboxHandler handler : handlers) {
      Set<String> taken = ConcurrentHashMap.newKeySet();
      AtomicInteger callsInVain = new AtomicInteger();
      filler =
          (message, connection) -> {
            if (taken.contains(message.id())) {
              callsInVain.incrementAndGet();
              handler.handle(message, connection);
            } else {
              apply(message, connection);
            }
          };
      Patience.until(
          "a call begins for a message that was taken",
          () -> {
            backlog.runAhead((message, connection) -> {
              apply(message, connection);
              taken.addAll(onOtherThread(() -> takeRestOfBurst(message)));
            });
            return callsInVain.get() > 0;
          });
      assertEquals(1, callsInVain.get(), "the first duplicate ends the look-ahead");
    }
    assertEquals(List.of(), backlog.broker.stored("dead"));
    assertEffectsOnce();
  }

  /** Has the other member process the messages that wait, and returns their ids. */
  private List<String> takeRestOfBurst(Received running) throws Exception {
    List<String> taken = new ArrayList<>();
    for (Message one : backlog.lastBurst) {
      String id = one.id().orElseThrow();
      if (!id.equals(running.id())) {
        otherMember
            .handler((message, connection) -> {
              apply(message, connection);
              taken.add(id);
            })
            .handle(InboxBacklog.received(id));
      }
    }
    return taken;
  }

  @Test
  void theRowOfASlowHandlerDoesNotWaitForItsFirstStatement() {
    AtomicBoolean isInserted = new AtomicBoolean();
    backlog.runAhead((message, connection) -> {
      isInserted.set(Patience.holdsWithin(Patience.connect(), this::hasUncommittedInboxRow));
      apply(message, connection);
    });
    assertTrue(isInserted.get());
    assertEffectsOnce();
  }

  private boolean hasUncommittedInboxRow() {
    String sql =
        usualRoundTrips == 4
            ? "select (select count(*) from bowline_inbox) - (select count(*) from effect)"
            : "select count(*) from pg_locks where relation = 'bowline_inbox'::regclass and mode ="
                + " 'RowExclusiveLock'";
    try (Connection connection = pool.getConnection()) {
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
      ResultSet row = connection.createStatement().executeQuery(sql);
      return row.next() && row.getLong(1) > 0;
    } catch (SQLException failure) {
      throw new AssertionError(failure);
    }
  }

  @Test
  void aFailedFirstStatementUsesOneAttempt() {
    for (String sql : List.of("insert into item values (?, 'a')", "insert item into values (?)")) {
      AtomicReference<String> id = new AtomicReference<>();
      InboxHandler story =
          (message, connection) -> {
            id.set(message.id());
            try (PreparedStatement insert = connection.prepareStatement(sql)) {
              insert.setInt(1, 1);
              insert.executeUpdate();
            }
            apply(message, connection);
          };
      backlog.runAhead(story);
      assertThat(backlog.runAheadAndListCalls(story))
          .filteredOn(call -> call.message().id().equals(id.get()))
          .extracting(call -> call.message().attempt())
          .containsExactly(1, 2);
    }
    assertEquals(0, inbox.duplicates());
    assertEffectsOnce();
  }

  @Test
  void aHandlerMayUseItsConnectionOnAnotherThreadOrNotAtAll() {
    List<InboxHandler> stories =
        List.of(
            (message, connection) -> {
              var _ =
                  onOtherThread(() -> {
                    apply(message, connection);
                    return true;
                  });
            },
            (message, _) -> {
              var _ = onOtherThread(() -> jdbc.update(INSERT_EFFECT, message.id()));
            });
    for (InboxHandler story : stories) {
      assertThat(backlog.runAheadAndListCalls(story)).hasSize(16);
    }
    assertEffectsOnce();
  }

  @Test
  void theFirstStatementBehavesAsByItself() throws Exception {
    String insert = "insert into item values (?, ?)";
    String select = "select id, name from item where id < ? order by id -- the end";
    String update = "update item set name = ? where id < ?";
    List<Object> fresh = List.of(9, "new");
    assertSame(insert, PreparedStatement::executeUpdate, fresh, fresh);
    assertSame(insert, PreparedStatement::executeUpdate, fresh, List.of(1, "dup"));
    assertSame(insert, PreparedStatement::execute, fresh, List.of(9, "bad"));
    assertSame(update, PreparedStatement::executeLargeUpdate, List.of("x", 3), List.of("a", 3));
    assertSame(update, InboxLookAheadIT::readAllResults, List.of("x", 3), List.of("x", 0));
    assertSame(select, one -> readRows(one.executeQuery()), List.of(1), List.of(3));
    assertSame(select, InboxLookAheadIT::readAllResults, List.of(1), List.of(3));
    assertSame(
        select.replace("-- the end", "for update nowait"),
        one -> readRows(one.executeQuery()),
        List.of(1),
        List.of(3));
    assertSame(
        "delete from item where id = ? returning id, name",
        InboxLookAheadIT::readAllResults,
        List.of(1),
        List.of(2));
    assertSame(
        update,
        one -> {
          int first = one.executeUpdate();
          one.setInt(2, 2);
          return List.of(first, one.executeUpdate(), one.getUpdateCount());
        },
        List.of("x", 3),
        List.of("y", 4));
    if (usualRoundTrips == 4) {
      String ignoring = "insert ignore into item values (?, ?)";
      assertSame(ignoring, PreparedStatement::executeUpdate, fresh, List.of(9, "too long"));
      assertSame(
          update,
          one -> one.executeUpdate() + readRows(query(one, "select row_count(), 0")).toString(),
          List.of("x", 3),
          List.of("y", 3));
    } else {
      jdbc.execute(
          "create function shout(int) returns int language plpgsql"
              + " as 'begin raise warning ''got %'', $1; return 1 / $1; end'");
      Use rows = one -> readRows(one.executeQuery());
      assertSame("select shout(?), 0", rows, List.of(1), List.of(2));
      assertSame("select shout(?), 0", rows, List.of(1), List.of(0));
      assertSame("select ? + 1, 0", rows, List.of(1), List.of(true)); // the error has a position
    }
  }

  /**
   * Compares what a statement does behind the inbox row and in its round trip.
   *
   * @param harmless values with which it succeeds first
   */
  private void assertSame(String sql, Use use, List<?> harmless, List<?> values) throws Exception {
    List<String> outcomes = new ArrayList<>();
    List<Integer> roundTrips = new ArrayList<>();
    InboxHandler story =
        (_, connection) -> {
          int before = CountedSockets.roundTrips();
          outcomes.add(describeOutcome(connection, sql, use, values));
          roundTrips.add(CountedSockets.roundTrips() - before);
        };
    resetItems();
    backlog.runAhead((_, connection) ->
        assertThat(describeOutcome(connection, sql, use, harmless)).doesNotContain("Exception"));
    resetItems();
    try {
      backlog.runBehindRow(story);
    } catch (SQLException aborted) {
      assertThat(aborted.getMessage()).contains("aborted the transaction");
    }
    List<?> stored = resetItems();
    backlog.runAhead(story);
    assertEquals(outcomes.getFirst(), outcomes.getLast(), sql);
    assertEquals(stored, resetItems(), sql);
    // After a failure, MariaDB is asked whose it was.
    // NOWAIT keeps a statement out of its scripts.
    int question =
        usualRoundTrips == 4 && (outcomes.getLast().contains("Exception") || sql.contains("nowait"))
            ? 1
            : 0;
    assertThat(roundTrips.getLast()).as(sql).isLessThanOrEqualTo(roundTrips.getFirst() + question);
  }

  private List<?> resetItems() {
    List<?> before = jdbc.queryForList("select * from item order by id");
    jdbc.execute("delete from item");
    jdbc.execute("insert into item values (1, 'a'), (2, 'b'), (3, 'c')");
    return before;
  }

  private static String describeOutcome(
      Connection connection, String sql, Use use, List<?> values) {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.size(); i++) {
        statement.setObject(i + 1, values.get(i));
      }
      Object result = use.describe(statement);
      SQLWarning warning = statement.getWarnings();
      return result + ", " + (warning == null ? "no warning" : warning.getMessage());
    } catch (SQLException failure) {
      return (failure + " " + failure.getSQLState() + " " + failure.getErrorCode())
          .replaceAll("conn=\\d+", "");
    }
  }

  private static ResultSet query(PreparedStatement beside, String sql) throws SQLException {
    return beside.getConnection().createStatement().executeQuery(sql);
  }

  private static List<Object> readAllResults(PreparedStatement statement) throws SQLException {
    List<Object> results = new ArrayList<>();
    for (boolean hasRows = statement.execute();
        hasRows || statement.getUpdateCount() != -1;
        hasRows = statement.getMoreResults()) {
      results.add(statement.getUpdateCount());
      results.add(hasRows ? readRows(statement.getResultSet()) : List.of());
    }
    return results;
  }

  private static List<String> readRows(ResultSet rows) throws SQLException {
    List<String> all = new ArrayList<>(List.of(rows.getMetaData().getColumnLabel(1)));
    while (rows.next()) {
      all.add(Objects.toString(rows.getObject(1)) + rows.getObject(2));
    }
    return all;
  }
}
