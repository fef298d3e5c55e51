// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static io.bowline.spring.outbox.AppendingService.commit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.pool.ProxyConnection;
import io.bowline.consumer.Postponed;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Shop;
import io.bowline.spring.SpringTransactions;
import io.bowline.spring.database.JpaServiceIT;
import io.bowline.spring.inbox.CountedSockets;
import io.bowline.spring.outbox.FaultySockets.Fault;
import io.bowline.testkit.Patience;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.PessimisticLockingFailureException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Appends that wait in memory for the commit: what they cost, and what may come between. */
@ParameterizedClass(name = "driver {0}")
@ValueSource(strings = {"postgresql", "mariadb", "mysql"})
final class StagedAppendsIT {
  private static final String KEY = "anna";
  private static final int MAX_TRIES = 500;

  private final String address;
  private final Shop shop;
  private long nextId = 1;

  StagedAppendsIT(String driver) {
    String schema =
        JpaServiceIT.emptySchema(driver.equals("postgresql") ? "PostgreSQL" : "MariaDB");
    if (driver.equals("mysql")) {
      schema = schema.replace("mariadb", driver).replace("=disable", "=DISABLED");
    }
    Class<?> sockets =
        schema.startsWith("jdbc:mysql") ? CountedSockets.OfMysql.class : CountedSockets.class;
    address = driver.equals("postgresql") ? schema : schema + "&socketFactory=" + sockets.getName();
    shop =
        new Shop(true)
            .property("spring.datasource.url", address)
            .property("spring.datasource.hikari.minimum-idle", "1")
            .property("spring.jpa.database-platform", platform())
            .property("bowline.create-tables", "always")
            .property("bowline.outbox.relay.enabled", "false");
  }

  private String platform() {
    return "org.hibernate.dialect." + (isOn("postgresql") ? "PostgreSQLDialect" : "MariaDBDialect");
  }

  private boolean isOn(String driver) {
    return address.startsWith("jdbc:" + driver);
  }

  private int byDriver(int postgresql, int mariadb, int mysql) {
    return isOn("postgresql") ? postgresql : isOn("mariadb") ? mariadb : mysql;
  }

  /** Runs a test once the commits of both managers take their appends along, where they can. */
  private void run(Consumer<AppendingService> test) {
    AppendingService.run(
        shop,
        service -> {
          for (var manager : List.of(service.jdbcBean, service.jpaBean)) {
            awaitRoundTrips(byDriver(2, 3, 7), () -> commit(manager, () -> order(service)));
          }
          service.jdbc.update("delete from parcel");
          service.jdbc.update("delete from bowline_outbox");
          service.jdbc.update("delete from bowline_key_sequence");
          nextId = 1;
          test.accept(service);
        });
  }

  /** The first transactions check the tables, and some later ones count the outbox. */
  private static void awaitRoundTrips(int expected, Runnable transaction) {
    AtomicInteger last = new AtomicInteger();
    AtomicInteger tries = new AtomicInteger();
    Patience.until(
        "a transaction takes at most " + expected + " round trips",
        () -> {
          int before = CountedSockets.roundTrips();
          transaction.run();
          last.set(CountedSockets.roundTrips() - before);
          return last.get() <= expected || tries.incrementAndGet() == MAX_TRIES;
        });
    assertThat(last.get()).isLessThanOrEqualTo(expected);
  }

  private void order(AppendingService service) {
    service.insert(nextId);
    service.append(KEY, nextId++);
  }

  private void order(JdbcOutbox outbox, Connection connection) throws SQLException {
    new JdbcTemplate(new SingleConnectionDataSource(connection, true))
        .update("insert into parcel (id, street) values (?, '')", nextId);
    outbox.append(connection, AppendingService.message(KEY, nextId++));
  }

  private static DataSource poolOf(AppendingService service) {
    return service.context.getBean(DataSource.class);
  }

  private static List<Long> numbers(AppendingService service) {
    return service.jdbc.query(
        "select key_number from bowline_outbox where key_name = ? order by id",
        (row, _) -> row.getLong(1),
        KEY);
  }

