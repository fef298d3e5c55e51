// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicDeleting;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.rocketmq.common.TopicConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the conformance kit cannot know of RocketMQ. */
final class RocketTransportIT {
  private static final BrokerServer SERVER = Servers.rocketmq();
  private static final BrokerAddress ADDRESS = BrokerAddress.parse(SERVER.address());
  private static Transport transport;
  private static Operator operator;

  private final String topic = "it." + UUID.randomUUID();
  private final String group = topic + ".group";

  @BeforeAll
  static void connect() throws Exception {
    transport = open(Map.of("invisible", "5s"));
    operator = new Operator(Servers.rocketmq().address());
  }

  @AfterAll
  static void disconnect() {
    transport.close();
    operator.close();
  }

  private static Transport open(Map<String, String> options) {
    TransportConfig config =
        TransportConfig.of(ADDRESS).connectTimeout(Patience.connect()).properties(options);
    return new RocketTransportProvider().open(config);
  }

  private static Transport openWithoutNameServer() {
    String address = "rocketmq://" + String.join(",", ADDRESS.hosts(8081)) + "?namesrv=none";
    TransportConfig config = Patience.config(address);
    return new RocketTransportProvider().open(config);
  }

  private void ensure(int lanes) {
    transport.admin().ensure(TopicSpec.of(topic).lanes(lanes));
  }

  @Test
  void aGrowthIsRefusedWithWhatHelpsInstead() {
    TransportException refused =
        assertThrows(TransportException.class, () -> transport.admin().grow(topic, 16));
    assertEquals(Verdict.REFUSED, refused.verdict());
    assertTrue(refused.toString().matches(".*on RocketMQ.*Raise concurrency.*"), refused::toString);
  }

  private List<String> send(int from, int to) {
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    List<String> texts = new ArrayList<>();
    for (int i = from; i < to; i++) {
      byte[] body = ("m" + i).getBytes(UTF_8);
      texts.add("m" + i);
      sends.add(
          transport.send(
              new Outgoing("id-" + i, topic, i % 8, "k" + i, Map.of("n", "" + i), body)));
    }
    sends.forEach(CompletableFuture::join);
    return texts;
  }

  private Subscription subscribe(Transport by) {
    return by.subscribe(new SubscriptionSpec(topic, group, 100), Reading.ANY_LANE);
  }

  private static void startNewGroupsAtTheEnd(boolean yes) throws Exception {
    // A broker makes an exception for a topic that is still in memory; a large one is not.
    operator.set("initPopOffsetByCheckMsgInMem", Boolean.toString(!yes));
  }

  @Test
  void aNewGroupDoesNotSkipItsBacklog() throws Exception {
    startNewGroupsAtTheEnd(true);
    try {
      ensure(8);
      List<String> before = send(0, 100);
      try (Subscription subscription = subscribe(transport)) {
        Set<String> got = new TreeSet<>();
        Reading.receive(subscription, some -> some.size() >= 100)
            .forEach(each -> got.add(Reading.text(each)));
        assertEquals(new TreeSet<>(before), got);
      }
    } finally {
      startNewGroupsAtTheEnd(false);
    }
  }

  @Test
  void aMessageThatRocketMqCannotStoreIsRefusedAloneForItsOwnFault() {
    ensure(8);
    Map<String, String> many = new HashMap<>();
    IntStream.range(0, 200).forEach(i -> many.put("h" + i, "v"));
    byte[] small = {1};
    List<Outgoing> faulty =
        List.of(
            new Outgoing("body", topic, 0, "a", Map.of(), new byte[5 << 20]),
            new Outgoing("count", topic, 0, "c", many, small),
            new Outgoing("proxy", topic, 0, "d", Map.of("h", "v".repeat(20_000)), small),
            new Outgoing("ours", topic, 0, "e", Map.of("h", "v".repeat(40_000)), small),
            new Outgoing("key", topic, 0, "k".repeat(20_000), Map.of(), small));
    List<CompletableFuture<Receipt>> sends = faulty.stream().map(transport::send).toList();
    send(0, 50);
    for (CompletableFuture<Receipt> send : sends) {
      TransportException refused = failure(send);
      assertTrue(refused.isOfMessage(), refused.getMessage());
    }
    for (String wrong : List.of(topic + ".missing", "no/name")) {
      TransportException refused =
          failure(transport.send(new Outgoing("id", wrong, 0, "k", Map.of(), small)));
      assertEquals(Verdict.REFUSED, refused.verdict());
      assertFalse(refused.isOfMessage(), refused.getMessage());
    }
  }

