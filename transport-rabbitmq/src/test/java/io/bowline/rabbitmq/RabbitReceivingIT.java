// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.BuiltinExchangeType;
import com.rabbitmq.client.Channel;
import io.bowline.Bowline;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What RabbitMQ does to those who consume, beyond what every broker does. */
final class RabbitReceivingIT {
  private final RabbitEnvironment env = new RabbitEnvironment();

  @AfterEach
  void close() {
    env.close();
  }

  @Test
  void aPlainClientsMessageIsRead() throws IOException {
    env.ensure(1);
    BasicProperties named =
        new BasicProperties.Builder().messageId("theirs").headers(Map.of("n", 7)).build();
    env.plain().basicPublish(env.topic(), "0", named, "one".getBytes(UTF_8));
    env.plain().basicPublish(env.topic(), "0", null, "two".getBytes(UTF_8));
    try (Subscription subscription = env.subscribe(new Diary())) {
      Delivery one = RabbitEnvironment.next(subscription);
      assertEquals("theirs", one.nativeId());
      assertEquals(Map.of("n", "7"), one.headers());
      assertEquals(null, one.key());
      Delivery two = RabbitEnvironment.next(subscription);
      assertEquals("two", RabbitEnvironment.text(two));
      assertEquals(env.topic() + "/0/" + two.position(), two.nativeId());
      assertTrue(subscription.accept(one) && subscription.accept(two));
    }
  }

  @Test
  void aForcedCloseMakesTagsStaleAndMessagesComeAgain() {
    env.ensure(2);
    String name = "forced-" + env.topic();
    Transport mine = env.open(Map.of("connection.name", name));
    Diary diary = new Diary();
    Subscription subscription = mine.subscribe(new SubscriptionSpec(env.topic(), "g", 10), diary);
    env.confirmed(env.message(1, "held"));
    Delivery held = RabbitEnvironment.next(subscription);
    Patience.until(
        "the management API knows the connection",
        () -> env.management().closeConnections(name + " consuming") > 0);
    Patience.until(
        "the lane is reported lost",
        () -> polledNone(subscription) && diary.entries.contains("lost [1]"));
    assertFalse(subscription.accept(held), "the tag means nothing on another channel");
    Delivery again = RabbitEnvironment.next(subscription);
    assertEquals("held", RabbitEnvironment.text(again));
    assertFalse(subscription.accept(held), "a tag of the same number is now another delivery");
    assertEquals(List.of(1, 2), List.of(held.attempt(), again.attempt()));
    assertTrue(subscription.accept(again));
    assertEquals(List.of("assigned [1]", "lost [1]", "assigned [1]"), diary.entries);
    subscription.close();
  }

  private static boolean polledNone(Subscription subscription) {
    return subscription.poll(0, Duration.ofMillis(100)).isEmpty();
  }

  @Test
  void closingRightAfterAcceptingPutsBackTheUnsettledOnly() throws IOException {
    env.ensure(1);
    for (int round = 0; round < 15; round++) {
      closeWithOneUnsettled(99);
    }
  }

  @Test
  void closingRightAfterAcceptingOneByOnePutsBackTheUnsettledOnly() throws IOException {
    env.ensure(1);
    for (int round = 0; round < 15; round++) {
      // Not one acknowledgement can cover another, since the lowest tag stays unsettled.
      closeWithOneUnsettled(0);
    }
  }

