// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.HandleContext;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.engine.transaction.append.TransactionTracker;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import jakarta.persistence.Version;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A listener with {@code messages-per-transaction}, with JPA on PostgreSQL. */
final class SharedTransactionsIT {
  private static final String GROUP = "beans";
  private static final String ANSWERS = "answers";
  private static final int ORDERS = 12;
  private static final int KEYS = 3;
  private static final int BAD = 5;

  @BowlineEvent(topic = Shop.TOPIC, type = "shared.ordered")
  record Ordered(int number) {}

  @BowlineEvent(topic = ANSWERS, type = "shared.booked", key = "book")
  record Booked(String book, int number) {}

  /** An event within the service. */
  record Saved(Booking booking) {}

  /** The effect of an order. */
  @Entity(name = "booking")
  static class Booking {
    @Id int id;
    int attempt;
    long tx;

    @Column(length = 20)
    String note = "";
  }

  /** A row that orders lock optimistically. */
  @Entity(name = "ledger")
  static class Ledger {
    @Id int id;
    @Version int version;
  }

  static class Telemetry {
    @Bean
    MeterRegistry meters() {
      return new SimpleMeterRegistry();
    }

    @Bean
    ObservationRegistry observations(MeterRegistry meters) {
      ObservationRegistry registry = ObservationRegistry.create();
      registry
          .observationConfig()
          .observationHandler(
              DefaultMeterObservationHandler.builder(meters)
                  .includeActiveObservationLongTaskTimer(true)
                  .build());
      return registry;
    }

    @Bean
    HandlerInterceptor mdc() {
      return HandlerInterceptor.mdc("number");
    }

    @Bean
    Predicate<Received> wanted() {
      return message -> !message.headers().containsKey("unwanted");
    }
  }

  /** What the listener does after it has saved its booking, and what its event listeners do. */
  static class Steps {
    volatile BiConsumer<Booking, Received> listener = (_, _) -> {};
    volatile Consumer<Booking> beforeCommit = _ -> {};
    volatile Consumer<Booking> afterCommit = _ -> {};

    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    void before(Saved saved) {
      beforeCommit.accept(saved.booking);
    }

    @TransactionalEventListener
    void after(Saved saved) {
      afterCommit.accept(saved.booking);
    }
  }

  static class Bookings {
    private final ApplicationContext context;
    private final EntityManager entities;

    Bookings(ApplicationContext context, EntityManagerFactory factory) {
      this.context = context;
      this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
    }

    @Transactional
    @BowlineListener(group = GROUP, deadLetters = "dead", inbox = true, filter = "wanted")
    public void book(Ordered order, Received message) {
      Booking booking = new Booking();
      booking.id = order.number;
      booking.attempt = message.attempt();
      booking.tx =
          Objects.requireNonNull(
              context
                  .getBean(JdbcTemplate.class)
                  .queryForObject("select txid_current()", Long.class));
      entities.persist(booking);
      context.publishEvent(new Saved(booking));
      context.getBean(Steps.class).listener.accept(booking, message);
    }
  }

  private final Shop shop =
      new Shop(true)
          .with(Telemetry.class)
          .with(Steps.class)
          .with(Bookings.class)
          .property("spring.datasource.url", emptySchema())
          .property("spring.datasource.hikari.minimum-idle", "1")
          .property("bowline.create-tables", "always")
          .property("bowline.topics[0].lanes", "1")
          .property("bowline.topics[0].dead-letters", "dead")
          .property("bowline.topics[1].name", ANSWERS)
          .property("bowline.topics[1].groups", "readers")
          .property("bowline.listener.auto-startup", "false")
          .property("bowline.listener.concurrency", "1")
          .property("bowline.listener.retry.attempts", "2")
          .property("bowline.listener.retry.backoff", "1ms")
          .property("bowline.listener.messages-per-transaction", "16");

  private static String emptySchema() {
    String name = "shared_" + UUID.randomUUID().toString().replace("-", "");
    String address = Servers.postgres().address();
    new JdbcTemplate(new DriverManagerDataSource(address)).execute("create schema " + name);
    return address + "&currentSchema=" + name;
  }

