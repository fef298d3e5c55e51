// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogAdvice.Limit;
import io.bowline.backlog.BacklogAlert;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A flash sale, handled as {@code docs/guides/backlog.md} says, on each real broker. */
@Tag("long")
final class FlashSaleIT {
  private static final int POOL_SIZE = 10;
  private static final int FIRST_CONCURRENCY = 2;
  private static final int BURST = 900;
  private static final int SHED_ABOVE = 1_500;
  private static final int PORTION = 250;
  private static final long CALL_MILLIS = 400;

  private final String name = "sale" + UUID.randomUUID().toString().substring(0, 8);
  private final String billing = name + "-billing";
  private final String archive = name + "-archive";
  private final String later = name + "-later";
  private final TopicSpec topic = TopicSpec.of(name).groups(billing, archive);
  private final String database = Servers.postgres().address();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final CountDownLatch peakEnded = new CountDownLatch(1);
  private final Set<Integer> billed = ConcurrentHashMap.newKeySet();
  private final Queue<Integer> archived = new ConcurrentLinkedQueue<>();
  private final List<Member> members = new ArrayList<>();
  private int sentCount;

  /** One instance of the billing service, with its own connections. */
  private final class Member {
    final HikariDataSource pool = new HikariDataSource();
    final AtomicInteger running = new AtomicInteger();
    final List<BacklogAlert> alerts = new CopyOnWriteArrayList<>();
    final Bowline bowline;
    final JdbcInbox inbox;
    final ReliableConsumer consumer;

    Member(String address) {
      pool.setJdbcUrl(database);
      pool.setMaximumPoolSize(POOL_SIZE);
      pool.setMinimumIdle(1);
      JdbcSchema.of(pool).create();
      inbox = JdbcInbox.in(pool, billing).open();
      bowline = Bowline.at(address).connectTimeout(Patience.connect()).metrics(meters).connect();
      consumer =
          bowline
              .consumer(topic, billing)
              .concurrency(FIRST_CONCURRENCY)
              .lagEvery(Duration.ofSeconds(1))
              .onBacklog(BacklogPolicy.above(400).drainWithin(Duration.ofSeconds(30)), alerts::add)
              .shed(
                  BacklogPolicy.above(SHED_ABOVE),
                  message -> message.key().orElse("").startsWith("news"),
                  later)
              .start(inbox.handler(this::bill));
      members.add(this);
    }

    private void bill(Received message, Connection connection) throws Exception {
      int number = Integer.parseInt(message.text());
      running.incrementAndGet();
      try (PreparedStatement insert =
          connection.prepareStatement(
              "insert into " + name + " (number, customer) values (?, ?)")) {
        var _ = peakEnded.await(CALL_MILLIS, TimeUnit.MILLISECONDS); // a slow dependency
        insert.setInt(1, number);
        insert.setString(2, message.key().orElseThrow());
        insert.execute();
        billed.add(number);
      } finally {
        running.decrementAndGet();
      }
    }

    BacklogAdvice awaitAdvice(Limit limit) {
      List<BacklogAdvice> found = new ArrayList<>();
      Patience.until(
          "the advice is " + limit,
          () ->
              consumer
                  .backlogAdvice()
                  .filter(advice -> advice.limit() == limit)
                  .map(found::add)
                  .orElse(false),
          consumer::backlogAdvice);
      return found.getFirst();
    }

    void leave() {
      bowline.close();
      inbox.close();
      pool.close();
    }
  }

  @AfterEach
  void close() {
    members.forEach(Member::leave);
  }

  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq", "rocketmq"})
  void aSaleNeedsNoRestartAndEachEffectHappensOnce(String broker) throws SQLException {
    String address =
        switch (broker) {
          case "kafka" -> Servers.kafka().address();
          case "rabbitmq" -> Servers.rabbitmq().address();
          default -> Servers.rocketmq().address();
        };
    try (Bowline shop = Patience.connect(address);
        Connection connection = DriverManager.getConnection(database);
        Statement ledger = connection.createStatement()) {
      ledger.execute("create table " + name + " (turn serial, number int, customer text)");
      shop.admin().ensure(topic);
      shop.admin().ensure(TopicSpec.of(later).groups(TopicSpec.replayGroup(billing)));
      ReliableProducer producer = shop.producer("shop").maxBlock(Patience.limit()).open();
      ReliableConsumer bystander =
          shop.consumer(topic, archive)
              .start(message -> archived.add(Integer.valueOf(message.text())));
      Member first = new Member(address);

      passQuietTime(producer, first);
      followAdviceAfterBurst(producer, first);
      addMembers(producer, address);
      shedAtPeak(producer, shop);
      replayInPortions(address, shop);
      removeMembersUnderTraffic(producer, shop);

      awaitDrained(shop, archive);
      Patience.until("all is archived", () -> archived.size() >= sentCount);
      assertEquals(
          IntStream.range(0, sentCount).boxed().toList(), archived.stream().sorted().toList());
      assertEquals(List.of(), bystander.gaps());
      first.consumer.close();
      assertEachEffectOnceAndInOrder(ledger);
    }
  }

