// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.OK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.reconcile.ReconcileBrokersIT.Broker;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcDeadLetterRecords;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.ReleasedBuild;
import io.bowline.testkit.servers.JavaCommand;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Neither {@code bowline reconcile} nor a service's own check raises a false alarm for three
 * replicas that send, relay and bill orders while both purges run. Some orders are filtered, become
 * dead letters, are discarded or wait in a retry store. A backlog forms, a new group starts, and a
 * member and a relay of the last release join.
 */
@Tag("long")
final class ReconcileHealthyServiceIT {

  private static final int RUNS = 20;
  private static final int REPLICAS = 3;

  /** The outbox keeps about so many orders, and the inbox remembers twice as many. */
  private static final int KEPT_ORDERS = 400;

  private final List<AutoCloseable> replicas = new ArrayList<>();
  private final ScheduledExecutorService background = Executors.newScheduledThreadPool(2);
  private final List<ReliableConsumer> members = new ArrayList<>();
  private final List<MeterRegistry> registries = new ArrayList<>();
  private final AtomicLong placed = new AtomicLong();
  private final AtomicLong purgedMessages = new AtomicLong();
  private final AtomicLong purgedInboxRows = new AtomicLong();

  @AfterEach
  void stopTheBackground() {
    background.shutdownNow();
  }

