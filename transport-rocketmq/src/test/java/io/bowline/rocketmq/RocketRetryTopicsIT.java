// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.Gap.Cause;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Delivery;
import io.bowline.transport.Loss;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.zip.DeflaterOutputStream;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.common.sysflag.MessageSysFlag;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Messages that a broker keeps for a group beside its topic: retries and its own dead letters. */
final class RocketRetryTopicsIT {
  private static final String ADDRESS = Servers.rocketmq().address();

  /** More than one batch. */
  private static final int MANY = 40;

  private static Transport transport;
  private static Operator operator;
  private static ClassicRocket classic;

  private final String topic = "retries-" + UUID.randomUUID().toString().substring(0, 8);
  private final String other = topic + "-other";
  private final String group = topic + "-work";
  private final ReportedLosses losses = new ReportedLosses();

  @BeforeAll
  static void connect() {
    transport = open("30s");
    operator = new Operator(ADDRESS);
    classic = new ClassicRocket(operator.tools, operator.master);
  }

  private static Transport open(String invisible) {
    return new RocketTransportProvider()
        .open(Patience.config(ADDRESS).properties(Map.of("invisible", invisible, "await", "1s")));
  }

  @AfterAll
  static void disconnect() {
    transport.close();
    operator.close();
  }

  @Test
  void messagesReturnedByAnUnorderedGroupAreCountedAndDeliveredOnceItIsOrdered() throws Exception {
    returnedMessagesComeBack("%RETRY%" + group + "_" + topic);
  }

  @Test
  @Tag("long")
  void theSecondNamingOfRetryTopicsIsReadToo() throws Exception {
    operator.set("enableRetryTopicV2", "true");
    try {
      returnedMessagesComeBack("%RETRY%" + group + "+" + topic);
    } finally {
      operator.set("enableRetryTopicV2", "false");
    }
  }