  /** Each parcel has its message, and their numbers have no gap. */
  private static void assertOrders(AppendingService service, int count) {
    assertThat(service.stored()).hasSize(count);
    assertEquals(LongStream.rangeClosed(1, count).boxed().toList(), numbers(service));
  }

  private static void register(TransactionSynchronization callback) {
    TransactionSynchronizationManager.registerSynchronization(callback);
  }

  @Test
  void anEntityAndAnOrderInPlainJavaTakeNoMoreRoundTripsThanAStatement() {
    run(service -> {
      Runnable entity =
          () -> {
            service.persist(nextId);
            service.append(KEY, nextId++);
          };
      awaitRoundTrips(byDriver(2, 3, 7), () -> commit(service.jpaBean, entity));
      assertOrders(service, (int) nextId - 1);

      JdbcOutbox plain = JdbcOutbox.in(poolOf(service), "plain");
      awaitRoundTrips(byDriver(2, 3, 7), () -> assertDoesNotThrow(() -> commitOrder(plain)));
      assertThat(numbers(service)).hasSameSizeAs(service.stored());
    });
  }

  private void commitOrder(JdbcOutbox plain) throws Exception {
    plain.inTransaction(connection -> {
      order(plain, connection);
      return true;
    });
  }

  private static Received message(String id) {
    return Received.of(new Received.Origin("orders", 0, "0", id), KEY, Map.of(), new byte[0]);
  }

  /** Runs a test with an inbox in its own transactions, and with one for each manager. */
  private void runWithInboxes(BiConsumer<AppendingService, JdbcInbox> test) {
    run(service -> {
      DataSource pool = poolOf(service);
      for (JdbcInboxBuilder builder :
          List.of(
              JdbcInbox.in(pool, "own"),
              JdbcInbox.in(pool, "jdbc")
                  .transactions(SpringTransactions.ofInbox(service.jdbcBean, pool)),
              JdbcInbox.in(pool, "jpa")
                  .transactions(SpringTransactions.ofInbox(service.jpaBean, pool)))) {
        try (JdbcInbox inbox = builder.purgeByHand().open()) {
          JdbcOutbox outbox = service.context.getBean(JdbcOutbox.class);
          InboxHandler ordering = (_, connection) -> order(outbox, connection);
          awaitRoundTrips(
              byDriver(3, 4, 0), () -> assertDoesNotThrow(() -> handle(inbox, ordering)));
          test.accept(service, inbox);
        }
      }
    });
  }

  private static void handle(JdbcInbox inbox, InboxHandler handler) throws Exception {
    inbox.handler(handler).handle(message(UUID.randomUUID().toString()));
  }

  private static void execute(Connection connection, String sql) {
    new JdbcTemplate(new SingleConnectionDataSource(connection, true)).execute(sql);
  }

  @Test
  void aHandlerWhoseAppendIsRefusedFailsWithThatCause() {
    assumeFalse(isOn("mysql"), "it has no scripts");
    runWithInboxes((service, inbox) -> {
      JdbcOutbox outbox = service.context.getBean(JdbcOutbox.class);
      service.jdbc.execute(
          "alter table bowline_outbox add constraint no_bad_key check (key_name <> 'bad')");
      int before = service.stored().size();
      InboxHandler refused =
          (_, connection) -> {
            order(outbox, connection);
            outbox.append(connection, AppendingService.message("bad", 0));
          };

      assertThatThrownBy(() -> handle(inbox, refused))
          .isNotInstanceOf(Postponed.class)
          .hasStackTraceContaining("no_bad_key");

      assertOrders(service, before);
      service.jdbc.execute("alter table bowline_outbox drop constraint no_bad_key");
    });
  }

