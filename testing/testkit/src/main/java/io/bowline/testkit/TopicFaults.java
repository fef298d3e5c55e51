// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Tests services whose topic or group is deleted while they run, with Bowline's own producer and
 * consumer and the transport under test on a real broker. Neither is restarted, and every message
 * that is confirmed afterwards is processed.
 *
 * <pre>{@code
 * final class KafkaTopicFaultsIT extends TopicFaults {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return new KafkaFixture(); // with deleteTopic and deleteGroup
 *   }
 * }
 * }</pre>
 */
public abstract class TopicFaults extends Conformance {
  private static final int LANES = 4;
  private static final int KEYS = 16;

  /** Lets a subclass run these tests against its broker. */
  protected TopicFaults() {}

  /** A topic with a consumer and its handled messages. */
  private record TopicWithConsumer(
      TopicAndGroups place, Connected broker, ReliableConsumer consumer, Queue<String> handled) {}

  private TopicWithConsumer createTopicAndConsumer() {
    TopicAndGroups place = env().createTopic(LANES);
    TransportConfig config = fixture().config().confirmTimeout(shortTimeout());
    Connected broker = new Connected(env().connect(config), config, _ -> {});
    Queue<String> handled = new ConcurrentLinkedQueue<>();
    ReliableConsumer consumer =
        new ConsumerBuilder(broker, place.topic(), place.group())
            .start(message -> handled.add(message.text()));
    env().addCleanup(consumer::close);
    return new TopicWithConsumer(place, broker, consumer, handled);
  }

  /**
   * Opens a producer with a short deadline, so that tests retry with a new message: a send to a
   * deleted lane fails at its deadline, and the next one uses another lane.
   */
  private ReliableProducer openProducer(TopicWithConsumer setup) {
    ReliableProducer producer =
        new ProducerBuilder(setup.broker, "topic-faults").deadline(shortTimeout()).open();
    env().addCleanup(producer::close);
    return producer;
  }

  /**
   * Sends one message for each key, each until it is CONFIRMED, and waits until they are handled.
   */
  private void sendToEachKeyAndAwaitHandled(
      TopicWithConsumer setup, ReliableProducer producer, String textPrefix) {
    Set<String> confirmed = new TreeSet<>();
    for (int key = 0; key < KEYS; key++) {
      String sent = textPrefix + key;
      Message message = Message.to(setup.place.topic()).key("k" + key).text(sent);
      env()
          .await(
              sent + " to be confirmed",
              () -> producer.send(message).handle((_, e) -> e == null).join(),
              setup.consumer::health);
      confirmed.add(sent);
    }
    env()
        .await(
            confirmed + " to be handled",
            () -> setup.handled.containsAll(confirmed),
            () -> setup.handled + " and " + setup.consumer.health());
  }

  private void assertRecreatedTopicIsUsed(int newLaneCount) {
    TopicWithConsumer setup = createTopicAndConsumer();
    TopicAndGroups place = setup.place;
    ReliableProducer producer = openProducer(setup);
    sendToEachKeyAndAwaitHandled(setup, producer, "before");
    Assumptions.assumeTrue(
        fixture().deleteTopic(place.topic()), "this fixture cannot delete a topic");
    TopicSpec again = new TopicSpec(place.topic(), newLaneCount, place.groups());
    env().connect(fixture().config()).admin().ensure(again);
    sendToEachKeyAndAwaitHandled(setup, producer, "after");
    sendToEachKeyAndAwaitHandled(setup, openProducer(setup), "by a new producer");
  }

  @Test
  final void aTopicThatIsCreatedAgainIsUsed() {
    assertRecreatedTopicIsUsed(LANES);
  }

  @Test
  final void aTopicThatIsCreatedAgainWithFewerLanesIsUsed() {
    assertRecreatedTopicIsUsed(LANES / 2);
  }

  @Test
  final void aTopicThatIsCreatedAgainWithMoreLanesIsUsed() {
    assertRecreatedTopicIsUsed(2 * LANES);
  }

  @Test
  final void aGroupThatIsDeletedIsCreatedAgain() {
    TopicWithConsumer setup = createTopicAndConsumer();
    ReliableProducer producer = openProducer(setup);
    sendToEachKeyAndAwaitHandled(setup, producer, "before");
    Assumptions.assumeTrue(
        fixture().deleteGroup(setup.place.topic(), setup.place.group()),
        "this fixture cannot delete a group");
    sendToEachKeyAndAwaitHandled(setup, producer, "after");
  }
}
