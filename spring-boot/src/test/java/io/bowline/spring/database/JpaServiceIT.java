// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.spring.inbox.CountedSockets;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceException;
import jakarta.persistence.PostPersist;
import jakarta.persistence.PostUpdate;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The outbox and the inbox in transactions of JPA, which writes its changes at the commit. */
@ParameterizedClass(name = "{0}")
@ValueSource(strings = {"PostgreSQL", "MariaDB", "H2"})
public final class JpaServiceIT {
  private static final String KEY = "order-1";

  /** HikariCP's default. */
  private static final int POOL_SIZE = 10;

  private final String database;
  private final Shop shop;

  /** A row without a version. */
  @Entity(name = "parcel")
  public static class Parcel {
    @Id public long id;
    public String street = "";
    @Transient public Runnable whenWritten = () -> {};

    @PostPersist
    @PostUpdate
    void written() {
      whenWritten.run();
    }
  }

  /** A row with a version. */
  @Entity(name = "stock")
  public static class Stock {
    @Id long id;
    @Version long version;
    long reserved;
  }

  JpaServiceIT(String database) {
    this.database = database;
    shop =
        new Shop(true)
            .property("spring.datasource.url", emptySchema(database))
            .property("spring.datasource.hikari.minimum-idle", "1")
            .property("bowline.create-tables", "always")
            .property("bowline.topics[0].dead-letters", "dead");
  }

  public static String emptySchema(String database) {
    String name = "jpa_" + UUID.randomUUID().toString().replace("-", "");
    if (database.equals("H2")) {
      return "jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000";
    }
    boolean postgres = database.equals("PostgreSQL");
    String address = (postgres ? Servers.postgres() : Servers.mariaDb()).address();
    new JdbcTemplate(new DriverManagerDataSource(address)).execute("create schema " + name);
    return postgres
        ? address + "&currentSchema=" + name + CountedSockets.IN_ADDRESS
        : address.replaceFirst("(:\\d+/)\\w*", "$1" + name);
  }

  private static EntityManager entitiesOf(EntityManagerFactory factory) {
    return SharedEntityManagerCreator.createSharedEntityManager(factory);
  }

  /** What the tests use of a running service. */
  private final class Service {
    final ApplicationContext context;
    final EntityManager entities;
    final JdbcTemplate jdbc;
    final TransactionTemplate transactions;

    Service(ApplicationContext context) {
      this.context = context;
      entities = entitiesOf(context.getBean(EntityManagerFactory.class));
      jdbc = context.getBean(JdbcTemplate.class);
      transactions = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
      jdbc.update("insert into parcel (id, street) values (1, '')");
      jdbc.update("insert into stock (id, version, reserved) values (1, 0, 0)");
    }

    void commit(Runnable work) {
      transactions.executeWithoutResult(_ -> work.run());
    }

    void commitTogether(Runnable one, Runnable other) {
      CompletableFuture<Void> first =
          CompletableFuture.runAsync(() -> commit(one), task -> new Thread(task).start());
      commit(other);
      first.join();
    }

    void append(String text) {
      append(KEY, text);
    }

    void append(String key, String text) {
      context.getBean(TransactionalOutbox.class).append(Shop.TOPIC, key, text);
    }

    /** JdbcTemplate passes a proxy of the connection. */
    void appendDirectly(String text) {
      Message message = Message.to(Shop.TOPIC).key(KEY).text(text);
      jdbc.execute(
          (ConnectionCallback<String>)
              connection -> context.getBean(JdbcOutbox.class).append(connection, message));
    }

    Parcel parcel() {
      return entities.find(Parcel.class, 1L);
    }

    /** All that was sent, each with a number of its own. */
    List<String> sent() {
      Patience.until("all is sent", () -> count("count(*) from bowline_outbox") == 0);
      List<String> texts =
          shop.broker.stored(Shop.TOPIC).stream()
              .map(one -> new String(one.body(), UTF_8))
              .toList();
      assertEquals(texts.size(), count("coalesce(sum(last_number), 0) from bowline_key_sequence"));
      return texts;
    }

    long count(String query) {
      return Objects.requireNonNull(jdbc.queryForObject("select " + query, Long.class));
    }
  }

