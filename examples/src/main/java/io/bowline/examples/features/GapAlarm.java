// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.examples.support.KafkaRecords;
import io.bowline.gap.Gap;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.report.GapReport;
import io.bowline.report.GapReport.Scope;
import io.bowline.report.InMemorySentLog;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Deletes two confirmed messages on a real Kafka before their group has received them, and prints
 * the resulting alarm and report. Arguments: {@code [kafka://host:port]}; without it, a broker is
 * started. The exit status is 0 only if exactly these two are reported.
 */
public final class GapAlarm {
  private static final int LANES = 4;
  private static final int ORDERS_BEFORE_LOSS = 20;
  private static final int ORDERS_AFTER_LOSS = 3;
  private static final int LOST_ORDERS = 2;
  private static final String GROUP = "bean-service";
  private static final String KEY = "user-7";

  private final PrintStream out = System.out;
  private final String address;
  private final String topic = "beans.deduct." + Long.toString(System.nanoTime(), 36);
  private final InMemoryGapStore gapStore = new InMemoryGapStore();
  private final InMemorySentLog sentLog = new InMemorySentLog();
  private final BlockingQueue<Gap> alarms = new LinkedBlockingQueue<>();
  private final Semaphore handledOrders = new Semaphore(0);

  GapAlarm(String address) {
    this.address = address;
  }

  /** Runs the example. */
  public static void main(String[] args) throws InterruptedException, ExecutionException {
    String address = args.length > 0 ? args[0] : Servers.kafka().address();
    System.exit(new GapAlarm(address).run() ? 0 : 1);
  }

  /** Runs the example, and returns whether exactly the lost messages were reported. */
  boolean run() throws InterruptedException, ExecutionException {
    Instant start = Instant.now();
    Gap alarm;
    try (Bowline bowline = Bowline.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(LANES).groups(GROUP));
      try (ReliableProducer producer = openProducer(bowline)) {
        sendOrders(producer, ORDERS_BEFORE_LOSS);
        try (ReliableConsumer beans = startConsumer(bowline)) {
          awaitHandled(ORDERS_BEFORE_LOSS, beans);
        }
        Receipt lastLost = sendOrders(producer, LOST_ORDERS);
        deleteRecordsThrough(lastLost);
        out.printf(
            "Lost on purpose: %d orders of %s, the last at %s%n", LOST_ORDERS, KEY, lastLost);
        sendOrders(producer, ORDERS_AFTER_LOSS);
        try (ReliableConsumer beans = startConsumer(bowline)) {
          awaitHandled(ORDERS_AFTER_LOSS, beans);
          alarm = alarms.poll(Patience.limit().toSeconds(), TimeUnit.SECONDS);
        }
      }
    }
    out.printf("ALARM %s%n", alarm);
    return checkAndPrintReport(start, alarm);
  }

  private boolean checkAndPrintReport(Instant start, @Nullable Gap alarm) {
    Scope scope = new Scope(topic, GROUP, start, Instant.now());
    GapReport report = GapReport.make(scope, sentLog, gapStore);
    out.print(report.text());
    long missing = report.sources().stream().mapToLong(source -> source.counts().missing()).sum();
    boolean named =
        alarm != null && alarm.to() - alarm.from() + 1 == LOST_ORDERS && alarms.isEmpty();
    out.printf("RESULT lost=%d named=%b missing=%d%n", LOST_ORDERS, named, missing);
    return named && missing == LOST_ORDERS;
  }

  private ReliableProducer openProducer(Bowline bowline) {
    return bowline.producer("trade-service").sentLog(sentLog, Duration.ofSeconds(1)).open();
  }

  private ReliableConsumer startConsumer(Bowline bowline) {
    return bowline
        .consumer(topic, GROUP)
        .gapStore(gapStore)
        .onGap(alarms::add)
        .start(_ -> handledOrders.release());
  }

  private void awaitHandled(int count, ReliableConsumer beans) throws InterruptedException {
    if (!handledOrders.tryAcquire(count, Patience.limit().toSeconds(), TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          "Some of " + count + " orders did not come: " + beans.health());
    }
  }

  /** Sends this many messages of one user, each confirmed; returns the result of the last. */
  private Receipt sendOrders(ReliableProducer producer, int count) {
    Message order = Message.to(topic).key(KEY).text("100");
    Receipt receipt = producer.send(order).join();
    for (int i = 1; i < count; i++) {
      receipt = producer.send(order).join();
    }
    return receipt;
  }

  private void deleteRecordsThrough(Receipt last) throws InterruptedException, ExecutionException {
    KafkaRecords.deleteBefore(address, topic, last.lane(), Long.parseLong(last.position()) + 1);
  }
}
