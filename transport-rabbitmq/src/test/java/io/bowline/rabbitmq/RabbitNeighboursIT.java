// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Healthy sends beside a message, a topic or a queue that fails. */
final class RabbitNeighboursIT {
  /** The broker's limit for a body, in bytes. */
  private static final int LARGEST = 100_000;

  /** More than a lane's window and than the broker's credit for a channel. */
  private static final int BURST = 1_000;

  /** Longer than a test waits: no outcome comes from it. */
  private static final Duration LONG = Patience.limit().multipliedBy(3);

  @AutoClose private static LocalRabbit server;

  private final RabbitEnvironment env = environment();
  private final String topic = env.topic();
  private final String other = topic + "-other";

  @BeforeAll
  static void startServerThatLimitsBodies() {
    server = LocalRabbit.startNewest();
    server.control(
        "eval",
        "application:set_env(rabbit, max_message_size, %d), persistent_term:put(max_message_size, %d)."
            .formatted(LARGEST, LARGEST));
  }

  private static RabbitEnvironment environment() {
    return new RabbitEnvironment(server);
  }

  @AfterEach
  void close() {
    env.close();
  }

  @Test
  void oversizedMessagesInABurstFailAlone() {
    ensureBoth(2);
    Transport transport = open(Map.of());
    SentLedger healthy = new SentLedger(transport);
    List<CompletableFuture<Receipt>> faulty = new ArrayList<>();
    for (int i = 0; i < BURST; i++) {
      healthy.add(message(topic, i % 2, i % 100 == 0 ? LARGEST - BURST + i : 10));
      healthy.add(message(other, 0, 10));
      if (i % 99 == 50) {
        faulty.add(transport.send(message(topic, i % 2, LARGEST + 1)));
        Map<String, String> headers = Map.of("long", "x".repeat(131_072));
        faulty.add(transport.send(new Outgoing("id", topic, i % 2, null, headers, new byte[0])));
      }
    }
    assertEquals(Map.of(), healthy.failures());
    faulty.forEach(send -> assertTrue(failure(send).isOfMessage(), failure(send).getMessage()));
    env.awaitStored(BURST, topic, 2);
    env.awaitStored(BURST, other, 1);
  }

  @Test
  void headersAroundTheFrameSizeEndNoConnection() {
    env.ensure(1);
    SentLedger ledger = new SentLedger(open(Map.of()));
    for (int length = 131_020; length < 131_072; length++) {
      Map<String, String> headers = Map.of("h", "x".repeat(length));
      ledger.add(new Outgoing("i" + length, topic, 0, null, headers, new byte[0]));
    }
    assertEquals(Set.of(Verdict.REFUSED), ledger.failures().keySet());
    assertTrue(ledger.confirmed() > 0, "some fit");
  }

  @Test
  void aDeletedExchangeFailsNoSendToAnotherTopic() throws IOException {
    ensureBoth(2);
    Transport transport = open(Map.of());
    RabbitEnvironment.result(transport.send(message(topic, 0, 10)));
    env.plain().exchangeDelete(topic);
    assertEquals(0, sendBesideHealthy(transport).confirmed());
  }

  @Test
  void aRefusedPermissionFailsNoSendToAnotherTopicAndSendingResumesWhenItIsGranted() {
    ensureBoth(2);
    env.management().addUser(topic, "secret", "-other");
    Transport transport = env.open(configOf(topic));
    assertEquals(Map.of(Verdict.REFUSED, BURST), sendBesideHealthy(transport).failures());
    assertFalse(failure(transport.send(message(topic, 0, 10))).isOfMessage());
    env.management().addUser(topic, "secret", ".*");
    awaitConfirmed(transport, 0);
  }

  @Test
  @Tag("long")
  void sendingResumesWhenARefusedLoginIsCorrected() {
    env.ensure(1);
    env.management().addUser(topic, "secret", ".*");
    Transport transport = env.open(configOf(topic).confirmTimeout(Duration.ofSeconds(3)));
    awaitConfirmed(transport, 0);
    env.management().addUser(topic, "changed", ".*");
    server.control("close_all_user_connections", topic, "the password changed");
    Patience.until(
        "a send fails for the login",
        () -> {
          TransportException e =
              RabbitEnvironment.failureOf(() -> transport.send(message(topic, 0, 10)));
          assertFalse(e.isOfMessage(), e.getMessage());
          return e.verdict() == Verdict.NOT_STORED
              && String.valueOf(e.getMessage()).contains("ACCESS_REFUSED");
        });
    env.management().addUser(topic, "secret", ".*");
    awaitConfirmed(transport, 0);
  }

  @Test
  void aQueueThatDoesNotAnswerDelaysNoOtherLaneOrTopic() {
    ensureBoth(3);
    Transport transport = open(Map.of("max.outstanding.messages", "" + 8 * BURST));
    RabbitEnvironment.result(transport.send(message(topic, 0, 10)));
    SentLedger stalled = new SentLedger(transport);
    // The broker waits in different places for a queue that a channel knows, and for a new one.
    queues("suspend", 0, 1);
    try {
      for (int i = 0; i < 12 * BURST; i++) {
        stalled.add(message(topic, i % 2, 10));
      }
      SentLedger healthy = new SentLedger(transport);
      for (int i = 0; i < BURST; i++) {
        healthy.add(message(topic, 2, 10));
        healthy.add(message(other, 0, 10));
      }
      assertEquals(Map.of(), healthy.failures());
      assertEquals(0, stalled.confirmed());
    } finally {
      queues("resume", 0, 1);
    }
    assertEquals(Map.of(Verdict.NOT_STORED, 4 * BURST), stalled.failures(), "beyond the limit");
    env.awaitStored(8 * BURST + 1, topic, 2);
  }