  @ParameterizedTest
  @EnumSource
  void everyRunIsClean(Broker broker) throws Exception {
    ReleasedBuild.requireFolder();
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(broker.address(), database, database)) {
      shop.open(4);
      JdbcInbox inbox = openInbox(shop, shop.group);
      try {
        startReplicas(shop, inbox);
        List<Future<?>> work =
            List.of(every(200, () -> placeOrders(shop)), every(300, () -> purge(shop, inbox)));
        Patience.until(
            "both purges have deleted rows",
            () -> purgedMessages.get() > 0 && purgedInboxRows.get() > 0);
        long purgedBefore = purgedInboxRows.get();
        int runsWithAppliedOrders = 0;

        for (int run = 0; run < RUNS; run++) {
          long placedBefore = placed.get();
          changeTheDay(shop, run);
          Result result = reconcile(shop, broker);
          awaitNextOwnCheck(shop);
          assertEquals(
              Set.of(0.0),
              readGauges(shop.group),
              () ->
                  ""
                      + shop.receiver.run(
                          "select concat(message_id, ' ', verdict) from bowline_inbox_unsettled"
                              + " where verdict = 'MISSING'"));
          assertEquals(OK, result.status(), result::toString);
          runsWithAppliedOrders += Math.min(1, result.json().at("/counts/applied").asInt());
          Patience.until("further orders", () -> placed.get() > placedBefore + 10);
        }

        // On RabbitMQ, the purge can overtake the span of a run that a backlog has shortened.
        assertTrue(runsWithAppliedOrders > RUNS / 2, runsWithAppliedOrders + " runs");
        assertEquals(Set.of(0.0), readGauges(shop.otherGroup));
        assertTrue(purgedInboxRows.get() > purgedBefore);
        assertTrue(work.stream().noneMatch(Future::isDone), "the traffic or a purge has failed");
      } finally {
        background.shutdown();
        assertTrue(background.awaitTermination(Patience.limit().toSeconds(), TimeUnit.SECONDS));
        for (AutoCloseable part : replicas) {
          part.close();
        }
      }
    }
  }

  private JdbcInbox openInbox(Shop shop, String group) {
    JdbcInbox inbox =
        JdbcInbox.in(shop.receiver.pool, group)
            .purgeByHand()
            .reconcileEvery(Duration.ofSeconds(1))
            .open();
    replicas.add(inbox);
    return inbox;
  }

  private Bowline connectReplica(Shop shop) {
    MeterRegistry registry = new SimpleMeterRegistry();
    registries.add(registry);
    Bowline bowline =
        Bowline.at(shop.brokerAddress).connectTimeout(Patience.limit()).metrics(registry).connect();
    replicas.addFirst(bowline);
    return bowline;
  }

  private void startReplicas(Shop shop, JdbcInbox inbox) {
    for (int replica = 0; replica < REPLICAS; replica++) {
      Bowline bowline = connectReplica(shop);
      if (replica > 0) {
        OutboxRelay.of(shop.outbox, bowline.producer("shop")).start();
      }
      members.add(
          bowline
              .consumer(shop.topic, shop.group)
              .deadLetters(shop.deadLetters())
              .filter(order -> !order.id().startsWith("sample"))
              .retry(Retry.forever().backoff(Duration.ofSeconds(5), Duration.ofSeconds(5)))
              .retryStore(JdbcRetryStore.in(shop.receiver.pool), Duration.ofMillis(100))
              .start(Shop.invoicing(inbox)));
    }
  }

  private void changeTheDay(Shop shop, int run) throws IOException {
    switch (run) {
      case 4 -> assertTrue(discardSomeLetters(shop) > 0);
      case 8 -> members.forEach(member -> member.pause("a backlog forms"));
      case 9 -> members.forEach(ReliableConsumer::resume);
      case 12 ->
          connectReplica(shop)
              .consumer(shop.topic, shop.otherGroup)
              .start(openInbox(shop, shop.otherGroup).handler((_, _) -> {}));
      case 14 -> startOlderReplica(shop);
      default -> {}
    }
  }

  private void startOlderReplica(Shop shop) throws IOException {
    shop.receiver.run("create table older_invoice (order_id varchar(400))");
    List<String> relays = shop.sender.run("select relay from bowline_outbox_relay");
    List<String> arguments =
        List.of(
            shop.brokerAddress, shop.receiver.address, shop.topic, shop.group, shop.deadLetters());
    String classPath =
        ReleasedBuild.requireFolder().resolve("jars")
            + File.separator
            + "*"
            + File.pathSeparator
            + System.getProperty("java.class.path");
    JavaCommand java = JavaCommand.of(classPath, OlderReplica.class.getName(), arguments);
    Process older =
        new ProcessBuilder(java.maxHeap("384m").toList(Path.of("target", shop.topic + ".args")))
            .redirectErrorStream(true)
            .redirectOutput(Path.of("target", shop.topic + ".log").toFile())
            .start();
    replicas.addFirst(() -> older.destroyForcibly().waitFor());
    Patience.until("the last release bills orders", () -> shop.receiver.count("older_invoice") > 0);
    Patience.until(
        "the last release relays orders",
        () ->
            !relays.containsAll(
                shop.sender.run("select owner from bowline_outbox_lane where owner <> ''")));
  }

  private static long discardSomeLetters(Shop shop) {
    return shop.bowline
        .replay(shop.deadLetters(), shop.group)
        .recordedIn(JdbcDeadLetterRecords.in(shop.receiver.pool))
        .key("bad-customer-0")
        .discard(Patience.limit())
        .discarded();
  }

  private static void awaitNextOwnCheck(Shop shop) {
    long now = System.currentTimeMillis();
    Patience.until(
        "the service has checked itself",
        () ->
            shop.receiver.count(
                    "bowline_inbox_group where group_name = ? and checked_at > ? and missing is not"
                        + " null",
                    shop.group,
                    now)
                == 1);
  }

  private Set<Double> readGauges(String group) {
    return registries.stream()
        .flatMap(registry ->
            registry.find("bowline.consumer.missing").tag("group", group).gauges().stream())
        .map(Gauge::value)
        .collect(Collectors.toSet());
  }

  private Future<?> every(long millis, Runnable task) {
    return background.scheduleWithFixedDelay(task, 0, millis, TimeUnit.MILLISECONDS);
  }

  private void placeOrders(Shop shop) {
    shop.append(
        IntStream.range(0, 10)
            .mapToLong(_ -> placed.incrementAndGet())
            .mapToObj(number -> order(shop, number))
            .toList());
  }

  private static Message order(Shop shop, long number) {
    if (number % 100 == 1) {
      return shop.order("bad-" + number).key("bad-customer-" + number / 100 % 2);
    }
    if (number % 500 == 2) {
      return shop.order("late-" + number).key("late-customer");
    }
    return shop.order((number % 7 == 0 ? "sample-" : "order-") + number)
        .key("customer-" + number % 100);
  }

  /**
   * Runs both purges by the age of an applied order, so that they keep pace on a slow machine. An
   * inbox purges nothing younger than an hour, so its oldest rows are aged first.
   */
  private void purge(Shop shop, JdbcInbox inbox) {
    String doneAt = "select done_at from bowline_inbox order by done_at desc limit 1 offset ?";
    for (String time : shop.receiver.run(doneAt, KEPT_ORDERS)) {
      Duration age = Duration.between(Instant.ofEpochMilli(Long.parseLong(time)), Instant.now());
      purgedMessages.addAndGet(shop.outbox.sent().purge(age));
    }
    for (String time : shop.receiver.run(doneAt, 2 * KEPT_ORDERS)) {
      shop.receiver.run(
          "update bowline_inbox set done_at = 1 where done_at < ? and message_id not in"
              + " (select message_id from bowline_outbox_sent)",
          Long.parseLong(time));
      purgedInboxRows.addAndGet(inbox.purge());
    }
  }

  /**
   * Kafka and RocketMQ are compared up to this moment. RabbitMQ hides what is on its way, for which
   * the command leaves out a minute; here the span ends with the first order that is not billed.
   */
  private static Result reconcile(Shop shop, Broker broker) {
    List<String> words = new ArrayList<>(shop.commandWithDefaultSpan());
    String firstUnbilled =
        shop.sender
            .run(
                "select least(min(sent_at), (select max(sent_at) from bowline_outbox_sent)) from"
                    + " bowline_outbox_sent where message_id like 'order%' and message_id not in"
                    + " (select order_id from invoice)")
            .getFirst();
    Instant settled = Instant.ofEpochMilli(Long.parseLong(firstUnbilled));
    words.addAll(List.of("--json", "--until", broker == Broker.RABBITMQ ? "" + settled : "now"));
    return Shell.run(Shell.patient(words.toArray(String[]::new)));
  }
}
