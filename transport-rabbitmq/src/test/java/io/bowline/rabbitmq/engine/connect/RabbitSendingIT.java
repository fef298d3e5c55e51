// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.BuiltinExchangeType;
import com.rabbitmq.client.Delivery;
import io.bowline.rabbitmq.RabbitTransportProvider;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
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
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** What RabbitMQ does to those who publish, beyond what every broker does. */
@Isolated // among the contracts, the kit runs in parallel and pauses the same broker
final class RabbitSendingIT {
  private final RabbitEnvironment env = new RabbitEnvironment();

  @AfterEach
  void close() {
    env.close();
  }

  @Test
  @Tag("contract")
  void unroutableIsNotStoredUntilAGroupHasAQueue() {
    env.transport().admin().ensure(TopicSpec.of(env.topic()).lanes(2));
    assertEquals(Verdict.NOT_STORED, failure(env.message(1, "a")).verdict());
    env.ensure(2);
    env.confirmed(env.message(1, "b"));
  }

  @Test
  void aGrowthIsRefusedWithWhatHelpsInstead() {
    env.ensure(2);
    TransportException refused =
        assertThrows(TransportException.class, () -> env.transport().admin().grow(env.topic(), 4));
    assertEquals(Verdict.REFUSED, refused.verdict());
    assertTrue(refused.toString().matches(".*on RabbitMQ.*Raise concurrency.*"), refused::toString);
  }

  @Test
  @Tag("contract")
  void oneUnroutableAmongManyFailsAlone() throws IOException {
    env.ensure(2);
    env.plain().queueDelete(RabbitNames.queue(env.topic(), "g", 1));
    List<CompletableFuture<Receipt>> sends =
        IntStream.range(0, 200)
            .mapToObj(i -> env.transport().send(env.message(i % 2, "m" + i)))
            .toList();
    for (int i = 0; i < 200; i++) {
      CompletableFuture<Receipt> send = sends.get(i);
      if (i % 2 == 0) {
        RabbitEnvironment.result(send);
      } else {
        TransportException failure =
            assertThrows(TransportException.class, () -> RabbitEnvironment.result(send));
        assertEquals(Verdict.NOT_STORED, failure.verdict(), failure.getMessage());
      }
    }
  }

  @Test
  void aTopicDeletedUnderWayEndsRefusedAndOthersGoOn() throws IOException {
    env.ensure(1);
    env.confirmed(env.message(0, "known"));
    env.plain().exchangeDelete(env.topic());
    assertNotEquals(Verdict.NOT_STORED, failure(env.message(0, "gone")).verdict());
    // What comes at the very moment of the failure may fail as having waited behind it.
    Patience.until(
        "the refused connection is logged",
        () -> failure(env.message(0, "still gone")).verdict() == Verdict.REFUSED);
    env.ensure(1);
    env.confirmed(env.message(0, "back"));
  }

  @Test
  void noWritePermissionIsRefusedAndOthersGoOn() {
    env.ensure(1);
    String other = env.topic() + "-open";
    env.transport().admin().ensure(new TopicSpec(other, 1, List.of("g")));
    env.management().addUser("reader", "secret", ".*-open.*");
    TransportConfig config = env.config();
    String host = config.address().hosts(5672).getFirst();
    Transport limited = env.open(Patience.config("rabbitmq://reader:secret@" + host));
    Outgoing allowed = new Outgoing("id", other, 0, null, Map.of(), new byte[0]);
    RabbitEnvironment.result(limited.send(allowed));
    TransportException refused =
        assertThrows(
            TransportException.class,
            () -> RabbitEnvironment.result(limited.send(env.message(0, "denied"))));
    assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
    assertTrue(errorText(refused).contains("ACCESS_REFUSED"), refused.getMessage());
    assertFalse(refused.isOfMessage());
    RabbitEnvironment.result(limited.send(allowed));
    assertThrows(
        TransportException.class,
        () -> RabbitEnvironment.result(limited.send(env.message(0, "denied again"))));
    RabbitEnvironment.result(limited.send(allowed));
  }