  @Test
  void aHandlerOnMariaDbHasItsSettingsAndLeavesNone() {
    assumeTrue(isOn("mariadb"), "only there do they travel in scripts");
    shop.property("spring.datasource.hikari.maximum-pool-size", "1")
        .property("spring.datasource.hikari.connection-init-sql", "set wait_timeout = 777");
    JdbcTemplate other = new JdbcTemplate(new DriverManagerDataSource(address));
    other.execute("create table seen (n int)");
    Function<JdbcTemplate, String> describeSession =
        jdbc -> {
          Object before = jdbc.queryForList("select n from seen");
          other.update("insert into seen values (1)");
          return "reads commits: %s, own timeout: %s"
              .formatted(
                  !before.equals(jdbc.queryForList("select n from seen")),
                  jdbc.queryForObject("select @@wait_timeout = 777", Boolean.class));
        };
    runWithInboxes((service, inbox) -> {
      List<String> seen = new ArrayList<>();
      Runnable lookInNextTransaction =
          () -> commit(service.ofLibrary, () -> seen.add(describeSession.apply(service.jdbc)));
      InboxHandler looking =
          (_, connection) ->
              seen.add(
                  describeSession.apply(
                      new JdbcTemplate(new SingleConnectionDataSource(connection, true))));
      for (int delivery = 0; delivery < 2; delivery++) {
        assertDoesNotThrow(() -> inbox.handler(looking).handle(message("twice")));
        lookInNextTransaction.run();
      }
      InboxHandler failing =
          (_, _) -> {
            throw new UnsupportedOperationException("The handler fails");
          };
      assertThrows(UnsupportedOperationException.class, () -> handle(inbox, failing));
      lookInNextTransaction.run();

      String asItCame = "reads commits: false, own timeout: true";
      assertEquals(
          List.of("reads commits: true, own timeout: false", asItCame, asItCame, asItCame), seen);
    });
  }

  @Test
  void aHandlerWhoseTransactionWasRolledBackCommitsNothingAndIsRepeated() {
    assumeTrue(isOn("mariadb"), "only there does the commit check that");
    runWithInboxes((service, inbox) -> {
      JdbcOutbox outbox = service.context.getBean(JdbcOutbox.class);
      int before = service.stored().size();
      AtomicInteger calls = new AtomicInteger();
      InboxHandler rollingBackOnce =
          (_, connection) -> {
            if (calls.incrementAndGet() == 1) {
              execute(connection, "call roll_back()");
            }
            order(outbox, connection);
          };
      service.jdbc.execute("create or replace procedure roll_back() rollback");

      assertDoesNotThrow(() -> handle(inbox, rollingBackOnce));

      assertEquals(2, calls.get());
      assertOrders(service, before + 1);
    });
  }

  @Test
  void severalAppendsShareTheCommitAndStoreTheRowsOfTheFallback() {
    run(service -> {
      List<Message> messages =
          List.of(
              Message.to("orders").key("b'?\\😀").id("1").body(new byte[] {0, -1, '\'', '?'}),
              Message.to("orders").key(KEY).id("2").header("kind", "; commit"),
              Message.to("orders").key(KEY).id("3"));
      JdbcOutbox outbox = service.context.getBean(JdbcOutbox.class);
      List<List<Map<String, Object>>> rows = new ArrayList<>();
      for (boolean isHeld : List.of(true, false)) {
        Runnable transaction =
            () -> {
              service.jdbc.update("delete from bowline_outbox");
              service.jdbc.update("delete from bowline_key_sequence");
              Connection connection = DataSourceUtils.getConnection(poolOf(service));
              for (Message message : messages) {
                assertDoesNotThrow(() -> outbox.append(connection, message));
              }
              if (!isHeld) {
                service.jdbc.execute("select 1");
              }
            };
        if (isHeld && !isOn("mysql")) {
          awaitRoundTrips(byDriver(3, 4, 0), () -> commit(service.jdbcBean, transaction));
        } else {
          commit(service.jdbcBean, transaction);
        }
        rows.add(service.jdbc.queryForList("select * from bowline_outbox order by message_id"));
      }

      rows.stream()
          .flatMap(List::stream)
          .forEach(row -> List.of("id", "appended_at").forEach(row::remove));
      assertThat(rows.get(0)).hasSize(3).usingRecursiveComparison().isEqualTo(rows.get(1));
    });
  }

  private interface Step {
    void on(Connection connection) throws SQLException;
  }