  @Test
  void aMessageAboveOnlyTheLimitOfTheBrokerIsRefusedForItsOwnFault() throws Exception {
    ensure(8);
    String limit = operator.setting("maxMessageSize");
    operator.set("maxMessageSize", Integer.toString(3 << 20));
    try {
      TransportException refused =
          failure(transport.send(new Outgoing("id", topic, 0, "k", Map.of(), new byte[7 << 19])));
      assertTrue(refused.isOfMessage(), refused.getMessage());
    } finally {
      operator.set("maxMessageSize", limit);
    }
  }

  private static TransportException failure(CompletableFuture<Receipt> send) {
    return assertInstanceOf(
        TransportException.class, assertThrows(CompletionException.class, send::join).getCause());
  }

  @Test
  void anExistingGroupKeepsItsPosition() {
    ensure(8);
    send(0, 20);
    try (Subscription first = subscribe(transport)) {
      Reading.receive(first, some -> some.size() >= 20);
    }
    List<String> later = send(20, 40);
    try (Subscription second = subscribe(transport)) {
      Set<String> got = new TreeSet<>();
      Reading.receive(second, some -> some.size() >= 20)
          .forEach(each -> got.add(Reading.text(each)));
      assertEquals(new TreeSet<>(later), got);
    }
  }

  @Test
  void everyClientReadsTheLanesFromTheNameServer() {
    ensure(5);
    try (Transport other = open(Map.of());
        Transport without = openWithoutNameServer()) {
      other.send(new Outgoing("id", topic, 4, "k", Map.of(), new byte[] {1})).join();
      assertEquals(5, other.lanes(topic));
      assertEquals(64, without.lanes(topic), "the documented default, without a name server");
    }
  }

  @Test
  void theNumberOfLanesOutlivesTheNameServersRecord() throws Exception {
    ensure(5);
    operator.tools.deleteKvConfig("BOWLINE_LANES", RocketNames.toBrokerTopic(topic));
    try (Transport other = open(Map.of())) {
      assertEquals(5, other.lanes(topic));
      assertTrue(other.admin().topics().contains(RocketNames.toBrokerTopic(topic)));
    }
  }

  @Test
  void aTopicIsEnsuredWhileOneOfTwoNameServersIsDown() {
    ensure(5);
    int closed = FreePorts.take(1).getFirst();
    String both = "127.0.0.1:" + closed + "," + ADDRESS.query().get("namesrv");
    for (int i = 0; i < 8; i++) { // the client begins with either, at random
      try (Transport other = open(Map.of("namesrv", both))) {
        Provisioning found = other.admin().ensure(TopicSpec.of(topic).lanes(5));
        assertTrue(found.isAsAsked(), found::toString);
      }
    }
  }

  @Test
  @Tag("long")
  void afterAResetOfTheGroupItsMessagesAreHandledAgain() throws Exception {
    ensure(1);
    List.of("a", "b", "c").forEach(this::sendToLane0);
    try (Subscription subscription = subscribe(transport)) {
      Reading.receive(subscription, some -> some.size() >= 3);
      Patience.until(
          "all acknowledgements are with the broker",
          () -> {
            subscription.poll(1, Duration.ofMillis(200));
            return transport.admin().backlog(topic, group).messages() == 0;
          });
      // A message that is redelivered at once is taken for a redelivery that was in flight.
      Instant settled = Instant.now();
      Patience.until(
          "nothing can be in flight any more",
          () -> {
            subscription.poll(1, Duration.ofMillis(200));
            return Duration.between(settled, Instant.now()).toSeconds() > 3;
          });
      operator.tools.resetOffsetByTimestamp(
          RocketNames.toBrokerTopic(topic), RocketNames.toBrokerGroup(group), 0, true);
      List<Delivery> again = Reading.receive(subscription, some -> some.size() >= 3);
      assertEquals(List.of("a", "b", "c"), again.stream().map(Reading::text).toList());
    }
  }

  @Test
  void withoutNameServerTopicsAreNotMade() {
    try (Transport without = openWithoutNameServer()) {
      TransportException refused =
          assertThrows(TransportException.class, () -> without.admin().ensure(TopicSpec.of(topic)));
      assertEquals(Verdict.REFUSED, refused.verdict());
      assertTrue(String.valueOf(refused.getMessage()).contains("namesrv"), refused.getMessage());
    }
  }

  @Test
  void withoutNameServerAnExistingTopicAndGroupWork() {
    transport.admin().ensure(TopicSpec.of(topic).groups(group));
    try (Transport without = openWithoutNameServer();
        Subscription subscription = subscribe(without)) {
      without.send(new Outgoing("id", topic, 63, "k", Map.of(), "x".getBytes(UTF_8))).join();
      Delivery got = Reading.receive(subscription, some -> !some.isEmpty()).getFirst();
      assertEquals("k", got.key());
      assertEquals(63, got.lane());
    }
  }

