// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.bowline.audit.Finding.Status;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A real memory alarm, raised and cleared while sends are in flight. */
final class RabbitAlarmIT {
  private static final String BLOCKED = "blocked memory alarm";
  @AutoClose private static LocalRabbit server;

  private final RecordedEvents events = new RecordedEvents();
  private final String topic = "alarm-" + UUID.randomUUID();

  @BeforeAll
  static void startServer() {
    server = LocalRabbit.startNewest();
  }

  @AfterEach
  void clearAlarm() {
    watermark("400MB");
  }

  @Test
  void anAlarmHoldsSendsBackAndLosesNone() throws Exception {
    try (Transport transport = open(Duration.ofMinutes(2))) {
      SentLedger ledger = new SentLedger(transport);
      sendMany(ledger, "before", 200);
      Patience.until("the first sends ended", ledger::allEnded);
      watermark("1");
      sendUntilBlocked(ledger);
      long confirmedBefore = ledger.confirmed();
      sendMany(ledger, "while", 500);
      assertTrue(ledger.confirmed() - confirmedBefore < 500, "the broker takes nothing");
      watermark("400MB");
      Patience.until("all sends ended", ledger::allEnded);
      assertEquals(Map.of(), ledger.failures());
      assertTrue(events.reported("un" + BLOCKED), () -> events.all().toString());
      checkAgainstQueue(ledger);
    }
  }

  @Test
  @Tag("long")
  void pastItsDeadlineABlockedSendIsProvenNotStored() throws Exception {
    try (Transport transport = open(Duration.ofSeconds(4))) {
      SentLedger ledger = new SentLedger(transport);
      sendMany(ledger, "before", 10);
      Patience.until("the first sends ended", ledger::allEnded);
      watermark("1");
      sendUntilBlocked(ledger);
      TransportException failure =
          RabbitEnvironment.failureOf(() -> ledger.send(message("late-" + UUID.randomUUID())));
      assertEquals(Verdict.NOT_STORED, failure.verdict(), failure.getMessage());
      assertTrue(String.valueOf(failure.getMessage()).contains("memory"), failure.getMessage());
      watermark("400MB");
      Patience.until(
          "a send is confirmed again",
          () -> RabbitEnvironment.isConfirmed(ledger.send(message("after-" + UUID.randomUUID()))));
      checkAgainstQueue(ledger);
    }
  }

  @Test
  @Tag("long")
  void noSendOvertakesOneThatTimedOut() {
    try (Transport transport = open(Duration.ofSeconds(4))) {
      SentLedger ledger = new SentLedger(transport);
      watermark("1");
      sendUntilBlocked(ledger);
      CompletableFuture<Receipt> first;
      CompletableFuture<Receipt> behind;
      do { // a slow machine may let the first one end before the second is sent
        first = transport.send(message("first-" + UUID.randomUUID()));
        holds(2_000, first::isDone);
        behind = transport.send(message("behind-" + UUID.randomUUID()));
      } while (first.isDone());
      assertEquals(Verdict.NOT_STORED, failure(first).verdict());
      String why = String.valueOf(failure(behind).getMessage());
      assertTrue(why.contains("an earlier one of its lane failed"), why);
    }
  }

  private static TransportException failure(CompletableFuture<Receipt> send) {
    return assertThrows(TransportException.class, () -> RabbitEnvironment.result(send));
  }

  @Test
  @Tag("long")
  void closingWhileBlockedEnds() {
    Transport transport = open(Duration.ofSeconds(3));
    SentLedger ledger = new SentLedger(transport);
    watermark("1");
    sendUntilBlocked(ledger);
    sendMany(ledger, "while", 10);
    assertFalse(events.reported("un" + BLOCKED), "still blocked");
    transport.close(); // the alarm lasts until the test is over
    assertTrue(ledger.allEnded());
  }

  @Test
  @Tag("long")
  void theAuditReportsAnAlarmWhileItLasts() {
    try (Transport transport = open(Duration.ofSeconds(4))) {
      watermark("1");
      Patience.until("the audit finds the alarm", () -> alarms(transport) == Status.FAIL);
      watermark("400MB");
      Patience.until("the alarm is over", () -> alarms(transport) == Status.PASS);
    }
  }

  private Status alarms(Transport transport) {
    return transport.admin().audit(topic).finding("alarms").status();
  }

  /** RabbitMQ reports the alarm when the next message arrives. */
  private void sendUntilBlocked(SentLedger ledger) {
    Patience.until(
        "the alarm is reported",
        () -> {
          sendMany(ledger, "probe-" + UUID.randomUUID(), 1);
          return events.reported(BLOCKED) || holds(50, () -> events.reported(BLOCKED));
        });
  }

  private static boolean holds(int millis, BooleanSupplier condition) {
    long end = System.nanoTime() + Duration.ofMillis(millis).toNanos();
    while (!condition.getAsBoolean() && System.nanoTime() - end < 0) {
      Thread.onSpinWait();
    }
    return condition.getAsBoolean();
  }

  private void sendMany(SentLedger ledger, String prefix, int count) {
    for (int i = 0; i < count; i++) {
      ledger.add(message(prefix + "-" + i));
    }
  }

  private Transport open(Duration confirmTimeout) {
    TransportConfig config =
        Patience.config(server.address()).confirmTimeout(confirmTimeout).events(events);
    Transport transport = Transports.open(config);
    transport.admin().ensure(new TopicSpec(topic, 1, List.of("g")));
    return transport;
  }

  private void checkAgainstQueue(SentLedger ledger) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    String[] place = BrokerAddress.parse(server.address()).hosts(5672).getFirst().split(":", -1);
    factory.setPort(Integer.parseInt(place[1]));
    try (Connection connection = factory.newConnection();
        Channel plain = connection.createChannel()) {
      ledger.checkAgainst(plain, RabbitNames.queue(topic, "g", 0));
    }
  }

  private static void watermark(String bytes) {
    server.control("set_vm_memory_high_watermark", "absolute", bytes);
  }

  private Outgoing message(String id) {
    return new Outgoing(id, topic, 0, "k", Map.of(), new byte[100]);
  }
}
