// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.rocketmq.engine.broker.BrokerGroupClient;
import io.bowline.rocketmq.engine.broker.LaneCountRecord;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TagFilter;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Topics and groups as mqadmin creates them by default. */
final class RocketExistingIT {
  private static final String ADDRESS = Servers.rocketmq().address() + "&await=1s";
  private static final int MESSAGES = 20;

  private static Bowline bowline;
  private static Operator operator;
  private static ClassicRocket classic;

  private final String topic = "existing-" + UUID.randomUUID();
  private final String group = topic + "-work";
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.bowline");
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @BeforeAll
  static void connect() {
    bowline = Patience.connect(ADDRESS);
    operator = new Operator(ADDRESS);
    classic = new ClassicRocket(operator.tools, operator.master);
  }

  @AfterAll
  static void disconnect() {
    bowline.close();
    operator.close();
  }

  @BeforeEach
  void createTopic() throws Exception {
    classic.topic(topic, "NORMAL");
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
  }

  @AfterEach
  void stopLog() {
    logger.detachAppender(log);
  }

  @Test
  void aNormalTopicAndAClassicGroupWorkUnchangedAndEachSideReportsWhatIsMissing() throws Exception {
    classic.group(group, false, 16);
    classic.send(topic, "consumed".getBytes(UTF_8), Map.of("UNIQ_KEY", "A1"), 0);
    classic.queue(topic, group).commit(1);
    List<String> before = settings();
    String dead = topic + "-dead";
    bowline.admin().ensure(TopicSpec.of(dead).lanes(1).groups(TopicSpec.replayGroup(group)));

    sendNumbers();
    awaitBacklog(topic, group, MESSAGES);
    Set<String> handled = ConcurrentHashMap.newKeySet();
    try (ReliableConsumer consumer =
        bowline
            .consumer(topic, group)
            .deadLetters(dead)
            .start(message -> {
              if (message.text().equals("0")) {
                throw new Unprocessable("never");
              }
              if (message.text().equals("1") && message.attempt() == 1) {
                throw new IllegalStateException("not yet");
              }
              handled.add(message.key().orElse("") + message.text());
            })) {
      Patience.until("the others are handled", () -> handled.size() >= MESSAGES - 1, () -> handled);
      awaitBacklog(dead, TopicSpec.replayGroup(group), 1);
      assertEquals(Health.Status.UP, consumer.health().status(), consumer.health()::reason);
    }

    assertEquals(
        Set.copyOf(IntStream.range(1, MESSAGES).mapToObj(i -> "key" + i).toList()), handled);
    assertEquals(before, settings());
    List<String> lines = warningsOfType();
    assertEquals(2, lines.size(), lines::toString);
    assertTrue(lines.get(0).contains("no order per key"), lines.get(0));
    assertTrue(lines.get(1).contains("not orderly"), lines.get(1));
    assertTrue(lines.get(1).contains("After 17 deliveries"), lines.get(1));
  }

  /** A proxy would start the group at the end of that master's queues when it is back. */
  @Test
  void aMasterThatOnlyTheProxyStillReportsIsNotReadBeforeTheGroupHasItsStartThere()
      throws Exception {
    try (FakeProxy stale = new FakeProxy();
        Transport transport =
            new RocketTransportProvider()
                .open(
                    Patience.config(
                        "rocketmq://127.0.0.1:"
                            + stale.port()
                            + "?namesrv="
                            + operator.tools.getNamesrvAddr()))) {
      stale.hasMasters("just-stopped");
      stale.holdsReceivesOf("just-stopped");
      try (Subscription member =
          transport.subscribe(new SubscriptionSpec(topic, group, 100), Reading.ANY_LANE)) {
        Patience.until(
            "it reads or waits",
            () -> stale.heldReceives() > 0 || member.readFailure().isPresent());
        assertEquals(0, stale.heldReceives());
      }
    }
  }