  @Test
  void aTopicThatIsNotInOrderIsRefused() throws Exception {
    TopicConfig normal = new TopicConfig(RocketNames.toBrokerTopic(topic));
    normal.setReadQueueNums(1);
    normal.setWriteQueueNums(1);
    normal.setAttributes(Map.of("+message.type", "NORMAL"));
    operator.tools.createAndUpdateTopicConfig(operator.master, normal);
    TransportException refused =
        assertThrows(
            TransportException.class,
            () -> transport.admin().ensure(TopicSpec.of(topic).lanes(64)));
    assertEquals(Verdict.REFUSED, refused.verdict());
    assertTrue(String.valueOf(refused.getMessage()).contains("NORMAL"), refused.getMessage());
  }

  @Test
  @Tag("long")
  void aHeldMessageDoesNotGoToAnotherMember() {
    ensure(1);
    sendToLane0("held");
    try (Subscription holder = subscribe(transport);
        Subscription other = subscribe(transport)) {
      List<Delivery> held = new ArrayList<>();
      Subscription at = holder;
      Subscription idle = other;
      while (held.isEmpty()) {
        held.addAll(holder.poll(1, Duration.ofMillis(100)));
        if (held.isEmpty() && held.addAll(other.poll(1, Duration.ofMillis(100)))) {
          at = other;
          idle = holder;
        }
      }
      long end = System.nanoTime() + Duration.ofSeconds(12).toNanos();
      while (System.nanoTime() - end < 0) {
        assertEquals(List.of(), at.poll(0, Duration.ofMillis(100)));
        assertEquals(List.of(), idle.poll(1, Duration.ofMillis(100)), "its lease is renewed");
      }
      assertTrue(at.accept(held.getFirst()));
    }
  }

  private void sendToLane0(String text) {
    transport.send(new Outgoing(text, topic, 0, "k", Map.of(), text.getBytes(UTF_8))).join();
  }

  @Test
  @Tag("long")
  void aRedeliveryOfAHeldMessageIsNotDeliveredTwice() {
    ensure(1);
    List.of("held", "a", "b").forEach(this::sendToLane0);
    try (Subscription subscription = subscribe(transport)) {
      List<Delivery> all = new ArrayList<>();
      Patience.until(
          "all three arrived",
          () -> {
            all.addAll(subscription.poll(10, Duration.ofMillis(200)));
            return all.size() >= 3;
          });
      assertEquals("held", Reading.text(all.get(0)));
      assertTrue(subscription.accept(all.get(1)));
      assertTrue(subscription.accept(all.get(2)));
      // Longer than the lease, without a poll: the broker opens the queue, and hands out all again.
      sendToLane0("later");
      awaitNanos(Duration.ofSeconds(7));
      List<Delivery> again = Reading.receive(subscription, some -> !some.isEmpty());
      assertEquals(List.of("later"), again.stream().map(Reading::text).toList());
      assertTrue(subscription.accept(all.get(0)), "it is ours again, by its new handle");
    }
    sendToLane0("last");
    try (Subscription next = subscribe(transport)) {
      List<Delivery> left = Reading.receive(next, some -> !some.isEmpty());
      assertEquals(List.of("last"), left.stream().map(Reading::text).toList());
    }
  }

  /** Time itself is what is tested here: there is no poll. */
  private static void awaitNanos(Duration span) {
    CompletableFuture.runAsync(
            () -> {}, CompletableFuture.delayedExecutor(span.toMillis(), TimeUnit.MILLISECONDS))
        .join();
  }

  @Test
  @Tag("long")
  void aDeletedTopicLeavesNoGroupAndNoRecord() throws Exception {
    TopicSpec spec = TopicSpec.of(topic).lanes(2).groups(group);
    transport.admin().ensure(spec);
    TopicDeleting deleting = transport.capability(TopicDeleting.class).orElseThrow();
    deleting.delete(spec);
    deleting.delete(spec);
    String left =
        List.of(
                operator.tools.fetchAllTopicList().getTopicList(),
                operator.tools.getKVListByNamespace("BOWLINE_LANES").getTable().keySet(),
                operator
                    .tools
                    .getAllSubscriptionGroup(operator.master, Patience.limit().toMillis())
                    .getSubscriptionGroupTable()
                    .keySet())
            .toString();
    assertFalse(left.contains(RocketNames.toBrokerTopic(topic)), left);
  }
}