  @Test
  void theBrokersSizeLimitIsLearntFromARefusal() {
    Assumptions.assumeFalse(
        env.server().origin().contains("RabbitMQ 3"), "RabbitMQ 3 takes 128 MiB");
    env.ensure(1);
    Transport generous = env.open(Map.of("max.message.bytes", "33554432"));
    byte[] body = new byte[RabbitSettings.DEFAULT_MAX_MESSAGE_BYTES + 1];
    Outgoing large = new Outgoing("large", env.topic(), 0, null, Map.of(), body);
    TransportException first =
        assertThrows(
            TransportException.class, () -> RabbitEnvironment.result(generous.send(large)));
    assertEquals(Verdict.REFUSED, first.verdict(), first.getMessage());
    assertTrue(errorText(first).contains("PRECONDITION_FAILED"), first.getMessage());
    assertTrue(first.isOfMessage());
    TransportException second =
        assertThrows(
            TransportException.class, () -> RabbitEnvironment.result(generous.send(large)));
    assertFalse(
        errorText(second).contains("PRECONDITION_FAILED"), "it was sent: " + second.getMessage());
    byte[] most = new byte[RabbitSettings.DEFAULT_MAX_MESSAGE_BYTES];
    Outgoing taken = new Outgoing("most", env.topic(), 0, null, Map.of(), most);
    // What comes at the very moment of the failure may fail as having waited behind it.
    Patience.until(
        "the largest is taken", () -> RabbitEnvironment.isConfirmed(generous.send(taken)));
  }

  @Test
  void headersBeyondAFrameAreRefusedAndOthersGoOn() {
    env.ensure(1);
    Map<String, String> headers = Map.of("long", "x".repeat(140_000));
    Outgoing message = new Outgoing("id", env.topic(), 0, null, headers, new byte[0]);
    assertEquals(Verdict.REFUSED, failure(message).verdict());
    env.confirmed(env.message(0, "after"));
  }

  @Test
  void onlyAFaultOfTheMessageIsReportedAsItsOwn() {
    env.ensure(2);
    String topic = env.topic();
    byte[] none = new byte[0];
    for (Outgoing own :
        List.of(
            new Outgoing("body", topic, 0, null, Map.of(), new byte[(16 << 20) + 1]),
            new Outgoing("headers", topic, 0, null, Map.of("h", "x".repeat(140_000)), none),
            new Outgoing("name", topic, 0, null, Map.of("h".repeat(256), "x"), none),
            new Outgoing("reserved", topic, 0, null, Map.of("bowline-key", "x"), none))) {
      assertTrue(failure(own).isOfMessage(), own.messageId());
    }
    for (Outgoing other :
        List.of(
            new Outgoing("missing", topic + "x", 0, null, Map.of(), none),
            new Outgoing("long", "t".repeat(256), 0, null, Map.of(), none),
            new Outgoing("lane", topic, 2, null, Map.of(), none))) {
      TransportException refused = failure(other);
      assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
      assertFalse(refused.isOfMessage(), other.messageId());
    }
  }

  @Test
  void aPlainClientReadsOurs() throws IOException {
    env.ensure(1);
    Outgoing message = env.message(0, "hello");
    env.confirmed(message);
    CompletableFuture<Delivery> arrived = new CompletableFuture<>();
    String queue = RabbitNames.queue(env.topic(), "g", 0);
    env.plain().basicConsume(queue, true, (_, delivery) -> arrived.complete(delivery), _ -> {});
    Delivery got = arrived.join();
    BasicProperties properties = got.getProperties();
    assertEquals("hello", new String(got.getBody(), UTF_8));
    assertEquals(message.messageId(), properties.getMessageId());
    assertEquals(2, properties.getDeliveryMode());
    assertEquals("v", String.valueOf(properties.getHeaders().get("h")));
    assertEquals("key", String.valueOf(properties.getHeaders().get("bowline-key")));
    assertEquals("0", got.getEnvelope().getRoutingKey());
  }

  @Test
  void aForeignExchangeHasOneLane() throws IOException {
    env.plain().exchangeDeclare(env.topic(), BuiltinExchangeType.TOPIC, true);
    assertEquals(1, env.transport().lanes(env.topic()));
    TransportException refused = assertThrows(TransportException.class, () -> env.ensure(4));
    assertEquals(Verdict.REFUSED, refused.verdict());
    assertTrue(errorText(refused).contains("is 1, not 4"), refused.getMessage());
    env.ensure(1);
    env.confirmed(env.message(0, "ours"));
    assertEquals(2, env.open(Map.of("lanes", "2")).lanes(env.topic()));
  }

  @Test
  void oneOfTwoEnsuresWithDifferentLanesIsRefused() {
    for (int round = 0; round < 5; round++) {
      String topic = env.topic() + "-" + round;
      List<Transport> transports = List.of(env.transport(), env.open(Map.of()));
      List<CompletableFuture<Void>> both =
          IntStream.of(3, 7)
              .mapToObj(lanes ->
                  CompletableFuture.runAsync(() ->
                      transports.get(lanes % 2).admin().ensure(TopicSpec.of(topic).lanes(lanes))))
              .toList();
      long refused = both.stream().filter(each -> !succeeded(each)).count();
      assertEquals(1, refused, "of two");
      int lanes = env.open(Map.of()).lanes(topic);
      assertEquals(succeeded(both.getFirst()) ? 3 : 7, lanes);
    }
  }