  /** Sends orders of 301 customers; every third message is a newsletter with a key of its own. */
  private void send(ReliableProducer producer, int count) {
    IntStream.range(sentCount, sentCount + count)
        .mapToObj(n ->
            producer.send(
                Message.to(name)
                    .key(n % 3 == 0 ? "news" + n : "customer" + n % 301)
                    .text(Integer.toString(n))))
        .toList()
        .forEach(CompletableFuture::join);
    sentCount += count;
  }

  private double count(String counter, String... tags) {
    return meters.find("bowline.consumer." + counter).tags(tags).counters().stream()
        .mapToDouble(Counter::count)
        .sum();
  }

  private void passQuietTime(ReliableProducer producer, Member member) {
    for (int check = 0; check < 8; check++) {
      Optional<Instant> before = member.consumer.backlog().at();
      send(producer, 1);
      Patience.until(
          "the backlog is checked again",
          () -> billed.size() == sentCount && !member.consumer.backlog().at().equals(before));
    }
    assertEquals(Optional.empty(), member.consumer.backlogAdvice());
  }

  private void followAdviceAfterBurst(ReliableProducer producer, Member member) {
    send(producer, BURST);
    BacklogAdvice advice = member.awaitAdvice(Limit.WORKERS);
    assertTrue(advice.text().contains("below the size of the pool"), advice::text);
    Patience.until("the listener is called", () -> !member.alerts.isEmpty());
    assertTrue(
        Set.of(Limit.UNKNOWN, Limit.WORKERS).contains(member.alerts.getFirst().advice().limit()),
        member.alerts::toString);

    double revoked = count("lanes", "change", "revoked");
    int raised = Math.min(FIRST_CONCURRENCY + advice.moreWorkers().orElseThrow(), POOL_SIZE - 2);
    member.consumer.setConcurrency(raised);
    Patience.until("the added handlers work", () -> member.running.get() == raised);
    member.consumer.setRateLimit(2);
    member.awaitAdvice(Limit.HELD_BACK);
    member.consumer.removeRateLimit();
    Patience.until("all handlers work again", () -> member.running.get() == raised);
    assertEquals(revoked, count("lanes", "change", "revoked"));
    assertEquals(1, member.alerts.size());
  }

  private void addMembers(ReliableProducer producer, String address) {
    List<Member> added = List.of(new Member(address), new Member(address));
    Patience.until(
        "the added members work",
        () -> {
          send(producer, Math.max(0, BURST - (sentCount - billed.size())));
          return added.stream().allMatch(one -> one.running.get() == FIRST_CONCURRENCY);
        });
  }

  private void shedAtPeak(ReliableProducer producer, Bowline shop) {
    send(producer, SHED_ABOVE);
    Patience.until("newsletters are shed", () -> count("shed") >= 20);
    peakEnded.countDown();
    awaitDrained(shop, billing);
    assertTrue(billed.size() < sentCount);
  }

  private void awaitDrained(Bowline shop, String group) {
    Patience.until(
        group + " has no backlog", () -> shop.admin().backlog(name, group).messages() == 0);
    Patience.until(
        "no member holds messages",
        () -> members.stream().allMatch(one -> one.consumer.backlog().held() == 0));
  }

  private void replayInPortions(String address, Bowline shop) {
    long replayed;
    do {
      Shell.Result replay =
          Shell.run(
              Shell.patient(
                  "dead-letters",
                  "replay",
                  address,
                  later,
                  billing,
                  "--all",
                  "--json",
                  "--limit=" + PORTION));
      assertEquals(ExitStatus.OK, replay.status(), replay::toString);
      assertFalse(replay.toString().contains("also reaches"), replay::toString);
      replayed = replay.json().findPath("REPLAYED").asLong();
      awaitDrained(shop, billing);
    } while (replayed == PORTION);
    Patience.until("the newsletters are handled", () -> billed.size() == sentCount, billed::size);
  }

  private void removeMembersUnderTraffic(ReliableProducer producer, Bowline shop) {
    Patience.until(
        "shedding has ended",
        () -> members.stream().allMatch(one -> one.consumer.backlogAdvice().isEmpty()));
    members.getFirst().consumer.setConcurrency(FIRST_CONCURRENCY);
    while (members.size() > 1) {
      send(producer, 100);
      members.remove(1).leave();
    }
    Patience.until("all is billed", () -> billed.size() == sentCount, billed::size);
    awaitDrained(shop, billing);
  }

  private void assertEachEffectOnceAndInOrder(Statement ledger) throws SQLException {
    Map<String, Integer> lastByCustomer = new HashMap<>();
    int rowCount = 0;
    try (ResultSet rows =
        ledger.executeQuery("select customer, number from " + name + " order by turn")) {
      for (; rows.next(); rowCount++) {
        Integer before = lastByCustomer.put(rows.getString(1), rows.getInt(2));
        assertTrue(
            before == null || before < rows.getInt(2), rows.getInt(2) + " follows " + before);
      }
    }
    assertEquals(sentCount, rowCount);
  }
}