  /** Prepares, ahead of the append, a way to commit after it. */
  private interface ForeignCommit {
    Step prepare(Connection connection) throws SQLException;
  }

  @Test
  void aCommitByOtherCodeStoresTheMessageWithItsChange() {
    List<ForeignCommit> ways =
        new ArrayList<>(
            List.of(
                _ -> Connection::commit,
                _ -> late -> late.setAutoCommit(true),
                _ -> late -> late.getMetaData().getConnection().commit(),
                early -> {
                  PreparedStatement statement = early.prepareStatement("commit");
                  return _ -> statement.execute();
                },
                early -> {
                  Connection ofDriver = early.unwrap(Connection.class);
                  return _ -> ofDriver.commit();
                },
                early -> {
                  ResultSet rows = early.getMetaData().getTableTypes();
                  ResultSet own =
                      rows.getStatement() == null
                          ? early.createStatement().executeQuery("select 1")
                          : rows;
                  return _ -> own.getStatement().getConnection().commit();
                }));
    if (isOn("postgresql")) {
      ways.add(early -> {
        Array array = early.createArrayOf("text", new String[] {"a"});
        return _ -> array.getResultSet().getStatement().getConnection().commit();
      });
    }
    run(service -> {
      for (var manager : List.of(service.jdbcBean, service.jpaBean)) {
        for (ForeignCommit way : ways) {
          Runnable failing =
              () -> {
                Connection connection = DataSourceUtils.getConnection(poolOf(service));
                Step step = assertDoesNotThrow(() -> way.prepare(connection));
                order(service);
                assertDoesNotThrow(() -> step.on(connection));
                assertDoesNotThrow(() -> connection.setAutoCommit(false));
                throw new UnsupportedOperationException("The application fails");
              };
          assertThrows(UnsupportedOperationException.class, () -> commit(manager, failing));
        }
      }

      assertThat(service.stored()).hasSize(2 * ways.size()).hasSameSizeAs(numbers(service));
    });
  }

  @Test
  void anAppendThatTheDatabaseRefusesFailsItsTransactionWithThatCause() {
    run(service -> {
      service.jdbc.execute(
          "alter table bowline_outbox add constraint no_bad_key check (key_name <> 'bad')");
      Runnable useQuietly =
          () -> assertThrows(DataAccessException.class, () -> service.insert(nextId++));
      TransactionSynchronization lastUse =
          new TransactionSynchronization() {
            @Override
            public void beforeCompletion() {
              service.insert(nextId++); // Spring only logs its failure
            }
          };
      for (var manager : List.of(service.jdbcBean, service.jpaBean)) {
        for (Runnable then : List.of(() -> {}, useQuietly, () -> register(lastUse))) {
          Runnable refused =
              () -> {
                order(service);
                service.append("bad", 0);
                then.run();
              };
          assertThatThrownBy(() -> commit(manager, refused)).hasStackTraceContaining("no_bad_key");
          assertOrders(service, 0);
        }
      }
      commit(service.jdbcBean, () -> order(service));
      assertOrders(service, 1);
    });
  }

  @Test
  void aCommitWaitsForALockedKeyOnlyUntilTheLockTimeout() {
    shop.property("bowline.outbox.lock-timeout", "1s");
    run(service -> {
      commit(
          service.ofLibrary,
          () -> {
            order(service);
            assertThatThrownBy(
                    CompletableFuture.runAsync(
                            () -> commit(service.jdbcBean, () -> order(service)),
                            task -> new Thread(task).start())
                        ::join)
                .hasCauseInstanceOf(QueryTimeoutException.class);
          });
      assertOrders(service, 1);
    });
  }