  @Test
  void aHalfMadeTopicIsCompletedByItsOwnNumberOnly() throws IOException {
    // As a crash of ensure leaves it, or the other of two that run at once.
    Map<String, Object> claim =
        Map.of("alternate-exchange", RabbitNames.laneMarkerExchange(env.topic(), 5));
    declareInternal(RabbitNames.laneCountGuardExchange(env.topic()), claim);
    declareInternal(RabbitNames.laneMarkerExchange(env.topic(), 5), Map.of());
    TransportException refused = assertThrows(TransportException.class, () -> env.ensure(3));
    assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
    env.ensure(6);
    assertEquals(6, env.transport().lanes(env.topic()));
  }

  private void declareInternal(String name, Map<String, Object> arguments) throws IOException {
    env.plain().exchangeDeclare(name, BuiltinExchangeType.FANOUT, true, false, true, arguments);
  }

  @Test
  void aMissingTopicDisturbsNoOther() {
    env.ensure(1);
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      sends.add(env.transport().send(env.message(0, "m" + i)));
      if (i % 20 == 0) {
        Outgoing lost = new Outgoing("x", env.topic() + "x", 0, null, Map.of(), new byte[0]);
        TransportException refused =
            assertThrows(
                TransportException.class,
                () -> RabbitEnvironment.result(env.transport().send(lost)));
        assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
      }
    }
    sends.forEach(RabbitEnvironment::result);
  }

  @Test
  @Tag("long")
  void sendsAreNotStoredDuringAnOutageAndResumeAfterIt() {
    Assumptions.assumeTrue(env.server().breakable(), "needs to end the broker");
    env.ensure(1);
    Transport hasty = env.open(env.config().confirmTimeout(Duration.ofSeconds(2)));
    Patience.until(
        "a send is confirmed",
        () -> RabbitEnvironment.isConfirmed(hasty.send(env.message(0, "before"))));
    env.server().kill();
    try {
      Patience.until("the cut is noticed", () -> isNotStored(hasty.send(env.message(0, "down"))));
    } finally {
      env.server().start();
    }
    Patience.until(
        "a send is confirmed again",
        () -> RabbitEnvironment.isConfirmed(hasty.send(env.message(0, "after"))));
  }

  @Test
  void wrongCredentialsAreRefusedWithoutShowingThem() {
    String host = env.config().address().hosts(5672).getFirst();
    TransportException refused = unopened("rabbitmq://guest:hunter2@" + host);
    assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
    assertFalse(errorText(refused).contains("hunter2"), refused.getMessage());
    TransportException noVhost = unopened("rabbitmq://guest:guest@" + host + "/missing");
    assertEquals(Verdict.REFUSED, noVhost.verdict(), noVhost.getMessage());
  }

  @Test
  void aLineBreakAfterAPasswordIsNamed() {
    String address = "rabbitmq://guest:guest\n@" + env.config().address().hosts(5672).getFirst();
    String refusal =
        assertThrows(TransportException.class, () -> Patience.connect(address)).toString();
    assertTrue(refusal.contains("line break at the end of the password"), refusal);
  }

  @Test
  void aDeadHostIsPassedOver() {
    String host = env.config().address().hosts(5672).getFirst();
    TransportConfig config = Patience.config("rabbitmq://127.0.0.1:1," + host);
    env.ensure(1);
    RabbitEnvironment.result(env.open(config).send(env.message(0, "a")));
  }

  private static String errorText(Throwable failure) {
    return String.valueOf(failure.getMessage());
  }

  private static TransportException unopened(String address) {
    TransportConfig config = Patience.config(address);
    return assertThrows(
        TransportException.class, () -> new RabbitTransportProvider().open(config).close());
  }

  private TransportException failure(Outgoing message) {
    return assertThrows(TransportException.class, () -> env.confirmed(message));
  }

  private static boolean isNotStored(CompletableFuture<Receipt> send) {
    try {
      RabbitEnvironment.result(send);
      return false;
    } catch (TransportException e) {
      return e.verdict() == Verdict.NOT_STORED;
    }
  }

  private static boolean succeeded(CompletableFuture<Void> work) {
    return work.handle((_, failure) -> failure == null).join();
  }
}