  /** Of 100 messages accepts all but this one, and leaves at once. */
  private void closeWithOneUnsettled(int unsettled) throws IOException {
    String queue = RabbitNames.queue(env.topic(), "g", 0);
    List<CompletableFuture<?>> sends = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      sends.add(env.transport().send(env.message(0, "m" + i)));
    }
    CompletableFuture.allOf(sends.toArray(CompletableFuture[]::new)).join();
    Subscription subscription = env.subscribe(new Diary());
    for (int i = 0; i < 100; i++) {
      Delivery delivery = RabbitEnvironment.next(subscription);
      assertTrue(i == unsettled || subscription.accept(delivery));
    }
    subscription.close();
    Patience.until("the unsettled one is put back", () -> ready(queue) > 0);
    assertEquals(1, ready(queue));
    env.plain().queuePurge(queue);
  }

  private long ready(String queue) {
    try {
      return env.plain().messageCount(queue);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aMessageThatKillsItsConsumersIsNotDropped() throws IOException {
    env.ensure(1);
    env.confirmed(env.message(0, "poison"));
    // RabbitMQ 4 drops a message at its 21st arrival, unless the queue says otherwise.
    for (int crash = 0; crash < 25; crash++) {
      Channel doomed = env.plain().getConnection().createChannel();
      CompletableFuture<String> arrived = new CompletableFuture<>();
      doomed.basicConsume(
          RabbitNames.queue(env.topic(), "g", 0),
          false,
          (tag, _) -> arrived.complete(tag),
          _ -> {});
      arrived.orTimeout(Patience.limit().toSeconds(), SECONDS).join();
      doomed.abort();
    }
    try (Subscription subscription = env.subscribe(new Diary())) {
      Delivery poison = RabbitEnvironment.next(subscription);
      assertEquals("poison", RabbitEnvironment.text(poison));
      assertTrue(poison.attempt() > 20, "attempt " + poison.attempt());
    }
  }

  @Test
  void aMemberReleasesExcessLanesAndRegainsThemWhenTheOtherLeaves() {
    env.ensure(4);
    Diary first = new Diary();
    Diary second = new Diary();
    Subscription one = env.subscribe(first);
    assertTrue(one.holdsLanesAlone());
    List<String> got = new ArrayList<>();
    sendToAllLanes("a");
    Patience.until("all lanes delivered", () -> got.addAll(accepted(one)) && got.size() == 4);
    Subscription other = env.subscribe(second);
    Patience.until(
        "two lanes are revoked",
        () ->
            accepted(one).isEmpty()
                && accepted(other).isEmpty()
                && first.lanes("revoking").size() == 2);
    sendToAllLanes("b");
    Patience.until(
        "all of b arrived",
        () -> {
          got.addAll(accepted(one));
          got.addAll(accepted(other));
          return got.size() == 8;
        });
    assertEquals(first.lanes("revoking"), second.lanes("assigned"));
    other.close();
    sendToAllLanes("c");
    Patience.until("all of c arrived", () -> got.addAll(accepted(one)) && got.size() == 12);
    assertEquals(12, Set.copyOf(got).size(), "nothing came twice");
    one.close();
  }

  private void sendToAllLanes(String text) {
    for (int lane = 0; lane < 4; lane++) {
      env.confirmed(env.message(lane, text + lane));
    }
  }

  private static List<String> accepted(Subscription subscription) {
    List<Delivery> polled = subscription.poll(10, Duration.ofMillis(50));
    polled.forEach(subscription::accept);
    return polled.stream().map(RabbitEnvironment::text).toList();
  }

  @Test
  void largeMessagesAreReadAFewAtATimeAndEachArrives() throws IOException {
    env.ensure(1);
    byte[] body = new byte[4 << 20];
    for (int i = 0; i < 20; i++) {
      env.plain().basicPublish(env.topic(), "0", RabbitEnvironment.persistent("m" + i), body);
    }
    try (CapturedLog log = CapturedLog.begin();
        Subscription subscription =
            env.open(Map.of("prefetch.disk.mib", "0"))
                .subscribe(new SubscriptionSpec(env.topic(), "g", 100), new Diary())) {
      Patience.until(
          "more was sent ahead than fits",
          () -> polledNone(subscription) && !log.with("it is smaller now").isEmpty());
      Set<String> ids = new HashSet<>();
      Patience.until(
          "all arrived",
          () -> {
            for (Delivery delivery : subscription.poll(1, Duration.ofMillis(200))) {
              subscription.accept(delivery);
              ids.add(delivery.nativeId());
            }
            return ids.size() == 20;
          },
          () -> ids);
    }
  }

  @Test
  void aQueueThatAnOperatorDeletedIsMadeAgain() throws IOException {
    env.ensure(2);
    try (Subscription subscription = env.subscribe(new Diary())) {
      env.confirmed(env.message(0, "before"));
      assertTrue(subscription.accept(RabbitEnvironment.next(subscription)));
      env.plain().queueDelete(RabbitNames.queue(env.topic(), "g", 1));
      Patience.until(
          "the queue exists again",
          () ->
              polledNone(subscription)
                  && RabbitEnvironment.isConfirmed(env.transport().send(env.message(1, "after"))));
      assertEquals("after", RabbitEnvironment.text(RabbitEnvironment.next(subscription)));
    }
  }

  @Test
  void membersShareQueuesThatHaveOnlyASingleActiveConsumerInCommonWithOurs() throws IOException {
    env.plain().exchangeDeclare(env.topic(), BuiltinExchangeType.DIRECT, true);
    for (int lane = 0; lane < 2; lane++) {
      String queue = RabbitNames.queue(env.topic(), "g", lane);
      Map<String, Object> theirs =
          Map.of("x-queue-type", "quorum", "x-single-active-consumer", true, "x-max-length", 1_000);
      env.plain().queueDeclare(queue, true, false, false, theirs);
      env.plain().queueBind(queue, env.topic(), Integer.toString(lane));
    }
    Transport two = env.open(Map.of("lanes", "2"));
    SubscriptionSpec spec = new SubscriptionSpec(env.topic(), "g", 10);
    Diary first = new Diary();
    try (Subscription one = two.subscribe(spec, first)) {
      assertTrue(one.holdsLanesAlone());
      for (int lane = 0; lane < 2; lane++) {
        RabbitEnvironment.result(two.send(env.message(lane, "m" + lane)));
        assertTrue(one.accept(RabbitEnvironment.next(one)));
      }
      try (Subscription other = two.subscribe(spec, new Diary())) {
        Patience.until(
            "one lane is given to the other member",
            () ->
                accepted(one).isEmpty()
                    && accepted(other).isEmpty()
                    && first.lanes("revoking").size() == 1);
      }
    }
  }

  @Test
  void aDeletedForeignQueueIsNotRecreatedWithOtherBindings() throws IOException {
    String queue = RabbitNames.queue(env.topic(), "g", 0);
    env.plain().exchangeDeclare(env.topic(), BuiltinExchangeType.TOPIC, true);
    declareForEurope(queue);
    SubscriptionSpec spec = new SubscriptionSpec(env.topic(), "g", 10);
    try (Subscription subscription = env.subscribe(new Diary())) {
      env.plain().queueDelete(queue);
      List<TransportException> ends = new ArrayList<>();
      Patience.until(
          "the subscription reports it",
          () -> {
            try {
              return !subscription.poll(1, Duration.ofMillis(100)).isEmpty();
            } catch (TransportException e) {
              ends.add(e);
              return true;
            }
          });
      assertTrue(String.valueOf(ends.getFirst().getMessage()).contains("was deleted"));
      assertThrows(
          TransportException.class, () -> env.transport().subscribe(spec, new Diary()).close());
    }
    declareForEurope(queue);
    try (Subscription again = env.subscribe(new Diary())) {
      env.plain().basicPublish(env.topic(), "us.1", null, "no".getBytes(UTF_8));
      env.plain().basicPublish(env.topic(), "eu.1", null, "yes".getBytes(UTF_8));
      assertEquals("yes", RabbitEnvironment.text(RabbitEnvironment.next(again)));
    }
  }

  private void declareForEurope(String queue) throws IOException {
    env.plain().queueDeclare(queue, true, false, false, Map.of("x-queue-type", "quorum"));
    env.plain().queueBind(queue, env.topic(), "eu.*");
  }

  @Test
  void aForeignQueueIsUsedAsItIs() throws IOException {
    String queue = RabbitNames.queue(env.topic(), "g", 0);
    env.plain().exchangeDeclare(env.topic(), BuiltinExchangeType.TOPIC, true);
    env.plain().queueDeclare(queue, true, false, false, Map.of());
    env.plain().queueBind(queue, env.topic(), "eu.*");
    try (Subscription subscription = env.subscribe(new Diary())) {
      assertFalse(subscription.holdsLanesAlone(), "it has no single active consumer");
      env.plain().basicPublish(env.topic(), "us.1", null, "no".getBytes(UTF_8));
      env.plain().basicPublish(env.topic(), "eu.1", null, "yes".getBytes(UTF_8));
      assertEquals("yes", RabbitEnvironment.text(RabbitEnvironment.next(subscription)));
    }
  }

  @Test
  void aGroupOnAForeignExchangeGetsAllItsMessages() throws IOException {
    env.plain().exchangeDeclare(env.topic(), BuiltinExchangeType.TOPIC, true);
    try (Subscription subscription = env.subscribe(new Diary())) {
      env.plain().basicPublish(env.topic(), "eu.1", null, "plain".getBytes(UTF_8));
      assertEquals("plain", RabbitEnvironment.text(RabbitEnvironment.next(subscription)));
      env.confirmed(env.message(0, "ours"));
      assertEquals("ours", RabbitEnvironment.text(RabbitEnvironment.next(subscription)));
    }
  }

  @Test
  void aProgramIsWarnedOnlyWhereAnotherBrokerWouldActDifferently() {
    String topic = env.topic();
    try (CapturedLog log = CapturedLog.begin();
        Bowline bowline = Patience.connect(env.server().address())) {
      Supplier<List<String>> warnings =
          () -> log.with(topic).stream().filter(line -> line.startsWith("WARN")).toList();
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups("named"));
      bowline.consumer(topic, "named").start(_ -> {}).close();
      bowline.consumer(topic, "newest").fromNewest().start(_ -> {}).close();
      assertEquals(List.of(), warnings.get());

      bowline.consumer(topic, "named").fromNewest().start(_ -> {}).close();
      bowline.consumer(topic, "late").start(_ -> {}).close();
      bowline.consumer(topic, "late").start(_ -> {}).close();
      bowline.admin().ensure(TopicSpec.of(topic + "-unread").lanes(1));
      assertLinesMatch(
          List.of(
              ".*Group named .* does not start at the newest.*",
              ".*Group late .* does not receive earlier messages.*",
              ".*-unread was created without a group.*"),
          warnings.get());
    }
  }
}