  @Test
  void aTransactionWhoseDriverGivesUpOnALockedKeyIsNotCommittedLater() {
    run(service -> {
      Runnable impatient =
          () -> {
            order(service);
            Connection connection = DataSourceUtils.getConnection(poolOf(service));
            assertDoesNotThrow(() -> connection.setNetworkTimeout(Runnable::run, 500));
          };
      commit(
          service.ofLibrary,
          () -> {
            order(service);
            assertThatThrownBy(
                    CompletableFuture.runAsync(
                            () -> commit(service.jdbcBean, impatient),
                            task -> new Thread(task).start())
                        ::join)
                .hasCauseInstanceOf(TransactionSystemException.class);
          });
      nextId--; // the same parcel, whose insert waits for the end of the abandoned transaction
      commit(service.jdbcBean, () -> order(service));
      assertOrders(service, 2);
    });
  }

  @Test
  void aCallbackAfterTheCommitFindsTheConnectionAsItsManagerLeftIt() {
    run(service -> {
      commit(
          service.jdbcBean,
          () -> {
            order(service);
            Connection connection = DataSourceUtils.getConnection(poolOf(service));
            register(
                new TransactionSynchronization() {
                  @Override
                  public void afterCommit() {
                    assertEquals(false, assertDoesNotThrow(connection::getAutoCommit));
                    service.insert(nextId++);
                    assertDoesNotThrow(() -> connection.rollback());
                  }
                });
          });
      assertOrders(service, 1);
    });
  }

  @Test
  void aReadOnlyTransactionGetsTheConnectionOfThePool() {
    run(service -> {
      for (PlatformTransactionManager manager : List.of(service.jdbcBean, service.jpaBean)) {
        TransactionTemplate reading = new TransactionTemplate(manager);
        reading.setReadOnly(true);
        reading.executeWithoutResult(_ ->
            assertThat(DataSourceUtils.getConnection(poolOf(service)).getClass().getName())
                .startsWith("com.zaxxer.hikari"));
      }
    });
  }

  @Test
  void aWatchedConnectionUnwrapsToThatOfThePool() {
    assumeTrue(isOn("postgresql"), "the database makes no difference");
    run(service ->
        commit(
            service.jdbcBean,
            () -> {
              Connection watched = DataSourceUtils.getConnection(poolOf(service));
              Class<ProxyConnection> ofPool = ProxyConnection.class;
              assertThat(assertDoesNotThrow(() -> watched.unwrap(ofPool))).isInstanceOf(ofPool);
              assertEquals(true, assertDoesNotThrow(() -> watched.isWrapperFor(ofPool)));
            }));
  }

  @Test
  void aDeadlockThatWasCaughtBeforeTheAppendFailsTheTransaction() {
    assumeFalse(isOn("postgresql"), "there, every later statement fails");
    run(service -> {
      service.jdbc.update("insert into stock (id, version, reserved) values (1, 0, 0), (2, 0, 0)");
      for (var manager : List.of(service.jdbcBean, service.jpaBean)) {
        Runnable continuing =
            () -> {
              service.insert(nextId);
              loseDeadlock(service);
              service.append(KEY, nextId++);
            };
        assertThatThrownBy(() -> commit(manager, continuing))
            .hasMessageContaining("caught the exception");
      }
      assertOrders(service, 0);

      commit(
          service.jdbcBean,
          () -> {
            service.insert(nextId);
            timeOutOnLockedRow(service);
            service.append(KEY, nextId++);
          });
      assertOrders(service, 1);
    });
  }

