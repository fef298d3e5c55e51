// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.message.Message;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.rocketmq.engine.broker.GroupQueueClient;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.broker.LibraryMigrationScenario;
import io.bowline.testkit.servers.Servers;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.selector.SelectMessageQueueByHash;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** From the classic client and back to it. It runs here on the jars that the transport brings. */
final class ClassicMigrationIT {
  private static final String TAG = "placed";
  private static final String OTHER_TAG = "viewed";

  private final String topic = "migrated-" + UUID.randomUUID();
  private final String group = topic + "-work";
  private final Operator operator = new Operator(Servers.rocketmq().address());
  private final ClassicRocket classic = new ClassicRocket(operator.tools, operator.master);
  private final Bowline bowline =
      Bowline.at(Servers.rocketmq().address() + "&await=1s")
          .connectTimeout(Patience.connect())
          .connect();
  private final DefaultMQProducer producer = classic.producer();

  ClassicMigrationIT() throws Exception {
    classic.topic(topic, "NORMAL");
    classic.group(group, false, 16);
  }

  @AfterEach
  void close() {
    producer.shutdown();
    bowline.close();
    operator.close();
  }

  @Test
  void anOrderlyPairMovesConsumerFirst() throws Exception {
    new LibraryMigrationScenario(bowline, new ClassicPair(true)).migrateConsumerFirst();
  }

  @Test
  @Tag("long")
  void anOrderlyPairMovesProducerFirst() throws Exception {
    new LibraryMigrationScenario(bowline, new ClassicPair(true)).migrateProducerFirst();
  }

  @Test
  @Tag("long")
  void aConcurrentPairMovesConsumerFirst() throws Exception {
    new LibraryMigrationScenario(bowline, new ClassicPair(false)).migrateConsumerFirst();
  }

  @Test
  @Tag("long")
  void aConcurrentPairMovesProducerFirst() throws Exception {
    new LibraryMigrationScenario(bowline, new ClassicPair(false)).migrateProducerFirst();
  }