  private static Message order(int number) {
    return Message.to(Shop.TOPIC)
        .key("customer-" + number % KEYS)
        .type("shared.ordered")
        .header("number", Integer.toString(number))
        .text("{\"number\":" + number + "}");
  }

  private static List<Message> orders() {
    return new ArrayList<>(IntStream.range(0, ORDERS).mapToObj(number -> order(number)).toList());
  }

  /** What the tests use of a running service. */
  private final class Service {
    final ApplicationContext context;
    final Steps steps;
    final JdbcTemplate jdbc;
    final EntityManager entities;

    Service(ApplicationContext context) {
      this.context = context;
      steps = context.getBean(Steps.class);
      jdbc = context.getBean(JdbcTemplate.class);
      entities =
          SharedEntityManagerCreator.createSharedEntityManager(
              context.getBean(EntityManagerFactory.class));
    }

    /** Starts the listener when all messages wait, and returns when they are acknowledged. */
    void handle(List<Message> backlog) {
      backlog.forEach(message -> context.getBean(BowlineSender.class).send(message).join());
      context.getBean(ListenerRegistry.class).start(GROUP);
      Patience.until("all are settled", () -> shop.broker.unaccepted(Shop.TOPIC, GROUP) == 0);
    }

    void append(String text) {
      context.getBean(TransactionalOutbox.class).append(ANSWERS, "all", text);
    }

    List<Integer> numbers(String query) {
      return jdbc.query("select " + query, (row, _) -> row.getInt(1));
    }

    List<String> answers() {
      Patience.until("all is sent", () -> numbers("1 from bowline_outbox").isEmpty());
      return texts(ANSWERS);
    }

    long calls(String outcome) {
      return timers("bowline.consumer.calls", "outcome", outcome);
    }

    long timers(String name, String... tags) {
      return context.getBean(MeterRegistry.class).find(name).tags(tags).timers().stream()
          .mapToLong(Timer::count)
          .sum();
    }

    /** The number of the message that the MDC names, and of the one that is observed. */
    String scope() {
      var observed = context.getBean(ObservationRegistry.class).getCurrentObservation();
      HandleContext call = (HandleContext) Objects.requireNonNull(observed).getContext();
      return MDC.get("number") + " " + call.message().headers().get("number");
    }
  }

  private List<String> texts(String topic) {
    return shop.broker.stored(topic).stream().map(one -> new String(one.body(), UTF_8)).toList();
  }