  private void run(Consumer<Service> test) {
    shop.run(context -> test.accept(new Service(context)));
  }

  private static void meet(CountDownLatch both) {
    both.countDown();
    await(both);
  }

  private static void await(CountDownLatch latch) {
    Patience.until("the other transaction has come as far", () -> latch.getCount() == 0);
  }

  @Test
  void aChangedFieldAndAnUpdateQueryOfOneRowDoNotDeadlock() {
    run(service -> {
      CountDownLatch both = new CountDownLatch(2);
      service.commitTogether(
          () -> {
            service.parcel().street = "Elm Street";
            service.append("moved");
            meet(both);
          },
          () -> {
            service.entities.createQuery("update parcel set street = 'x'").executeUpdate();
            meet(both);
            service.append("cleared");
          });
      assertEquals(List.of("cleared", "moved"), service.sent());
    });
  }

  @Test
  void appendsToTwoKeysInOppositeOrdersDoNotDeadlock() {
    run(service -> {
      CountDownLatch both = new CountDownLatch(2);
      service.commitTogether(
          () -> {
            service.append("a", "1");
            meet(both);
            service.append("b", "2");
          },
          () -> {
            service.append("b", "3");
            meet(both);
            service.append("a", "4");
          });
      assertThat(service.sent()).containsExactlyInAnyOrder("1", "2", "3", "4");
    });
  }

  @Test
  void aMessageIsSentUnlessItsSavepointWasRolledBack() {
    run(service -> {
      service.commit(() -> {
        service.append("before");
        service.jdbc.execute("savepoint undone");
        service.append("undone");
        service.jdbc.execute("rollback to savepoint undone");
        service.jdbc.execute("savepoint kept");
        service.append("kept");
        service.jdbc.execute("release savepoint kept");
        service.jdbc.execute("savepoint late");
        service.append("undone last");
        service.appendDirectly("undone and direct");
        service.jdbc.execute("rollback to savepoint late");
      });
      assertEquals(List.of("before", "kept"), service.sent());
    });
  }

  @Test
  void theOnlyMessageOfATransactionIsSentOnceUnlessItWasUndone() {
    run(service -> {
      service.commit(() -> {
        service.jdbc.execute("savepoint undone");
        service.append("undone");
        service.jdbc.execute("rollback to savepoint undone");
      });
      service.commit(() -> {
        service.append("first");
        service.appendDirectly("direct");
      });
      assertEquals(List.of("first", "direct"), service.sent());
    });
  }

  /** As in partitioning by inheritance. The insert then reports that it has changed no row. */
  @Test
  void aTriggerThatRedirectsRowsGetsEachMessageOnce() {
    assumeTrue(database.equals("PostgreSQL"), "the other databases have no such triggers");
    run(service -> {
      service.jdbc.execute(
          """
          create table redirected (key_number bigint);
          create function redirect() returns trigger language plpgsql as
            'begin insert into redirected values (new.key_number); return null; end';
          create trigger redirect before insert on bowline_outbox
            for each row execute function redirect()
          """);
      service.commit(() -> service.append("deferred"));
      service.commit(() -> service.appendDirectly("direct"));
      assertEquals(
          List.of(1L, 2L),
          service.jdbc.queryForList("select * from redirected order by 1", Long.class));
    });
  }

  @Test
  void onPostgresqlAnAppendWithoutAChangeTakesItsInsertAndTheCommit() {
    assumeTrue(database.equals("PostgreSQL"), "only its round trips are counted");
    run(service -> {
      service.commit(() -> service.append("checks the tables"));
      AtomicInteger before = new AtomicInteger();
      service.commit(() -> {
        before.set(CountedSockets.roundTrips());
        service.append("counted");
      });
      assertEquals(2, CountedSockets.roundTrips() - before.get(), "with the commit");
      assertEquals(List.of("checks the tables", "counted"), service.sent());
    });
  }

  @Test
  void anAppendIsARowThatACommitOnTheConnectionStores() {
    run(service -> {
      service.commit(() -> {
        service.append("before");
        assertEquals(1, service.count("count(*) from bowline_outbox"));
        service.jdbc.execute("commit");
        service.append("after");
      });
      assertEquals(List.of("before", "after"), service.sent());
    });
  }

