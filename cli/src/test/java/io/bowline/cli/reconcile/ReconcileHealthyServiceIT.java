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
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * {@code bowline reconcile} raises no false alarm for three replicas that send, relay and bill
 * orders while both purges run.
 */
@Tag("long")
final class ReconcileHealthyServiceIT {
  private static final int RUNS = 20;
  private static final int REPLICAS = 3;

  /** The outbox keeps about so many orders, and the inbox remembers twice as many. */
  private static final int KEPT_ORDERS = 400;

  private final List<AutoCloseable> replicas = new ArrayList<>();
  private final ScheduledExecutorService background = Executors.newScheduledThreadPool(2);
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
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(broker.address(), database, database)) {
      shop.open(4).startBilling();
      try {
        startFurtherReplicas(shop);
        List<Future<?>> work =
            List.of(every(200, () -> placeOrders(shop)), every(300, () -> purge(shop)));
        Patience.until(
            "both purges have deleted rows",
            () -> purgedMessages.get() > 0 && purgedInboxRows.get() > 0);
        long purgedBefore = purgedInboxRows.get();

        for (int run = 0; run < RUNS; run++) {
          long placedBefore = placed.get();
          Result result = reconcile(shop, broker);
          assertEquals(OK, result.status(), result::toString);
          assertTrue(result.json().at("/counts/applied").asInt() > 0, result::toString);
          Patience.until("further orders", () -> placed.get() > placedBefore + 10);
        }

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

  private void startFurtherReplicas(Shop shop) {
    for (int replica = 1; replica < REPLICAS; replica++) {
      Bowline bowline = Patience.connect(shop.brokerAddress);
      replicas.add(OutboxRelay.of(shop.outbox, bowline.producer("shop")).start());
      replicas.add(
          bowline
              .consumer(shop.topic, shop.group)
              .gapStore(JdbcGapStore.in(shop.receiver.pool))
              .start(shop.invoicing()));
      replicas.add(bowline);
    }
  }

  private Future<?> every(long millis, Runnable task) {
    return background.scheduleWithFixedDelay(task, 0, millis, TimeUnit.MILLISECONDS);
  }

  private void placeOrders(Shop shop) {
    shop.append(
        IntStream.range(0, 10)
            .mapToLong(i -> placed.incrementAndGet())
            .mapToObj(number -> shop.order("order-" + number).key("customer-" + number % 100))
            .toList());
  }

  /**
   * Runs both purges by the age of an applied order, so that they keep pace on a slow machine. An
   * inbox purges nothing younger than an hour, so its oldest rows are aged first.
   */
  private void purge(Shop shop) {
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
      purgedInboxRows.addAndGet(shop.inbox.purge());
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
                "select least(min(sent_at), (select max(sent_at) from bowline_outbox_sent))"
                    + " from bowline_outbox_sent where message_id not in"
                    + " (select order_id from invoice)")
            .get(0);
    Instant settled = Instant.ofEpochMilli(Long.parseLong(firstUnbilled));
    words.addAll(List.of("--json", "--until", broker == Broker.RABBITMQ ? "" + settled : "now"));
    return Shell.run(Shell.patient(words.toArray(String[]::new)));
  }
}
