// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.GetResponse;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.BatchResult;
import io.bowline.producer.Outcome;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TagFilter;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.TransportCapabilityLookup;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What groups and queues get from exchanges that Bowline did not create. */
final class RabbitTagsIT {
  private final RabbitEnvironment env = new RabbitEnvironment();
  private final String exchange = env.topic();
  private final MeterRegistry meters = new SimpleMeterRegistry();
  private final Bowline bowline =
      Bowline.at(env.server().address())
          .connectTimeout(Patience.connect())
          .metrics(meters)
          .connect();
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final List<Received> handled = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    bowline.close();
    env.close();
  }

  private String plainQueue(String binding) throws IOException {
    String queue = env.plain().queueDeclare().getQueue();
    env.plain().queueBind(queue, exchange, binding);
    return queue;
  }

  private List<String> routingKeys(String queue) throws IOException {
    List<String> keys = new ArrayList<>();
    for (GetResponse got; (got = env.plain().basicGet(queue, true)) != null; ) {
      keys.add(got.getEnvelope().getRoutingKey());
      assertNull(got.getProps().getHeaders().get("BCC"));
    }
    return keys;
  }

  private BatchResult send(String... tags) {
    return producer
        .sendAll(Stream.of(tags).map(tag -> Message.to(exchange).key("k").tag(tag)).toList())
        .join();
  }

  private void awaitTags(String... tags) {
    Patience.until("the messages", () -> handled.size() >= tags.length, () -> handled);
    assertEquals(List.of(tags), handled.stream().map(each -> each.tag().orElse("")).toList());
  }

  @Test
  void aTagIsTheRoutingKeyAndOneThatNoQueueTakesIsRejectedAlone() throws IOException {
    env.plain().exchangeDeclare(exchange, "topic", true);
    String orders = plainQueue("order.*");
    String oneWord = plainQueue("*");

    assertEquals(List.of(), send("order.created").unconfirmed());
    assertRejected("no queue is bound for its tag 'user.created'", "user.created");
    assertRejected("a routing key has at most 255", "order." + "ü".repeat(125));
    assertEquals(List.of(), send("order.paid").unconfirmed());

    assertEquals(List.of("order.created", "order.paid"), routingKeys(orders));
    assertEquals(List.of(), routingKeys(oneWord));
  }

  @Test
  void anUntaggedMessageWaitsForAQueueOnlyUntilATagHasFoundOne() throws IOException {
    env.plain().exchangeDeclare(exchange, "topic", true);
    String orders = plainQueue("order.*");
    Message untagged = Message.to(exchange).key("forgetful");
    ReliableProducer once = bowline.producer("once").retry(Retry.attempts(1)).open();
    String said = String.valueOf(once.send(untagged).handle((_, e) -> e).join());
    assertTrue(said.contains("set one with Message.tag"), said);

    CompletableFuture<?> waiting = producer.send(untagged);
    Patience.until(
        "its lane is paused",
        () ->
            meters.get("bowline.producer.paused.lanes").tag("source", "shop").gauge().value() > 0);
    assertEquals(List.of(), send("order.created", "order.paid").unconfirmed());

    Patience.until("the untagged one has ended", waiting::isDone);
    said = String.valueOf(waiting.handle((_, e) -> e).join());
    assertTrue(said.contains("REJECTED") && said.contains("it has no tag"), said);
    assertEquals(List.of("order.created", "order.paid"), routingKeys(orders));
  }

  private void assertRejected(String reason, String tag) {
    Throwable failure =
        producer.send(Message.to(exchange).key("k").tag(tag)).handle((_, e) -> e).join();
    assertEquals(Outcome.REJECTED, ((SendException) failure).outcome());
    assertTrue(String.valueOf(failure.getMessage()).contains(reason), failure.getMessage());
  }

  private ConsumerBuilder group() {
    return bowline.consumer(exchange, "g");
  }

  private long queued() {
    return bowline.admin().backlog(exchange, "g").messages();
  }

  @Test
  void aNewGroupIsBoundByItsTagsAndMissesNoOthers() throws IOException {
    env.plain().exchangeDeclare(exchange, "topic", true);
    plainQueue("#");
    group().tags("order.*").start(handled::add).close();
    String[] tags = {"order.a", "order.b", "order.c", "order.d", "user.new", "order.e"};
    assertEquals(List.of(), send(tags).unconfirmed());
    Patience.until("its tags are queued", () -> queued() >= 5);
    assertEquals(5, queued());

    GapStore store = new InMemoryGapStore();
    ReliableConsumer unfiltered = group().gapStore(store).start(handled::add);
    assertEquals(List.of(), send("user.old").unconfirmed());

    awaitTags("order.a", "order.b", "order.c", "order.d", "order.e", "user.old");
    unfiltered.close();
    assertEquals(Map.of(), store.read(exchange, "g"), "numbers were checked");
  }

  @Test
  void aFilteringGroupLeavesOtherTagsUnroutable() throws IOException {
    env.plain().exchangeDeclare(exchange, "topic", true);
    group().tags("order.*").start(handled::add);

    assertRejected("no queue is bound for its tag 'ordr.created'", "ordr.created");
    Message binary = Message.to(exchange).tag("ordr.paid").binaryHeader("id", new byte[] {-1});
    assertThrows(CompletionException.class, producer.send(binary)::join);
    assertEquals(List.of(), send("order.created").unconfirmed());
    assertThrows(CompletionException.class, producer.send(Message.to(exchange))::join);

    awaitTags("order.created");
  }

  @Test
  @Tag("long")
  void aReplayForAGroupReachesItThoughItsQueueIsNotBoundForTheTag() throws IOException {
    env.plain().exchangeDeclare(exchange, "topic", true);
    plainQueue("#");
    String dead = exchange + "-dead";
    bowline.admin().ensure(TopicSpec.of(dead).lanes(1).groups("g", "g.replay"));
    ReliableConsumer failing =
        group()
            .tags("user.*")
            .deadLetters(dead)
            .start(_ -> {
              throw new Unprocessable("not yet");
            });
    assertEquals(List.of(), send("user.new").unconfirmed());
    env.plain().basicPublish(exchange, "user.old", null, new byte[0]);
    Patience.until("both are dead", () -> bowline.admin().backlog(dead, "g").messages() == 2);
    failing.close();
    env.plain().queueDelete(RabbitNames.queue(exchange, "g", 0));
    group().tags("order.*").start(handled::add);

    assertEquals(2, bowline.replay(dead, "g").all().onlyToGroup().run(Patience.limit()).replayed());

    Patience.until("both are handled", () -> handled.size() == 2, () -> handled);
  }

  @Test
  @Tag("long")
  void aFilteredQueueOfADirectExchangeGetsUntaggedMessagesForAMemberWithoutFilter()
      throws IOException {
    env.plain().exchangeDeclare(exchange, "direct", true);
    group().tags("paid").start(handled::add).close();
    group().start(handled::add);

    producer.send(Message.to(exchange)).join();

    awaitTags("");
  }

  @Test
  void aStartAtATimeIsRefusedWithTheReason() {
    ConsumerBuilder consumer = group().from(Instant.EPOCH);
    String said =
        assertThrows(TransportException.class, () -> consumer.start(handled::add)).toString();
    assertTrue(said.contains("keeps no messages for a group before its queues exist"), said);
  }

  private boolean filtersAtBroker(String pattern) {
    SubscriptionSpec spec =
        new SubscriptionSpec(exchange, "g", 10, 10, Duration.ZERO, TagFilter.of(List.of(pattern)));
    try (Subscription member = env.transport().subscribe(spec, new RabbitEnvironment.Diary())) {
      return TransportCapabilityLookup.lossFacts(member).isFiltered();
    }
  }

  @Test
  @Tag("long")
  void membersOnlyAddBindingsAndAnIdleGroupWithoutFilterChecksNumbersAgain() throws IOException {
    env.plain().exchangeDeclare(exchange, "topic", true);
    plainQueue("#");
    assertTrue(filtersAtBroker("order.*"));
    assertTrue(filtersAtBroker("user.*"));
    assertTrue(filtersAtBroker("order.*"));
    assertEquals(List.of(), send("mail.sent", "order.paid", "user.new").unconfirmed());
    Patience.until("its tags are queued", () -> queued() >= 2);
    assertTrue(filtersAtBroker("#"), "the backlog lacks a message");

    ReliableConsumer unfiltered = group().start(handled::add);
    awaitTags("order.paid", "user.new");
    unfiltered.close();

    Patience.until("its queue has no consumer", () -> !filtersAtBroker("#"));
    assertFalse(filtersAtBroker("order.*"), "an existing group keeps all tags");
    assertEquals(List.of(), send("mail.sent").unconfirmed());
    Patience.until("it is queued", () -> queued() == 1);
  }

  @Test
  @Tag("long")
  void aForeignQueueThatIsDeletedAndDeclaredAgainIsNotMarkedAsFiltered() throws IOException {
    env.plain().exchangeDeclare(exchange, "topic", true);
    String queue = RabbitNames.queue(exchange, "g", 0);
    env.plain().queueDeclare(queue, true, false, false, Map.of());
    assertFalse(filtersAtBroker("order.*"));
    env.plain().queueDelete(queue);
    assertThrows(TransportException.class, () -> filtersAtBroker("order.*"));

    env.plain().queueDeclare(queue, true, false, false, Map.of());

    assertFalse(filtersAtBroker("order.*"));
  }

  @Test
  @Tag("long")
  void theTagsOfAGroupAreBoundOnADirectExchangeForOtherClients() throws IOException {
    env.plain().exchangeDeclare(exchange, "direct", true);
    group().start(handled::add).close();
    group().tags("paid").start(handled::add);

    assertEquals(List.of(), send("created").unconfirmed());
    env.plain().basicPublish(exchange, "paid", null, new byte[0]);

    awaitTags("paid");
  }

  @Test
  void aGroupWithoutFilterReceivesEveryTagOfADirectExchange() throws IOException {
    env.plain().exchangeDeclare(exchange, "direct", true);
    String paid = plainQueue("paid");
    bowline.consumer(exchange, "g").start(handled::add);

    assertEquals(List.of(), send("created", "paid").unconfirmed());

    awaitTags("created", "paid");
    assertEquals(List.of("paid"), routingKeys(paid));
  }

  /** Without the plain queue, a message that missed the group would be returned, and not lost. */
  @Test
  void aGroupWithAWildcardReceivesMatchingTagsOfADirectExchange() throws IOException {
    env.plain().exchangeDeclare(exchange, "direct", true);
    plainQueue("user.new");
    plainQueue("order.created");
    group().tags("order.*").start(handled::add);

    assertEquals(List.of(), send("user.new", "order.created").unconfirmed());

    awaitTags("order.created");
  }

  @Test
  void aFilterThatOtherClientsMessagesCannotReachIsWarnedOf() throws IOException {
    env.plain().exchangeDeclare(exchange, "topic", true);

    try (CapturedLog log = CapturedLog.begin();
        Bowline lanes = Patience.connect(env.server().address() + "&lanes=2")) {
      lanes.consumer(exchange, "g").tags("order.*").start(handled::add);
      assertEquals(1, log.with("gets no messages of other clients by [order.*]").size());
    }
  }

  @Test
  void aMemberThatEndsTheFilteringAtTheBrokerWarnsOfIt() throws IOException {
    env.plain().exchangeDeclare(exchange, "topic", true);

    try (CapturedLog log = CapturedLog.begin()) {
      group().tags("order.*").start(handled::add).close();
      assertEquals(List.of(), log.with("is now bound by '#'"));
      group().start(handled::add);
      assertEquals(1, log.with("is now bound by '#'").size());
    }
  }
}