  /** Follows "The way back" in docs/migration/rocketmq-classic.md. */
  @Test
  @Tag("long")
  void anOrderlyPairGoesBackWithoutTheLossOfAStoredRetry() throws Exception {
    ClassicPair pair = new ClassicPair(true);
    classic.topic(topic, "FIFO");
    classic.group(group, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    RetryStore store = new InMemoryRetryStore();
    StoredKeys stored = store.keys(topic, group);
    Queue<String> byBowline = new ConcurrentLinkedQueue<>();
    Queue<String> byClassic = new ConcurrentLinkedQueue<>();

    try (var _ =
        slowlyRetryingConsumer()
            .retryStore(store, Duration.ofSeconds(1))
            .start(message -> {
              if (message.text().equals("7")) {
                throw new IllegalStateException("planned");
              }
              byBowline.add(message.text());
            })) {
      try (var sender = bowline.producer("shop").open()) {
        for (String order : orders(0, 20)) {
          sender.send(pair.newMessage(order).key(keyOf(order))).join();
        }
      }
      Patience.until(
          "each order is handled or stored, and the group has no backlog",
          () ->
              byBowline.size() + stored.summary().messages() >= 20
                  && bowline.admin().backlog(topic, group).messages() == 0);
    }

    assertEquals(1, stored.summary().keys(), "Keys that wait in the store, without a backlog");
    try (var _ =
        slowlyRetryingConsumer()
            .drainRetryStore(store)
            .start(message -> byBowline.add(message.text()))) {
      stored.retry(keyOf("7"));
      Patience.until("the store is empty", () -> stored.summary().messages() == 0);
    }

    classic.group(group, false, 16);
    classic.topic(topic, "NORMAL");
    try (var _ = pair.startOldConsumer(byClassic::add)) {
      for (String order : orders(20, 40)) {
        pair.sendByOldProducer(keyOf(order), order);
      }
      Patience.until(
          "the classic consumer has the new orders", () -> byClassic.containsAll(orders(20, 40)));
    }

    assertEquals(firstCallsByKey(orders(0, 20)), firstCallsByKey(byBowline));
    assertEquals(firstCallsByKey(orders(20, 40)), firstCallsByKey(byClassic));
  }

  private ConsumerBuilder slowlyRetryingConsumer() {
    return bowline
        .consumer(topic, group)
        .tags(TAG)
        .retry(Retry.attempts(5).backoff(Duration.ofHours(1), Duration.ofHours(1)));
  }

  private static List<String> orders(int from, int to) {
    return IntStream.range(from, to).mapToObj(String::valueOf).toList();
  }

  private static String keyOf(String order) {
    return "customer-" + Integer.parseInt(order) % 5;
  }

  private static Map<String, List<String>> firstCallsByKey(Collection<String> orders) {
    return orders.stream().distinct().collect(groupingBy(ClassicMigrationIT::keyOf));
  }

  private final class ClassicPair implements LibraryMigrationScenario.OldAndNewClients {
    private final boolean orderly;
    private final Queue<MessageExt> handled = new ConcurrentLinkedQueue<>();
    private long unacknowledged;

    ClassicPair(boolean orderly) {
      this.orderly = orderly;
    }

    @Override
    public void sendByOldProducer(String key, String text) throws Exception {
      send(TAG, key, text);
      send(OTHER_TAG, key, "-1");
    }

    private void send(String tag, String key, String text) throws Exception {
      var message =
          new org.apache.rocketmq.common.message.Message(topic, tag, key, text.getBytes(UTF_8));
      SendResult result =
          orderly
              ? producer.send(message, new SelectMessageQueueByHash(), key)
              : producer.send(message);
      assertEquals(SendStatus.SEND_OK, result.getSendStatus());
    }

    @Override
    public AutoCloseable startOldConsumer(Consumer<String> handler) throws Exception {
      DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group);
      classic.connect(consumer);
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
      consumer.setAwaitTerminationMillisWhenShutdown(Patience.limit().toMillis());
      consumer.subscribe(topic, TAG);
      Consumer<List<MessageExt>> all =
          messages -> {
            messages.forEach(each -> handler.accept(new String(each.getBody(), UTF_8)));
            handled.addAll(messages);
          };
      MessageListenerOrderly inOrder =
          (messages, _) -> {
            all.accept(messages);
            return ConsumeOrderlyStatus.SUCCESS;
          };
      MessageListenerConcurrently concurrently =
          (messages, _) -> {
            all.accept(messages);
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
          };
      if (orderly) {
        consumer.registerMessageListener(inOrder);
      } else {
        consumer.registerMessageListener(concurrently);
      }
      consumer.start();
      return consumer::shutdown;
    }

    @Override
    public ConsumerBuilder prepareNewConsumer() throws Exception {
      if (orderly) {
        classic.group(group, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
      }
      for (GroupQueueClient queue : GroupQueueClient.findAll(operator.tools, topic, group)) {
        long next = queue.fetchPosition().orElse(0);
        unacknowledged +=
            handled.stream()
                .filter(each -> each.getQueueId() == queue.queue().getQueueId())
                .filter(each -> each.getQueueOffset() >= next)
                .count();
      }
      return bowline.consumer(topic, group).tags(TAG);
    }

    /** The classic client does not wait until the broker has its last offsets. */
    @Override
    public long unacknowledgedCount() {
      return unacknowledged;
    }

    @Override
    public Message newMessage(String text) {
      return Message.to(topic).tag(TAG).text(text);
    }

    /** Bowline puts a key into another queue than the selector did. */
    @Override
    public void beforeNewProducer(Runnable resume) throws Exception {
      if (orderly) {
        classic.topic(topic, "FIFO");
        resume.run();
        Patience.until(
            "the group has no backlog",
            () -> bowline.admin().backlog(topic, group).messages() == 0,
            () -> bowline.admin().backlog(topic, group));
      }
    }

    @Override
    public boolean keepsOrder() {
      return orderly;
    }
  }
}
