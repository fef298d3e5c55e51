// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.rabbitmq.RabbitManagement.Rights;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Existing queues that the address names. */
final class RabbitNamedQueuesIT {
  private final RabbitEnvironment env = new RabbitEnvironment();
  private final String topic = env.topic();
  private final String queue = topic + "-old";
  private final SubscriptionSpec spec = new SubscriptionSpec(topic, "g", 10);

  @AfterEach
  void close() {
    env.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "quorum"})
  void aUserWithoutTheConfigureRightSendsAndConsumesAndNothingChanges(String type)
      throws IOException {
    String dead = topic + "-dead";
    env.plain().queueDeclare(queue, true, false, false, Map.of("x-queue-type", type));
    env.plain().queueDeclare(dead, true, false, false, Map.of());
    env.management().addUser(topic, "secret", new Rights("^$", "^amq[.]default$", "^" + topic));
    List<String> before = env.management().topology(topic);
    String address =
        "rabbitmq://%1$s:secret@%2$s?queue.%1$s=%3$s&queue.%1$s/g=%3$s&queue.dead=%4$s"
            .formatted(topic, env.config().address().hosts(5672).getFirst(), queue, dead);
    Set<String> handled = ConcurrentHashMap.newKeySet();

    try (CapturedLog log = CapturedLog.begin();
        Bowline bowline = Patience.connect(address);
        ReliableProducer producer = bowline.producer("source").open()) {
      env.plain().basicPublish("", queue, null, "plain".getBytes(UTF_8));
      for (String text : List.of("retried", "bad")) {
        producer.send(Message.to(topic).key("key").tag("placed").text(text)).join();
      }
      Patience.until("all wait", () -> bowline.admin().backlog(topic, "g").messages() == 3);
      try (ReliableConsumer consumer =
          bowline
              .consumer(topic, "g")
              .deadLetters("dead")
              .start(message -> {
                if (message.text().equals("bad")) {
                  throw new Unprocessable("never");
                }
                if (message.text().equals("retried") && message.attempt() == 1) {
                  throw new IllegalStateException("not yet");
                }
                handled.add(message.text());
              })) {
        Patience.until(
            "two are handled, and one is dead", () -> handled.size() == 2 && count(dead) == 1);
        assertEquals(Health.Status.UP, consumer.health().status(), consumer.health()::reason);
      }
      assertEquals(1, log.with("consumes the existing queue " + queue).size());
      assertEquals(1, log.with("is the existing queue " + queue).size());
    }

    assertEquals(Set.of("plain", "retried"), handled);
    assertEquals(before, env.management().topology(topic));
  }

  @Test
  void aGroupThatGetsANewQueueIsWarnedOfAMisspelledProperty() throws IOException {
    env.plain().exchangeDeclare(topic, "topic", true);
    String misspelled = "queue." + topic + "/h";
    Transport transport = env.open(Map.of(misspelled, queue, "queue.other/other", queue));

    try (CapturedLog log = CapturedLog.begin()) {
      transport.subscribe(spec, new Diary()).close();
      assertEquals(1, log.with("If [" + misspelled + "] was meant").size());
    }
  }

  private void declareOldQueueOnAnExchange() throws IOException {
    env.plain().exchangeDeclare(topic, "direct", true);
    env.plain().queueDeclare(queue, true, false, false, Map.of());
    env.plain().queueBind(queue, topic, "placed");
  }

  @Test
  void aGroupThatStopsNamingItsQueueIsWarnedOnce() throws IOException {
    declareOldQueueOnAnExchange();
    try (CapturedLog log = CapturedLog.begin();
        Bowline bowline = Patience.connect(env.server().address())) {
      bowline.consumer(topic, "g").start(_ -> {}).close();
      bowline.consumer(topic, "g").start(_ -> {}).close();
      bowline.consumer(topic, "newest").fromNewest().start(_ -> {}).close();

      List<String> warnings =
          log.with(topic).stream().filter(line -> line.startsWith("WARN")).toList();
      assertEquals(1, warnings.size(), warnings::toString);
      assertTrue(warnings.getFirst().contains("If it has read another queue"), warnings::toString);
    }
  }

  @Test
  void aQueueThatNoGroupNamesIsNamedWhenItsBacklogIsAskedFor() throws IOException {
    declareOldQueueOnAnExchange();
    try (Bowline bowline = Patience.connect(env.server().address())) {
      BrokerAdmin admin = bowline.admin();
      assertEquals(List.of(queue), admin.groups(topic));
      for (String group : List.of(queue, "g")) {
        String error =
            assertThrows(TransportException.class, () -> admin.backlog(topic, group)).toString();
        assertTrue(error.contains("queue." + topic + "/GROUP=" + queue), error);
        assertFalse(error.contains("does not exist"), error);
      }
    }
  }

  @Test
  void theLogNamesOnlyWhatThisQueueLacksAndNumbersAreNotChecked() throws IOException {
    env.plain()
        .queueDeclare(
            queue,
            true,
            false,
            false,
            Map.of("x-queue-type", "quorum", "x-single-active-consumer", true));
    List<String> before = env.management().topology(topic);
    Transport transport = env.open(Map.of("queue." + topic + "/g", queue));

    try (CapturedLog log = CapturedLog.begin();
        Subscription member = transport.subscribe(spec, new Diary())) {
      String line = log.with("existing queue " + queue).getFirst();
      assertTrue(line.contains("delivery limit"), line);
      assertFalse(line.contains("across consumers") || line.contains("replication"), line);
      assertFalse(member.holdsLanesAlone());
    }
    assertEquals(before, env.management().topology(topic));
  }

  /** The prefetch of such a queue is fixed, and the broker sends 50 MB before the first poll. */
  @Test
  void messagesBeyondTheMemoryAreDeliveredOnceAndInOrder() throws IOException {
    env.plain()
        .queueDeclare(
            queue,
            true,
            false,
            false,
            Map.of("x-queue-type", "classic", "x-single-active-consumer", true));
    List<String> ids = IntStream.range(0, 100).mapToObj(i -> "m" + i).toList();
    byte[] body = new byte[500_000];
    for (String id : ids) {
      env.plain().basicPublish("", queue, RabbitEnvironment.persistent(id), body);
    }
    Patience.until("all are stored", () -> count(queue) == ids.size());
    List<String> seen = new ArrayList<>();

    try (Subscription member =
        env.open(Map.of("queue." + topic + "/g", queue))
            .subscribe(new SubscriptionSpec(topic, "g", 1_000), new Diary())) {
      Patience.until(
          "the broker has sent them",
          () -> member.poll(0, Duration.ZERO).isEmpty() && count(queue) == 0);
      while (seen.size() < ids.size()) {
        Delivery next = RabbitEnvironment.next(member);
        assertEquals(List.of(1, body.length), List.of(next.attempt(), next.body().length));
        assertTrue(member.accept(next));
        seen.add(next.nativeId());
      }
    }
    assertEquals(ids, seen);
  }

  @Test
  void aMissingQueueAndAGroupThatIsNotNamedAreRefused() {
    Transport transport = env.open(Map.of("queue." + topic, queue));

    String missing =
        assertThrows(TransportException.class, () -> transport.lanes(topic)).toString();
    String unnamed =
        assertThrows(TransportException.class, () -> transport.subscribe(spec, new Diary()))
            .toString();

    assertTrue(missing.contains("does not exist"), missing);
    assertTrue(unnamed.contains("queue." + topic + "/g=" + queue), unnamed);
  }

  private long count(String name) {
    try {
      return env.plain().messageCount(name);
    } catch (IOException e) {
      throw new AssertionError("Counting the messages of " + name, e);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReplayReturnsToTheQueueAlsoIfItsOriginalCameFromAnotherExchange(boolean onlyToGroup)
      throws IOException {
    String all = deadLettersFromThreeExchanges();
    Set<String> tags = ConcurrentHashMap.newKeySet();

    try (Bowline bowline = withNamedQueue()) {
      bowline.consumer(topic, "g").start(message -> tags.add(message.tag().orElse("none")));
      ReplayBuilder replay = bowline.replay(topic + "-dead", "g").all();
      assertEquals(
          3, (onlyToGroup ? replay : replay.toAllGroups()).run(Patience.limit()).replayed());
      Patience.until("all are handled", () -> tags.size() == 3, () -> tags);
    }

    assertEquals(Set.of("order.paid", "legacy", "none"), tags);
    assertEquals(1, count(all), "the exchange's own message, and no replay");
  }

  @Test
  void aReplayThatOnlyTheQueuesNameWouldDeliverStaysADeadLetterWithoutIt() throws IOException {
    deadLettersFromThreeExchanges();

    try (Bowline unnamed = Patience.connect(env.server().address());
        Bowline named = withNamedQueue()) {
      ReplayReport report = unnamed.replay(topic + "-dead", "g").all().run(Patience.limit());
      String said = report.warnings().toString();
      assertTrue(said.contains("add queue." + topic + "/g="), said);

      named.replay(topic + "-dead", "g").all().run(Patience.limit());
      Patience.until("all three are back", () -> count(queue) == 3);
    }
  }

  @Test
  void aCopyThatWasSentToTheTopicIsReplayedToTheGroupThatFailedOnIt() throws IOException {
    deadLettersFromThreeExchanges();
    String dead = topic + "-dead";
    Set<String> handled = ConcurrentHashMap.newKeySet();

    try (Bowline bowline = withNamedQueue()) {
      bowline.admin().ensure(TopicSpec.of(dead).lanes(1).groups("h.replay"));
      bowline
          .consumer(topic, "h")
          .deadLetters(dead)
          .start(message -> {
            if (!message.headers().containsKey(DeadLetterHeaders.REPLAYS)) {
              throw new Unprocessable("not yet");
            }
            handled.add(message.text());
          });
      ReliableProducer producer = bowline.producer("forwarder").open();
      bowline.consumer(topic, "g").start(got -> producer.send(Message.copyOf(got, topic)).join());
      env.plain().basicPublish("", queue, null, "forwarded".getBytes(UTF_8));
      Patience.until("it is dead", () -> bowline.admin().backlog(dead, "h.replay").messages() == 1);

      bowline.replay(dead, "h").all().run(Patience.limit());
      Patience.until("it is handled", () -> handled.contains("forwarded"));
    }
  }

  @Test
  void aReplayThatMayNotWriteToTheQueueStopsNoOtherSendOfItsTopic() throws IOException {
    deadLettersFromThreeExchanges();
    String own = "^" + topic;
    env.management().addUser(topic, "secret", new Rights(own, own, own));
    String address =
        "rabbitmq://%1$s:secret@%2$s?queue.%1$s/g=%3$s"
            .formatted(topic, env.config().address().hosts(5672).getFirst(), queue);

    try (Bowline bowline = Patience.connect(address)) {
      ReplayReport report = bowline.replay(topic + "-dead", "g").all().run(Patience.limit());
      assertTrue(report.toString().contains("amq.default"), report::toString);

      bowline.producer("shop").open().send(Message.to(topic).tag("order.new")).join();
    }

    Set<String> tags = ConcurrentHashMap.newKeySet();
    try (Bowline allowed = withNamedQueue()) {
      allowed.consumer(topic, "g").start(message -> tags.add(message.tag().orElse("none")));
      allowed.replay(topic + "-dead", "g").all().run(Patience.limit());
      Patience.until("none is lost", () -> tags.size() == 4, () -> tags);
    }
    assertEquals(Set.of("order.new", "order.paid", "legacy", "none"), tags);
  }

  private Bowline withNamedQueue() {
    return Patience.connect("%s&queue.%s/g=%s".formatted(env.server().address(), topic, queue));
  }

  /** Returns a queue that gets all messages of the topic's exchange. */
  private String deadLettersFromThreeExchanges() throws IOException {
    String dead = topic + "-dead";
    env.plain().exchangeDeclare(topic, "topic", true);
    env.plain().exchangeDeclare(topic + "-other", "direct", true);
    env.plain().queueDeclare(queue, true, false, false, Map.of());
    env.plain().queueBind(queue, topic, "order.*");
    env.plain().queueBind(queue, topic + "-other", "legacy");
    String all = env.plain().queueDeclare().getQueue();
    env.plain().queueBind(all, topic, "#");
    try (Bowline bowline = withNamedQueue()) {
      bowline.admin().ensure(TopicSpec.of(dead).lanes(1).groups("g.replay"));
      bowline
          .consumer(topic, "g")
          .deadLetters(dead)
          .start(_ -> {
            throw new Unprocessable("not yet");
          });
      env.plain().basicPublish(topic, "order.paid", null, new byte[1]);
      env.plain().basicPublish(topic + "-other", "legacy", null, new byte[2]);
      env.plain().basicPublish("", queue, null, new byte[3]);
      Patience.until(
          "all are dead", () -> bowline.admin().backlog(dead, "g.replay").messages() == 3);
    }
    return all;
  }

  @Test
  void aPropertyBehindASecondQuestionMarkIsWarnedOf() {
    try (CapturedLog log = CapturedLog.begin()) {
      withNamedQueue().close();
      Patience.config("kafka://localhost?sasl.oauthbearer.token.endpoint.url=/token?realm=a");
      assertEquals(List.of(), log.with("second ?"));
      Patience.connect(env.server().address() + "?queue.a/b=c").close();
      assertEquals(1, log.with("second ? is a part of the value of management").size());
    }
  }

  private ReliableConsumer rejecting(Bowline bowline, Consumer<Received> seen) {
    bowline.admin().useQueue(queue, "g", queue);
    ConsumerBuilder builder = bowline.consumer(queue, "g");
    ConsumerInternals.of(builder).rejectOn(_ -> true);
    return builder.start(message -> {
      seen.accept(message);
      throw new Unprocessable("never");
    });
  }

  @Test
  void aRejectedMessageStaysUntilItsDeadLetterExchangeHasStoredIt() throws IOException {
    String dead = topic + "-dead";
    env.plain().exchangeDeclare(dead, "direct", true);
    env.plain().queueDeclare(dead, true, false, false, Map.of());
    env.plain().queueDeclare(queue, true, false, false, Map.of("x-dead-letter-exchange", dead));
    var properties = new AMQP.BasicProperties.Builder().type("order").expiration("3600000").build();
    env.plain().basicPublish("", queue, properties, "bad".getBytes(UTF_8));
    try (CapturedLog log = CapturedLog.begin();
        Bowline bowline = Patience.connect(Servers.rabbitmq().address())) {
      ReliableConsumer first = rejecting(bowline, _ -> {});
      Patience.until(
          "it has failed",
          () ->
              !log.with("dead letter was not confirmed").isEmpty()
                  || !log.with("was dead-lettered").isEmpty());
      assertEquals(List.of(), log.with("was dead-lettered"));
      assertEquals(1, log.with("dead letters to the dead-letter exchange of its queue").size());
      first.close();
      env.plain().queueBind(dead, dead, queue);
      ReliableConsumer second = rejecting(bowline, _ -> {});
      Patience.until("it is dead", () -> !log.with("was dead-lettered").isEmpty());
      second.close();
    }
    var letter = env.plain().basicGet(dead, true);
    assertEquals("bad", new String(letter.getBody(), UTF_8));
    assertEquals("order", letter.getProps().getType());
    assertNull(letter.getProps().getExpiration());
    assertEquals(0, count(queue));
  }

  /** Why the arguments of a queue do not show a route that takes a copy. */
  enum Obstacle {
    POLICY,
    INTERNAL_EXCHANGE,
    LONG_ROUTING_KEY
  }

  @ParameterizedTest
  @EnumSource
  void aRejectedMessageReachesTheExchangeThatRabbitWouldGiveItTo(Obstacle obstacle)
      throws IOException {
    String dead = topic + "-dead";
    String key = obstacle == Obstacle.LONG_ROUTING_KEY ? "k".repeat(200) : queue;
    boolean internal = obstacle == Obstacle.INTERNAL_EXCHANGE;
    env.plain().exchangeDeclare(dead, "direct", true, false, internal, Map.of());
    env.plain().queueDeclare(dead, true, false, false, Map.of());
    env.plain().queueBind(dead, dead, key);
    String address = env.server().address();
    if (obstacle == Obstacle.POLICY) {
      env.management().policy(topic, queue, "{\"dead-letter-exchange\":\"%s\"}".formatted(dead));
      env.plain().queueDeclare(queue, true, false, false, Map.of());
    } else {
      address = address.replaceFirst("\\?.*", ""); // without the management API
      Map<String, Object> route =
          Map.of("x-dead-letter-exchange", dead, "x-dead-letter-routing-key", key);
      env.plain().queueDeclare(queue, true, false, false, route);
    }
    List<String> texts = List.of("good", "bad", "bad", "good", "bad", "last");
    for (String text : texts) {
      env.plain().basicPublish("", queue, null, text.getBytes(UTF_8));
    }
    List<String> called = new CopyOnWriteArrayList<>();

    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().useQueue(queue, "g", queue);
      ConsumerBuilder builder = bowline.consumer(queue, "g");
      ConsumerInternals.of(builder).orderAsReceived();
      ConsumerInternals.of(builder).rejectOn(_ -> true);
      builder.start(message -> {
        called.add(message.text());
        if (message.text().equals("bad")) {
          throw new Unprocessable("never");
        }
      });
      Patience.until("the queue has moved on", () -> called.contains("last"), () -> called);
    }

    assertEquals(texts, called);
    Patience.until("the letters have arrived", () -> count(dead) == 3, () -> count(dead));
    assertEquals(0, count(queue));
  }

  @Test
  void rejectionsAreCountedOnTheWayThroughAWaitingQueue() throws IOException {
    String waiting = topic + "-waiting";
    String exchange = "x-dead-letter-exchange";
    String key = "x-dead-letter-routing-key";
    env.plain().queueDeclare(queue, true, false, false, Map.of(exchange, "", key, waiting));
    env.plain()
        .queueDeclare(
            waiting, true, false, false, Map.of(exchange, "", key, queue, "x-message-ttl", 10));
    env.plain().basicPublish("", queue, null, new byte[0]);
    List<String> deaths = new CopyOnWriteArrayList<>();
    try (Bowline bowline = Patience.connect(Servers.rabbitmq().address())) {
      rejecting(bowline, message -> deaths.add(message.headers().getOrDefault("x-death", "")));
      Patience.until("it came back three times", () -> deaths.size() > 3);
    }
    assertTrue(
        deaths.get(3).matches("..count=3[^}]*expired[^}]*}, .count=3[^}]*rejected[^}]*}]"),
        deaths::toString);
  }

  @Test
  void aMessageKeepsItsIdInANamedQueueAndInItsDeadLetterQueue() throws IOException {
    String dead = topic + "-dead";
    env.plain().exchangeDeclare(topic, "fanout", true);
    env.plain().queueDeclare(dead, true, false, false, Map.of());
    env.plain()
        .queueDeclare(
            queue,
            true,
            false,
            false,
            Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead));
    env.plain().queueBind(queue, topic, "");
    List<String> ids = new CopyOnWriteArrayList<>();
    try (Bowline bowline = Patience.connect(Servers.rabbitmq().address())) {
      rejecting(bowline, message -> ids.add(message.id()));
      bowline.admin().useQueue(dead, "g", dead);
      bowline.consumer(dead, "g").start(message -> ids.add(message.id()));
      bowline.producer("shop").open().send(Message.to(topic).id("17").text("bad")).join();
      Patience.until("both have it", () -> ids.size() == 2);
    }
    assertEquals(List.of("17", "17"), ids);
  }
}