  @Test
  @Tag("long")
  void aSendThatIsPassedOverTimesOutAndItsLaneResumesAfterTheLateAnswers() {
    env.ensure(2);
    Transport transport = env.open(env.config().confirmTimeout(Duration.ofSeconds(3)));
    awaitConfirmed(transport, 0);
    queues("suspend", 0);
    try {
      for (int round = 0; round < 2; round++) {
        SentLedger stalled = new SentLedger(transport);
        for (int i = 0; i < BURST; i++) {
          stalled.add(message(topic, 0, 10));
        }
        Patience.until(
            "they time out while later sends are confirmed",
            () ->
                RabbitEnvironment.isConfirmed(transport.send(message(topic, 1, 10)))
                    && stalled.allEnded());
        assertEquals(0, stalled.confirmed());
      }
    } finally {
      queues("resume", 0);
    }
    awaitConfirmed(transport, 0);
  }

  @Test
  void aFullQueueDelaysNoOtherLaneAndOtherGroupsGetOnlyWhatMayBeStored() throws IOException {
    ensureBoth(2);
    String full = topic + "-full";
    Map<String, Object> few =
        Map.of("x-queue-type", "classic", "x-max-length", 5, "x-overflow", "reject-publish");
    env.plain().queueDeclare(full, true, false, false, few);
    env.plain().queueBind(full, topic, "0");
    Transport transport = open(Map.of());
    TransportException nack =
        RabbitEnvironment.failureOf(() -> transport.send(message(topic, 0, 10)));
    assertEquals(Verdict.UNKNOWN, nack.verdict(), "the other group has it");
    assertTrue(String.valueOf(nack.getMessage()).contains("other groups"), nack.getMessage());
    env.awaitStored(6, topic, 1);

    SentLedger refused = new SentLedger(transport);
    SentLedger healthy = new SentLedger(transport);
    for (int i = 0; i < BURST; i++) {
      refused.add(message(topic, 0, 10));
      healthy.add(message(topic, 1, 10));
      healthy.add(message(other, 0, 10));
    }
    assertEquals(Map.of(), healthy.failures());
    int written = refused.failures().getOrDefault(Verdict.UNKNOWN, 0);
    assertEquals(BURST - written, refused.failures().getOrDefault(Verdict.NOT_STORED, 0));
    env.awaitStored(6 + written, topic, 1);
    env.plain().queuePurge(full);
    awaitConfirmed(transport, 0);
  }

  @Test
  void moreLanesThanChannelsTakeTurnsAndKeepTheirOrder() throws IOException {
    env.ensure(5);
    Transport transport = open(Map.of("publishing.channels", "2"));
    SentLedger ledger = new SentLedger(transport);
    List<String> sent = new ArrayList<>();
    for (int i = 0; i < 3 * BURST; i++) {
      Outgoing message = message(topic, i % 5, 10);
      ledger.add(message);
      if (message.lane() == 4) {
        sent.add(message.messageId());
      }
    }
    assertEquals(Map.of(), ledger.failures());
    List<String> read = new CopyOnWriteArrayList<>();
    env.plain()
        .basicConsume(
            RabbitNames.queue(topic, "g", 4),
            true,
            (_, delivery) -> read.add(delivery.getProperties().getMessageId()),
            _ -> {});
    Patience.until("the lane is read", () -> read.size() >= sent.size());
    assertEquals(sent, read);
  }

  /** Sends a burst to both topics, and checks the healthy one; returns the sends to the other. */
  private SentLedger sendBesideHealthy(Transport transport) {
    SentLedger healthy = new SentLedger(transport);
    SentLedger faulty = new SentLedger(transport);
    for (int i = 0; i < BURST; i++) {
      healthy.add(message(other, 0, 10));
      faulty.add(message(topic, i % 2, 10));
    }
    assertEquals(Map.of(), healthy.failures());
    env.awaitStored(BURST, other, 1);
    Patience.until("all sends ended", faulty::allEnded);
    return faulty;
  }

  private void awaitConfirmed(Transport transport, int lane) {
    Patience.until(
        "a send is confirmed",
        () -> RabbitEnvironment.isConfirmed(transport.send(message(topic, lane, 10))));
  }

  /** Suspends or resumes the processes of queues; suspended, they act as without a majority. */
  private void queues(String action, int... lanes) {
    StringBuilder code = new StringBuilder();
    for (int lane : lanes) {
      code.append(
          ("sys:%s(amqqueue:get_pid(element(2, rabbit_amqqueue:lookup("
                  + "rabbit_misc:r(<<\"/\">>, queue, <<\"%s\">>))))), ")
              .formatted(action, RabbitNames.queue(topic, "g", lane)));
    }
    server.control("eval", code + "ok.");
  }

  private void ensureBoth(int lanes) {
    env.ensure(lanes);
    env.transport().admin().ensure(new TopicSpec(other, 1, List.of("g")));
  }

  private Transport open(Map<String, String> properties) {
    return env.open(env.config().confirmTimeout(LONG).properties(properties));
  }

  private TransportConfig configOf(String user) {
    String host = env.config().address().hosts(5672).getFirst();
    return Patience.config("rabbitmq://%s:secret@%s".formatted(user, host)).confirmTimeout(LONG);
  }

  private static TransportException failure(CompletableFuture<Receipt> send) {
    return assertThrows(TransportException.class, () -> RabbitEnvironment.result(send));
  }

  private static Outgoing message(String to, int lane, int bytes) {
    return new Outgoing(UUID.randomUUID().toString(), to, lane, null, Map.of(), new byte[bytes]);
  }
}