  static class LazyPool {
    @Bean
    static BeanPostProcessor wrapPool() {
      return new BeanPostProcessor() {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
          return bean instanceof DataSource pool ? new LazyConnectionDataSourceProxy(pool) : bean;
        }
      };
    }
  }

  @ParameterizedTest(name = "lazy: {0}")
  @ValueSource(booleans = {false, true})
  void neitherALazyPoolNorOneWithoutAutoCommitHidesACaughtDeadlock(boolean isLazy) {
    assumeTrue(isOn("mariadb"), "the rule does not depend on the driver");
    if (isLazy) {
      shop.with(LazyPool.class);
    } else {
      shop.property("spring.datasource.hikari.auto-commit", "false");
    }
    AppendingService.run(
        shop,
        service -> {
          String stock = "insert into stock (id, version, reserved) values (1, 0, 0), (2, 0, 0)";
          commit(service.jdbcBean, () -> service.jdbc.update(stock));
          for (var manager : List.of(service.jdbcBean, service.jpaBean)) {
            Runnable continuing =
                () -> {
                  service.insert(nextId);
                  loseDeadlock(service);
                  service.append(KEY, nextId++);
                };
            assertThatThrownBy(() -> commit(manager, continuing))
                .hasMessageContaining("caught the exception");
          }
          assertOrders(service, 0);
        });
  }

  @Test
  void oneLargeBodyAddsFewRoundTripsToTheCommitOfMany() {
    assumeTrue(isOn("mariadb"), "there, the commit copies the rows");
    run(service -> {
      int ofSmall = countRoundTripsOfManyAppends(service, 50);
      assertThat(countRoundTripsOfManyAppends(service, 900_000)).isLessThan(2 * ofSmall);
    });
  }

  private static int countRoundTripsOfManyAppends(AppendingService service, int firstBodyBytes) {
    List<Message> messages =
        IntStream.range(0, 600)
            .mapToObj(n ->
                Message.to(Shop.TOPIC)
                    .key("item-" + n)
                    .body(new byte[n == 0 ? firstBodyBytes : 50]))
            .toList();
    int before = CountedSockets.roundTrips();
    commit(service.jdbcBean, () -> service.outbox.append(messages));
    return CountedSockets.roundTrips() - before;
  }

  /** Starts an order on a virtual thread, and returns when its commit waits for its key. */
  private Future<?> startOrderThatWaitsForItsKey(AppendingService service, Connection holder)
      throws SQLException {
    holder.setAutoCommit(false);
    service.context.getBean(JdbcOutbox.class).append(holder, AppendingService.message(KEY, 0));
    FutureTask<?> order =
        new FutureTask<>(() -> commit(service.jdbcBean, () -> order(service)), true);
    Thread.startVirtualThread(order);
    Patience.until(
        "it has waited for over a second", () -> countStatementsOlderThan(service, 1_200) == 1);
    return order;
  }

  private int countStatementsOlderThan(AppendingService service, int millis) {
    String query =
        isOn("postgresql")
            ? "select count(*) from pg_locks l, pg_stat_activity a where l.pid = a.pid"
                + " and l.relation = to_regclass('bowline_key_sequence') and a.state = 'active'"
                + " and a.query_start < now() - ? * interval '1 millisecond'"
            : "select count(*) from information_schema.processlist where db = database()"
                + " and command = 'Query' and time_ms > ?";
    return Objects.requireNonNull(service.jdbc.queryForObject(query, Integer.class, millis));
  }

  @ParameterizedTest(name = "cancelled: {0}")
  @ValueSource(booleans = {false, true})
  void aCommitThatHasWaitedForAKeyHappensOnlyIfItsCallerIsStillThere(boolean isCancelled) {
    assumeFalse(isOn("mysql"), "that driver sends no scripts");
    run(service ->
        assertDoesNotThrow(() -> {
          try (Connection holder = poolOf(service).getConnection()) {
            Future<?> order = startOrderThatWaitsForItsKey(service, holder);
            if (isCancelled) {
              order.cancel(true); // closes the socket
              Patience.until(
                  "the server has ended it, or will not before its lock timeout",
                  () ->
                      isOn("mariadb")
                          || countStatementsOlderThan(service, 1_200) == 0
                          || countStatementsOlderThan(service, 10_000) == 1);
            }
            holder.rollback();
            if (!isCancelled) {
              order.get();
            }
          }
          commit(service.jdbcBean, () -> service.append(KEY, 0)); // follows that transaction
          assertThat(service.stored()).hasSize(isCancelled ? 0 : 1);
          assertThat(numbers(service)).hasSize(isCancelled ? 1 : 2);
        }));
  }

  private static String reserve(int article) {
    return "update stock set reserved = reserved + 1 where id = " + article;
  }

  /** Runs work beside a transaction that has locked article 2, and then rolls that one back. */
  private static void withRival(AppendingService service, Consumer<JdbcTemplate> work) {
    try (Connection other = poolOf(service).getConnection()) {
      other.setAutoCommit(false);
      JdbcTemplate rival = new JdbcTemplate(new SingleConnectionDataSource(other, true));
      // InnoDB rolls back the smaller transaction.
      LongStream.range(1_000, 1_050)
          .forEach(id -> rival.update("insert into parcel (id, street) values (?, '')", id));
      rival.update(reserve(2));
      work.accept(rival);
      other.rollback();
    } catch (SQLException failure) {
      throw new AssertionError(failure);
    }
  }

  private static void loseDeadlock(AppendingService service) {
    withRival(
        service,
        rival -> {
          service.jdbc.update(reserve(1));
          var crossing =
              CompletableFuture.runAsync(
                  () -> rival.update(reserve(1)), task -> new Thread(task).start());
          assertThrows(
              PessimisticLockingFailureException.class, () -> service.jdbc.update(reserve(2)));
          crossing.join();
        });
  }

  /** That undoes only the statement. */
  private static void timeOutOnLockedRow(AppendingService service) {
    withRival(
        service,
        _ ->
            assertThrows(
                DataAccessException.class,
                () -> service.jdbc.execute("select id from stock where id = 2 for update nowait")));
  }

  @Test
  void aCommitWhoseAnswerIsLostIsNotRepeated() {
    runWithFaultySockets(service -> {
      JdbcOutbox plain = JdbcOutbox.in(poolOf(service), "plain");
      awaitScripts(() -> assertDoesNotThrow(() -> commitOrder(plain)));
      awaitScripts(() -> commit(service.jdbcBean, () -> order(service)));
      int before = service.stored().size();
      FaultySockets.FAULT.set(Fault.LOST_ANSWER);

      assertThrows(SQLException.class, () -> commitOrder(plain));
      assertThrows(
          TransactionSystemException.class, () -> commit(service.jdbcBean, () -> order(service)));

      assertThat(service.stored()).hasSize(before + 2).hasSameSizeAs(numbers(service));
    });
  }

  @Test
  void behindAFirewallOnlyTheTrialIsRefused() {
    runWithFaultySockets(service -> {
      FaultySockets.FAULT.set(Fault.REFUSAL);
      Patience.until(
          "the trial has run",
          () -> {
            commit(service.jdbcBean, () -> order(service));
            return FaultySockets.COMPOUND_STATEMENTS.get() > 0;
          });
      JdbcOutbox plain = JdbcOutbox.in(poolOf(service), "plain");
      for (int count = 0; count < 5; count++) {
        commit(service.jdbcBean, () -> order(service));
        assertDoesNotThrow(() -> commitOrder(plain));
      }

      assertEquals(2, FaultySockets.COMPOUND_STATEMENTS.get());
      assertThat(service.stored()).hasSize((int) nextId - 1).hasSameSizeAs(numbers(service));
    });
  }

  @Test
  void aFirewallThatComesAfterTheTrialFailsOneTransaction() {
    runWithFaultySockets(service -> {
      Runnable transaction = () -> commit(service.jdbcBean, () -> order(service));
      awaitScripts(transaction);
      int before = service.stored().size();
      FaultySockets.FAULT.set(Fault.REFUSAL);

      assertThrows(DataAccessException.class, transaction::run);
      transaction.run();

      assertOrders(service, before + 1);
    });
  }

  private void runWithFaultySockets(Consumer<AppendingService> test) {
    assumeTrue(isOn("mariadb"), "the sockets know its statements");
    FaultySockets.FAULT.set(Fault.NONE);
    FaultySockets.COMPOUND_STATEMENTS.set(0);
    shop.property(
        "spring.datasource.url",
        address.replace(CountedSockets.class.getName(), FaultySockets.class.getName()));
    AppendingService.run(shop, test);
  }

  /** Repeats a transaction until a script has followed the trial. */
  private static void awaitScripts(Runnable transaction) {
    int before = FaultySockets.COMPOUND_STATEMENTS.get();
    Patience.until(
        "a commit is a script",
        () -> {
          transaction.run();
          return FaultySockets.COMPOUND_STATEMENTS.get() > before + 1;
        });
  }
}