  @Test
  void numbersFromANormalTopicAreNotCheckedForGaps() throws Exception {
    classic.group(group, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    sendNumbers();
    try (Transport transport = new RocketTransportProvider().open(Patience.config(ADDRESS));
        Subscription member =
            transport.subscribe(new SubscriptionSpec(topic, group, 100), Reading.ANY_LANE)) {
      List<Delivery> got = Reading.receive(member, some -> some.size() >= MESSAGES);

      assertFalse(TransportCapabilityLookup.lossFacts(member).deliversInTurns());
      assertEquals(1, got.stream().map(Delivery::lane).distinct().count(), "lanes of one key");
    }
  }

  @Test
  @Tag("long")
  void theBrokerLeavesOutOtherTagsOfAClassicProducer() throws Exception {
    classic.group(group, false, 16);
    for (String tag : List.of("created", "paid", "created", "shipped")) {
      classic.send(topic, tag.getBytes(UTF_8), Map.of("UNIQ_KEY", "A1", "TAGS", tag), 0);
    }
    TagFilter filter = TagFilter.of(List.of("paid", "shipped"));
    SubscriptionSpec spec = new SubscriptionSpec(topic, group, 100, 100, Duration.ZERO, filter);
    try (Transport transport = new RocketTransportProvider().open(Patience.config(ADDRESS));
        Subscription member = transport.subscribe(spec, Reading.ANY_LANE)) {
      List<Delivery> got = Reading.receive(member, some -> some.size() >= 2);

      assertEquals(
          List.of("paid", "shipped"),
          got.stream().map(one -> one.asReceived().tag().orElse("")).sorted().toList());
    }
  }

  @Test
  void anOrderlyGroupKeepsTheOrderOfAQueueThroughRetries() throws Exception {
    keepsTheOrderOfAQueue(bowline.consumer(topic, group));
  }

  @Test
  @Tag("long")
  void anOrderlyGroupKeepsTheOrderOfAQueueThroughARetryStore() throws Exception {
    keepsTheOrderOfAQueue(
        bowline
            .consumer(topic, group)
            .retryStore(new InMemoryRetryStore(), Duration.ofMillis(100)));
  }

  private void keepsTheOrderOfAQueue(ConsumerBuilder builder) throws Exception {
    classic.group(group, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    List<String> texts = IntStream.range(0, MESSAGES).mapToObj(Integer::toString).toList();
    for (String text : texts) {
      classic.send(topic, text.getBytes(UTF_8), Map.of("UNIQ_KEY", "A" + text), 0);
    }
    Duration backOff = Duration.ofMillis(300);
    List<String> handled = new CopyOnWriteArrayList<>();
    try (ReliableConsumer consumer =
        builder
            .retry(Retry.forever().backoff(backOff, backOff))
            .start(message -> {
              if (message.text().equals("3") && message.attempt() == 1) {
                throw new IllegalStateException("not yet");
              }
              handled.add(message.key().orElse("") + message.text());
            })) {
      Patience.until("all are handled", () -> handled.size() >= MESSAGES, consumer::health);
    }
    assertEquals(texts, handled);
  }

  @Test
  @Tag("long")
  void aRunningProducerFollowsATopicThatBecomesFifo() throws Exception {
    try (ReliableProducer producer = bowline.producer("source").open()) {
      producer.send(Message.to(topic).key("key").text("normal")).join();
      classic.topic(topic, "FIFO");
      producer.send(Message.to(topic).key("key").text("fifo")).join();
    }
    classic.group(group, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    new BrokerGroupClient(operator.tools, operator.master).ensureOldestStartPositions(topic, group);
    awaitBacklog(topic, group, 2);
  }

  /** With one attempt, so that the first refusal of a message group may not reach the producer. */
  private void sendNumbers() {
    try (ReliableProducer producer = bowline.producer("source").retry(Retry.attempts(1)).open()) {
      for (int i = 0; i < MESSAGES; i++) {
        producer.send(Message.to(topic).key("key").text(Integer.toString(i))).join();
      }
    }
  }

  private static void awaitBacklog(String of, String reader, int messages) {
    Patience.until(
        "the backlog is " + messages,
        () -> bowline.admin().backlog(of, reader).messages() == messages,
        () -> bowline.admin().backlog(of, reader));
  }

  private List<String> settings() throws Exception {
    return List.of(
        operator.tools.examineTopicConfig(operator.master, topic).toString(),
        operator.tools.examineSubscriptionGroupConfig(operator.master, group).toString(),
        LaneCountRecord.readLaneCount(operator.tools, topic).toString());
  }

  private List<String> warningsOfType() {
    return log.list.stream()
        .filter(event -> event.getLevel().equals(Level.WARN))
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.contains(topic) && line.contains("message.type NORMAL"))
        .toList();
  }
}