  private void run(Consumer<Service> test) {
    shop.run(context -> test.accept(new Service(context)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBacklogSharesATransactionAndALoneMessageDoesNotWait(boolean flag) {
    if (!flag) {
      shop.with(WithoutFlag.class);
    }
    run(service -> {
      service.handle(orders());
      assertEquals(List.of(ORDERS), service.numbers("count(*) from booking"));
      assertEquals(List.of(1), service.numbers("count(distinct tx) from booking"));
      service.handle(List.of(order(ORDERS)));
      assertEquals(List.of(2), service.numbers("count(distinct tx) from booking"));
    });
  }

  @Test
  void aRateLimitIsRefusedAndTheListenerStillStarts() {
    run(service -> {
      var endpoint = new BowlineListenersEndpoint(service.context.getBean(ListenerRegistry.class));
      assertEquals(400, endpoint.change("beans", "7", "10", null).getStatus());
      service.handle(orders());
      assertTrue(endpoint.read().toString().contains("concurrency=1, paused=false"));
    });
  }

  @Test
  void withOneMessagePerTransactionNothingIsShared() {
    shop.property("bowline.listeners.beans.messages-per-transaction", "1");
    run(service -> {
      service.handle(orders());
      assertEquals(List.of(ORDERS), service.numbers("count(distinct tx) from booking"));
    });
  }

  enum Fault {
    UNDECODABLE,
    UNKNOWN_TYPE,
    UNPROCESSABLE,
    THROWS,
    ROLLBACK_ONLY,
    CAUGHT_SQL_ERROR,
    IN_EVENT_LISTENER,
    AT_FLUSH,
    AT_COMMIT
  }

  private static void cause(Fault fault, Booking booking, Service service) {
    switch (fault) {
      case UNPROCESSABLE -> throw new Unprocessable("no such bean");
      case THROWS -> throw new IllegalStateException("out of beans");
      case ROLLBACK_ONLY -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
      case CAUGHT_SQL_ERROR ->
          assertThat(catchThrowable(() -> service.jdbc.execute("select 1 / 0"))).isNotNull();
      case AT_FLUSH -> booking.note = "longer than the column of its table";
      case AT_COMMIT -> service.jdbc.execute("insert into checked_late values (1), (1)");
      case UNDECODABLE, UNKNOWN_TYPE, IN_EVENT_LISTENER -> {}
    }
  }

  @ParameterizedTest
  @EnumSource
  void aBadMessageFailsAloneAndEachKeyKeepsItsOrder(Fault fault) {
    List<Message> backlog = orders();
    if (fault == Fault.UNDECODABLE) {
      backlog.set(BAD, order(BAD).text("{"));
    } else if (fault == Fault.UNKNOWN_TYPE) {
      backlog.set(BAD, order(BAD).type("shared.unknown"));
    }
    run(service -> {
      service.jdbc.execute(
          "create table checked_late (id int unique deferrable initially deferred)");
      service.steps.listener =
          (booking, _) -> {
            service.append(Integer.toString(booking.id));
            if (booking.id == BAD) {
              cause(fault, booking, service);
            }
          };
      service.steps.beforeCommit =
          booking -> assertFalse(booking.id == BAD && fault == Fault.IN_EVENT_LISTENER);
      service.handle(backlog);

      List<Integer> good = IntStream.range(0, ORDERS).filter(n -> n != BAD).boxed().toList();
      assertEquals(List.of(new String(backlog.get(BAD).body(), UTF_8)), texts("dead"));
      assertEquals(good, service.numbers("id from booking where attempt = 1 order by id"));
      assertThat(service.numbers("distinct tx from booking")).hasSizeLessThan(good.size());
      List<Integer> answers = service.answers().stream().map(Integer::valueOf).toList();
      assertThat(answers).containsExactlyInAnyOrderElementsOf(good);
      for (int key = 0; key < KEYS; key++) {
        int own = key;
        assertThat(answers.stream().filter(number -> number % KEYS == own)).isSorted();
      }
    });
  }

  @Test
  void eachMessageFindsTheEarlierOnesWrittenAndTheSessionEmpty() {
    run(service -> {
      List<Booking> earlier = new CopyOnWriteArrayList<>();
      List<String> seen = new CopyOnWriteArrayList<>();
      service.steps.listener =
          (booking, _) -> {
            seen.add(
                service.numbers("id from booking").size()
                    + " "
                    + earlier.stream().anyMatch(service.entities::contains));
            earlier.add(booking);
          };
      service.handle(orders());
      assertEquals(IntStream.range(0, ORDERS).mapToObj(n -> n + " false").toList(), seen);
    });
  }

  @Test
  void aForcedIncrementOfAVersionIsWrittenForEachMessage() {
    run(service -> {
      service.jdbc.update("insert into ledger (id, version) values (1, 0)");
      service.steps.listener =
          (_, _) -> service.entities.find(Ledger.class, 1, LockModeType.OPTIMISTIC_FORCE_INCREMENT);
      service.handle(orders());
      assertEquals(List.of(ORDERS), service.numbers("version from ledger"));
    });
  }

  @Test
  void anOptimisticLockNoticesAChangeByAnotherTransaction() {
    run(service -> {
      service.jdbc.update("insert into ledger (id, version) values (1, 0)");
      AtomicInteger calls = new AtomicInteger();
      service.steps.listener =
          (booking, _) -> {
            Ledger ledger = service.entities.find(Ledger.class, 1, LockModeType.OPTIMISTIC);
            booking.note = "version " + ledger.version;
            if (calls.getAndIncrement() == 0) {
              CompletableFuture.runAsync(
                      () -> service.jdbc.update("update ledger set version = 1"),
                      task -> new Thread(task).start())
                  .join();
            }
          };
      service.handle(orders());
      assertThat(service.numbers("id from booking where note = 'version 1'")).hasSize(ORDERS);
    });
  }

  @Test
  void theSecondLevelCacheKeepsNoRowThatWasRolledBack() {
    String jpa = "spring.jpa.properties.";
    shop.property(jpa + "jakarta.persistence.sharedCache.mode", "ALL")
        .property(jpa + "hibernate.cache.region.factory_class", MapCache.class.getName())
        .property(jpa + "hibernate.cache.default_cache_concurrency_strategy", "read-write");
    run(service -> {
      service.steps.listener =
          (booking, _) -> {
            if (booking.id == ORDERS - 1) {
              throw new Unprocessable("after the other messages");
            }
            if (service.entities.find(Ledger.class, booking.id % KEYS) == null) {
              service.jdbc.update("insert into ledger values (?, 0)", booking.id % KEYS);
            }
          };
      service.handle(orders());
      assertEquals(List.of(0, 1, 2), service.numbers("id from ledger order by id"));
    });
  }

  @Test
  void appendsEventsAndTheirListenersKeepTheOrderOfSeparateTransactions() {
    run(service -> {
      List<String> expected = new CopyOnWriteArrayList<>();
      service.steps.listener =
          (booking, _) -> {
            service.append("first " + booking.id);
            service.context.publishEvent(new Booked("all", booking.id));
            expected.add("first " + booking.id);
            expected.add("{\"book\":\"all\",\"number\":" + booking.id + "}");
            expected.add("last " + booking.id);
          };
      service.steps.beforeCommit =
          booking -> {
            booking.note = "noted";
            service.append("last " + booking.id);
          };
      service.handle(orders());
      assertThat(service.answers()).hasSize(3 * ORDERS).isEqualTo(expected);
      assertThat(service.numbers("id from booking where note = 'noted'")).hasSize(ORDERS);
    });
  }

  @Test
  void theListenerAndItsCallbacksRunInTheScopeOfTheirMessage() {
    run(service -> {
      List<String> seen = new CopyOnWriteArrayList<>();
      Consumer<Booking> note = booking -> seen.add(booking.id + " " + service.scope());
      service.steps.listener = (booking, _) -> note.accept(booking);
      service.steps.beforeCommit = note;
      service.steps.afterCommit = note;
      service.handle(orders());
      assertThat(seen).hasSize(3 * ORDERS).allMatch(one -> one.matches("(\\d+) \\1 \\1"));
    });
  }

  @Test
  void aCallbackThatFailsAfterTheCommitSkipsNoOther() {
    run(service -> {
      List<Integer> called = new CopyOnWriteArrayList<>();
      service.steps.listener =
          (booking, _) ->
              TransactionSynchronizationManager.registerSynchronization(
                  new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                      called.add(booking.id);
                      assertFalse(booking.id == BAD);
                    }
                  });
      service.handle(orders());
      assertThat(called).hasSize(ORDERS).doesNotHaveDuplicates();
    });
  }

  @Test
  void duplicatesAndUnwantedMessagesAreSkippedAndEachMessageIsCounted() {
    List<Message> backlog = orders();
    backlog.add(order(ORDERS).header("unwanted", "yes"));
    backlog.add(order(ORDERS + 1).id("twice"));
    backlog.add(order(ORDERS + 1).id("twice"));
    run(service -> {
      service.handle(backlog);
      assertEquals(List.of(ORDERS + 1), service.numbers("count(*) from booking"));
      assertEquals(ORDERS + 1, service.calls("succeeded"));
      assertEquals(2, service.calls("skipped"));
      assertEquals(0, service.calls("failed"));
      assertEquals(backlog.size(), service.timers("bowline.consumer.queue"));
      assertEquals(backlog.size(), service.timers("bowline.process"));
    });
  }

  /** Its commit would record the later messages, which the failure would then leave unhandled. */
  @Test
  void aSecondTransactionManagerCannotCommitTheRecordsOfOtherMessages() {
    run(service -> {
      var other = new DataSourceTransactionManager(service.context.getBean(DataSource.class));
      service.context.getBean(TransactionTracker.class).postProcessBeforeInitialization(other, "");
      service.steps.listener =
          (booking, _) -> {
            if (booking.id == BAD) {
              new TransactionTemplate(other).executeWithoutResult(_ -> {});
              throw new Unprocessable("after the other commit");
            }
          };
      service.handle(orders());
      assertThat(service.numbers("id from booking where id <> " + BAD)).hasSize(ORDERS - 1);
    });
  }

  @Test
  void theWorkOfASecondManagerIsStoredOnceForEachMessage() {
    run(service -> {
      var other = new DataSourceTransactionManager(service.context.getBean(DataSource.class));
      service.context.getBean(TransactionTracker.class).postProcessBeforeInitialization(other, "");
      service.jdbc.execute("create table audit (id int)");
      service.steps.listener =
          (booking, _) ->
              new TransactionTemplate(other)
                  .executeWithoutResult(
                      _ -> service.jdbc.update("insert into audit values (?)", booking.id));
      service.handle(orders());
      assertThat(service.numbers("id from audit")).hasSize(ORDERS).doesNotHaveDuplicates();
    });
  }

  static class AwareCaches {
    @Bean
    CacheManager caches() {
      return new TransactionAwareCacheManagerProxy(new ConcurrentMapCacheManager());
    }
  }

  /** Counts the orders in the cache, and returns how often the listener was called. */
  private static int countOrdersIn(CacheManager caches, Service service) {
    Cache cache = Objects.requireNonNull(caches.getCache("orders"));
    cache.put("count", 0);
    AtomicInteger calls = new AtomicInteger();
    service.steps.listener =
        (_, _) -> {
          calls.incrementAndGet();
          cache.put("count", Objects.requireNonNull(cache.get("count", Integer.class)) + 1);
        };
    service.handle(orders());
    assertEquals(ORDERS, cache.get("count", Integer.class));
    return calls.get();
  }

  @Test
  void withATransactionAwareCacheManagerEachMessageHasItsOwnTransaction() {
    shop.with(AwareCaches.class);
    run(service ->
        assertEquals(ORDERS, countOrdersIn(service.context.getBean(CacheManager.class), service)));
  }

  @Test
  void aTransactionAwareCacheThatIsNoBeanIsNotReadStaleEither() {
    run(service ->
        assertThat(countOrdersIn(new AwareCaches().caches(), service)).isGreaterThan(ORDERS));
  }

  @Test
  void withAPlainCacheManagerMessagesShareTransactions() {
    shop.with(ConcurrentMapCacheManager.class);
    run(service -> {
      assertEquals(ORDERS, countOrdersIn(service.context.getBean(CacheManager.class), service));
      assertThat(service.numbers("distinct tx from booking")).hasSizeLessThan(ORDERS);
    });
  }

  /** Hides the driver, so the inbox has no flag, as before PostgreSQL 14 and with some poolers. */
  static class WithoutFlag implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (!(bean instanceof DataSource || bean instanceof Connection)) {
        return bean;
      }
      MethodInterceptor hiding =
          call -> {
            if (call.getMethod().getName().equals("unwrap")
                && String.valueOf(call.getArguments()[0]).contains("org.postgresql")) {
              throw new SQLException("The driver is hidden");
            }
            Object result = call.proceed();
            return call.getMethod().getName().equals("getConnection")
                ? postProcessAfterInitialization(Objects.requireNonNull(result), name)
                : result;
          };
      ProxyFactory proxy = new ProxyFactory(bean);
      proxy.addAdvice(hiding);
      return proxy.getProxy();
    }
  }

  @ParameterizedTest
  @CsvSource({"false, true", "true, true", "true, false"})
  void aCommitByTheListenerNeitherLosesNorRepeatsOtherMessages(boolean caught, boolean flag) {
    if (!flag) {
      shop.with(WithoutFlag.class);
    }
    run(service -> {
      service.jdbc.execute("create table audit (id int)");
      service.steps.listener =
          (booking, _) -> {
            if (booking.id == BAD) {
              throw new Unprocessable("after the commits of other messages");
            }
            service.jdbc.update("insert into audit values (?)", booking.id);
            try {
              service.jdbc.execute("commit");
            } catch (DataAccessException refused) {
              if (!caught) {
                throw refused;
              }
            }
          };
      service.handle(orders());
      List<Integer> good = IntStream.range(0, ORDERS).filter(n -> n != BAD).boxed().toList();
      assertEquals(good, service.numbers("id from audit order by id"));
      assertEquals(good, service.numbers("id from booking where attempt = 1 order by id"));
      assertThat(texts("dead")).hasSize(1);
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "16"})
  void aCommitByTheListenerStoresItsAppendOnce(String messagesPerTransaction) {
    shop.property("bowline.listeners.beans.messages-per-transaction", messagesPerTransaction);
    run(service -> {
      service.steps.listener =
          (booking, _) -> {
            service.append(Integer.toString(booking.id));
            if (booking.id == BAD) {
              service.jdbc.execute("commit");
            }
          };
      service.handle(orders());
      assertThat(service.answers()).hasSize(ORDERS).doesNotHaveDuplicates();
      assertEquals(List.of(), texts("dead"));
      assertEquals(List.of(ORDERS), service.numbers("count(*) from bowline_inbox"));
    });
  }

  @Test
  void aMessageThatIsPostponedUntilALaterKeyIsHandledStallsNoOther() {
    run(service -> {
      service.steps.listener =
          (booking, _) -> {
            if (booking.id == 0 && service.numbers("id from booking where id = 11").isEmpty()) {
              throw new Postponed("order 11 is missing");
            }
          };
      service.handle(orders());
      assertThat(service.numbers("id from booking where attempt = 1")).hasSize(ORDERS);
    });
  }

  @Test
  void aLockedTablePostponesTheMessagesWhoseEntitiesAreFlushedAtTheCommit() {
    run(service -> {
      DataSource database = service.context.getBean(DataSource.class);
      try (Connection session = database.getConnection();
          Statement migration = session.createStatement();
          ConnectionLog log = new ConnectionLog()) {
        session.setAutoCommit(false);
        migration.execute("lock table booking");
        service.steps.listener = (_, _) -> service.jdbc.execute("set local lock_timeout = '1ms'");
        orders().forEach(one -> service.context.getBean(BowlineSender.class).send(one).join());
        service.context.getBean(ListenerRegistry.class).start(GROUP);

        Patience.until("they wait", () -> log.all().contains("waits for a lock"), log::all);
        session.rollback();
      } catch (SQLException failure) {
        throw new AssertionError(failure);
      }
      service.handle(List.of());
      assertThat(service.numbers("id from booking where attempt = 1")).hasSize(ORDERS);
    });
  }

  @ParameterizedTest
  @CsvSource({
    "false, 16, true, false",
    "true, 1, true, false",
    "true, 16, false, false",
    "true, 16, true, true"
  })
  void onlyAnImmediateAppendInASharedTransactionIsLogged(
      String immediate, String shared, boolean appends, boolean isLogged) {
    // The warning is throttled for each topic, which the other tests share.
    String topic = "topic-" + UUID.randomUUID();
    shop.with(Answering.class)
        .property("questions", topic)
        .property("bowline.outbox.immediate-appends", immediate)
        .property("bowline.listeners.answering.messages-per-transaction", shared);
    try (ConnectionLog log = new ConnectionLog()) {
      shop.run(context -> {
        context.getBean(ListenerRegistry.class).start("answering");
        context.getBean(BowlineSender.class).send(topic, "anna", String.valueOf(appends)).join();
        Patience.until("it is handled", () -> shop.broker.unaccepted(topic, "answering") == 0);
      });
      assertEquals(
          isLogged, log.all().contains(topic + " has messages-per-transaction, and its appends"));
    }
  }

  record Answering(TransactionalOutbox outbox) {
    @BowlineListener(topic = "${questions}", group = "answering", inbox = true)
    void answer(String appends) {
      if (Boolean.parseBoolean(appends)) {
        outbox.append(ANSWERS, "all", "answer");
      }
    }
  }
}