  private void returnedMessagesComeBack(String retryTopic) throws Exception {
    create(topic, false, 16);
    IntStream.range(0, MANY).forEach(i -> send("m" + i));
    List<Delivery> returned;
    try (Subscription first = subscribe(topic)) {
      returned = polled(first, MANY);
    }
    classic.group(group, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    awaitBacklog(left -> left.messages() == MANY && left.heldBack().contains(retryTopic));

    try (Subscription second = subscribe(topic)) {
      List<Delivery> again = Reading.receive(second, some -> described(some).size() == MANY);
      assertEquals(described(returned), described(again));
    }
    awaitBacklog(left -> left.messages() == 0);
    assertEquals(List.of(), losses.all);
  }

  @Test
  void retriesOfAClassicConsumerAreCountedAndDelivered() throws Exception {
    create(topic, false, 16);
    for (int i = 0; i < MANY; i++) {
      sendClassic(topic, "m" + i);
    }
    classic.retry(topic, group, LongStream.range(0, MANY).toArray());
    assertEquals(MANY, transport.admin().backlog(topic, group).messages());

    try (Subscription member = subscribe(topic)) {
      List<Delivery> got = Reading.receive(member, some -> some.size() >= MANY);
      assertEquals(IntStream.range(0, MANY).mapToObj(i -> "m" + i).toList(), texts(got));
      assertEquals(2, got.getFirst().attempt());
      assertFalse(TransportCapabilityLookup.lossFacts(member).deliversInTurns());
    }
    assertEquals(0, transport.admin().backlog(topic, group).messages());
    assertEquals(List.of(), losses.all);
  }

  @Test
  @Tag("long")
  void aRetryIsTheSameMessageAsItsFirstDelivery() throws Exception {
    create(topic, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (DeflaterOutputStream out = new DeflaterOutputStream(packed)) {
      out.write("large".getBytes(UTF_8));
    }
    Map<String, String> properties =
        Map.of(
            "UNIQ_KEY", "A1", "TAGS", "t", "KEYS", "a b", "type", "Order", "RECONSUME_TIME", "41");
    classic.send(topic, packed.toByteArray(), properties, MessageSysFlag.COMPRESSED_FLAG);
    try (Subscription member = subscribe(topic)) {
      Delivery first = Reading.receive(member, some -> !some.isEmpty()).getFirst();
      assertEquals(1, first.attempt(), "a publisher's property does not count");
      classic.retry(topic, group, 0);

      Delivery retry = Reading.receive(member, some -> !some.isEmpty()).getFirst();
      assertEquals("large", Reading.text(retry));
      assertEquals(described(List.of(first)), described(List.of(retry)));
    }
  }

  @Test
  @Tag("long")
  void aRetryIsKeptUntilItIsAccepted() throws Exception {
    create(topic, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    classic.retry(
        topic, group, sendClassic(topic, "a"), sendClassic(topic, "b"), sendClassic(topic, "c"));
    try (Subscription first = subscribe(topic)) {
      List<Delivery> got = polled(first, 3);
      assertTrue(first.accept(got.getFirst()));
      assertTrue(first.accept(got.get(2)));
    }
    try (Subscription second = subscribe(topic)) {
      assertEquals(List.of("b", "c"), texts(Reading.receive(second, some -> some.size() >= 2)));
    }
  }

  @Test
  void retriesBehindOneOfAnUnreadTopicAreReportedUntilThatTopicHasAConsumer() throws Exception {
    create(topic, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    create(other, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    classic.retry(other, group, sendClassic(other, "foreign"));
    classic.retry(topic, group, sendClassic(topic, "ours"));

    try (Transport impatient = open("2s");
        Subscription member =
            impatient.subscribe(new SubscriptionSpec(topic, group, 100), losses)) {
      Loss loss = awaitLoss(member);
      assertEquals(Cause.STRANDED, loss.cause());
      assertTrue(loss.detail().contains(other), loss.detail());

      try (Subscription advised = subscribe(other)) {
        assertEquals(List.of("foreign"), texts(Reading.receive(advised, some -> !some.isEmpty())));
      }
      assertEquals(List.of("ours"), texts(Reading.receive(member, some -> !some.isEmpty())));
    }
    assertEquals(1, losses.all.size(), losses.all::toString);
  }

  @Test
  void aMessageThatTheBrokerMovesToItsDeadLettersIsReported() throws Exception {
    assertMoveToDeadLettersIsReported();
  }

  private void assertMoveToDeadLettersIsReported() throws Exception {
    create(topic, true, 0);
    send("spent");
    try (Subscription first = subscribe(topic)) {
      polled(first, 1);
    }
    try (Subscription second = subscribe(topic)) {
      Loss loss = awaitLoss(second);
      assertEquals(
          List.of(Cause.DELIVERY_LIMIT, 3, 1L),
          List.of(loss.cause(), loss.lane(), loss.messages()));
    }
    try (Subscription third = subscribe(topic)) {
      send("healthy");
      assertEquals(List.of("healthy"), texts(Reading.receive(third, some -> !some.isEmpty())));
    }
    assertEquals(1, losses.all.size(), losses.all::toString);
  }

  @Test
  @Tag("long")
  void aDeadLetterOfTheBrokerCanBeReadAsTheReportAdvises() throws Exception {
    assertMoveToDeadLettersIsReported();
    classic.group(other, false, 16);
    try (PlainRocket plain = new PlainRocket(BrokerAddress.parse(ADDRESS))) {
      MessageView letter = plain.receiveFrom("%DLQ%" + group, other);
      assertEquals("spent", UTF_8.decode(letter.getBody()).toString());
    }
  }

  private void create(String name, boolean ordered, int retries) throws Exception {
    classic.group(group, ordered, retries);
    transport.admin().ensure(TopicSpec.of(name).lanes(4));
  }

  private Subscription subscribe(String name) {
    return transport.subscribe(new SubscriptionSpec(name, group, 100), losses);
  }

  private void send(String text) {
    transport
        .send(new Outgoing(text, topic, 3, text, Map.of("n", text), text.getBytes(UTF_8)))
        .join();
  }

  private static long sendClassic(String name, String text) throws Exception {
    return classic.send(name, text.getBytes(UTF_8), Map.of("UNIQ_KEY", "id-" + text), 0);
  }

  /** Polls without settling. */
  private static List<Delivery> polled(Subscription from, int count) {
    List<Delivery> got = new ArrayList<>();
    Patience.until(
        count + " messages came",
        () -> {
          got.addAll(from.poll(count - got.size(), Duration.ofMillis(200)));
          return got.size() == count;
        },
        () -> got);
    return got;
  }

  private Loss awaitLoss(Subscription member) {
    Patience.until(
        "a loss is reported",
        () -> {
          assertEquals(List.of(), member.poll(1, Duration.ofMillis(200)));
          return !losses.all.isEmpty();
        });
    return losses.all.getFirst();
  }

  private void awaitBacklog(Predicate<Backlog> wanted) {
    Supplier<Backlog> left = () -> transport.admin().backlog(topic, group);
    Patience.until("the backlog is as expected", () -> wanted.test(left.get()), left);
  }

  private static List<String> texts(List<Delivery> deliveries) {
    return deliveries.stream().map(Reading::text).toList();
  }

  /** All that identifies each message for a handler. */
  private static Set<List<Object>> described(List<Delivery> deliveries) {
    return deliveries.stream()
        .map(each ->
            List.of(
                each.asReceived().id(),
                each.topic() + "/" + each.lane() + "/" + each.key(),
                each.headers(),
                each.raw().properties(),
                Reading.text(each)))
        .collect(toSet());
  }
}