  @Test
  void anAccountThatMayNotUpdateRowsLocksItsKeyAtOnce() {
    assumeTrue(database.equals("PostgreSQL"), "the other databases copy rows");
    run(service -> {
      String role = service.jdbc.queryForObject("select current_schema()", String.class);
      service.jdbc.execute(
          """
          create role %1$s;
          grant usage on schema %1$s to %1$s;
          grant select, insert, update on all tables in schema %1$s to %1$s;
          revoke update on bowline_outbox from %1$s
          """
              .formatted(role));
      service.commit(() -> {
        service.jdbc.execute("set local role " + role);
        service.append("numbered");
        assertEquals(1, service.count("key_number from bowline_outbox"));
      });
      assertEquals(List.of("numbered"), service.sent());
    });
  }

  @Test
  void appendsKeepTheirOrderHoweverTheyAreMadeAndHoweverMany() {
    List<String> many = IntStream.range(0, 510).mapToObj(String::valueOf).toList();
    run(service -> {
      service.commit(() -> {
        service.append("first");
        service.appendDirectly("direct");
        many.forEach(service::append);
      });
      assertEquals(
          Stream.concat(Stream.of("first", "direct"), many.stream()).toList(), service.sent());
    });
  }

  @Test
  void appendsDuringTheCommitAreSent() {
    run(service -> {
      Consumer<String> changeAndAppend =
          street -> {
            service.parcel().street = street;
            service.parcel().whenWritten = () -> service.append("flush of " + street);
          };
      service.commit(() ->
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                  service.append("callback");
                  changeAndAppend.accept("one");
                }
              }));
      service.commit(() -> changeAndAppend.accept("two"));
      assertEquals(List.of("callback", "flush of one", "flush of two"), service.sent());
    });
  }

  @Test
  void anInnerTransactionHasAppendsOfItsOwn() {
    run(service -> {
      TransactionTemplate inner =
          new TransactionTemplate(service.context.getBean(PlatformTransactionManager.class));
      inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
      service.transactions.executeWithoutResult(outer -> {
        service.append("rolled back");
        inner.executeWithoutResult(_ -> service.append("inner"));
        service.append("rolled back too");
        outer.setRollbackOnly();
      });
      assertEquals(List.of("inner"), service.sent());
    });
  }

  @Test
  void anArrayThatIsReusedAfterItsAppendChangesNoMessage() {
    run(service -> {
      TransactionalOutbox outbox = service.context.getBean(TransactionalOutbox.class);
      byte[] buffer = {'a'};
      service.commit(() -> {
        outbox.append(Shop.TOPIC, KEY, buffer);
        buffer[0] = 'b';
        outbox.append(Shop.TOPIC, KEY, buffer);
      });
      assertEquals(List.of("a", "b"), service.sent());
    });
  }

  @Test
  void anAppendInsideATransactionOfAnotherDatabaseKeepsItsPlace() {
    run(service -> {
      TransactionTemplate other =
          new TransactionTemplate(
              new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
      service.commit(() -> {
        service.append("before");
        other.executeWithoutResult(_ -> service.append("inside"));
        service.append("after");
      });
      assertEquals(List.of("before", "inside", "after"), service.sent());
    });
  }

  @Test
  void aFailedFlushRollsBackWithTheExceptionOfACommit() {
    run(service -> {
      Runnable refused =
          () -> {
            service.parcel().street = "nowhere";
            service.parcel().whenWritten =
                () -> {
                  throw new UnsupportedOperationException("no such street");
                };
            service.append("refused");
          };
      assertThat(assertThrows(TransactionSystemException.class, () -> service.commit(refused)))
          .hasRootCauseInstanceOf(UnsupportedOperationException.class);
      assertEquals(List.of(), service.sent());
      assertEquals(1, service.count("count(*) from parcel where street = ''"));
    });
  }

  @Test
  void aKeyWithAnEmojiIsAppendedOnAConnectionInUtf8mb3() {
    assumeTrue(database.equals("MariaDB"), "only its connections have a character set");
    shop.property("spring.datasource.hikari.connection-init-sql", "set names utf8mb3");
    run(service -> {
      service.commit(() -> service.append("anna 😀", "smiles"));
      assertEquals(List.of("smiles"), service.sent());
      assertEquals(6, service.count("char_length(key_name) from bowline_key_sequence"));
    });
  }

  /** Another transaction changes the row during each of its first calls. */
  static class Reservations {
    final AtomicInteger conflicts = new AtomicInteger();
    private final EntityManager entities;
    private final DataSource database;

    Reservations(EntityManagerFactory factory, DataSource database) {
      this.entities = entitiesOf(factory);
      this.database = database;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", deadLetters = "dead", inbox = true)
    void reserve(String order) throws SQLException {
      entities.find(Stock.class, 1L).reserved++;
      if (conflicts.getAndDecrement() > 0) {
        try (Connection other = database.getConnection();
            var update = other.createStatement()) {
          update.execute("update stock set version = version + 1");
        }
      }
    }
  }

  /** Its first call loses the connection, and takes that for a missing row. */
  static class Lookups {
    private final AtomicInteger calls = new AtomicInteger();
    private final EntityManager entities;
    private final DataSource database;

    Lookups(EntityManagerFactory factory, DataSource database) {
      this.entities = entitiesOf(factory);
      this.database = database;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", deadLetters = "dead", inbox = true)
    void reserve(String order) throws SQLException {
      if (calls.getAndIncrement() == 0) {
        breakConnection();
      }
      findStock().orElseThrow(() -> new Unprocessable("There is no stock")).reserved++;
    }

    /** HikariCP does not know H2's error for a closed connection, and would lend it out again. */
    private void breakConnection() throws SQLException {
      DataSourceUtils.getConnection(database).unwrap(Connection.class).close();
      HikariDataSource pool = database.unwrap(HikariDataSource.class);
      if (pool.getJdbcUrl().startsWith("jdbc:h2:")) {
        pool.getHikariPoolMXBean().softEvictConnections();
      }
    }

    /** Hibernate 7 returns null by itself where Hibernate 6 throws. */
    private Optional<Stock> findStock() {
      try {
        return Optional.ofNullable(entities.find(Stock.class, 1L));
      } catch (PersistenceException _) {
        return Optional.empty();
      }
    }
  }

  @Test
  void aListenerThatGivesUpOnABrokenConnectionIsCalledAgain() {
    shop.with(Lookups.class).property("bowline.listener.retry.attempts", "1");
    run(this::assertOneOrderIsReserved);
  }

  private void assertOneOrderIsReserved(Service service) {
    service.commit(() -> service.append("order"));
    assertEquals(List.of("order"), service.sent());
    Patience.until("it is settled", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
    assertEquals(List.of(), shop.broker.stored("dead"));
    assertEquals(1, service.count("reserved from stock"));
  }

  private void assertReservedAfter(int conflicts) {
    shop.with(Reservations.class).property("bowline.listener.retry.attempts", "1");
    run(service -> {
      service.context.getBean(Reservations.class).conflicts.set(conflicts);
      assertOneOrderIsReserved(service);
      if (database.equals("MariaDB")) {
        assertSessionsAreRestored(service.context.getBean(DataSource.class), POOL_SIZE);
      }
    });
  }

  /** Holds each connection while it borrows the next, so that it sees all of them. */
  private static void assertSessionsAreRestored(DataSource pool, int connections) {
    try (Connection connection = pool.getConnection();
        var statement = connection.createStatement();
        var row = statement.executeQuery("select @@session.wait_timeout = @@global.wait_timeout")) {
      assertTrue(row.next() && row.getBoolean(1), "the inbox has left its idle limit");
      if (connections > 1) {
        assertSessionsAreRestored(pool, connections - 1);
      }
    } catch (SQLException failure) {
      throw new AssertionError(failure);
    }
  }

  /** More than one call repeats, so the message is postponed too. */
  @Test
  void versionConflictsUseNoAttempt() {
    assertReservedAfter(7);
  }

  @Test
  void anInboxWorksIfHibernateReleasesItsConnections() {
    shop.property(
        "spring.jpa.properties.hibernate.connection.handling_mode",
        "DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION");
    assertReservedAfter(0);
  }
}
