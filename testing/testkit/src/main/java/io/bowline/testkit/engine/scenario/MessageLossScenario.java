// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assumptions;

/**
 * A producer that sends to all lanes of a topic in turn, a broker that loses some messages, and the
 * gaps that the consumers of one group report. Used by one thread.
 */
public final class MessageLossScenario {
  private final BrokerTestEnvironment env;
  private final BrokerFixture fixture;
  private final TopicAndGroups topicAndGroups;
  private final Connected broker;
  private final UnaryOperator<ConsumerBuilder> consumerCustomizer;
  private final ReliableProducer producer;
  private final List<String> keysByLane = new ArrayList<>();
  private final Set<String> survivingMessageTexts = new TreeSet<>();
  private final Set<String> lostMessageTexts = new TreeSet<>();
  private final Set<String> handledMessageTexts = ConcurrentHashMap.newKeySet();
  private final List<Gap> reportedGaps = new CopyOnWriteArrayList<>();
  private final Duration maxOutOfOrderDelay;
  private int sentPerLane;

  /** Functions that adjust the builders of the scenario's producer and consumers. */
  public record BuilderCustomizers(
      UnaryOperator<ProducerBuilder> producer, UnaryOperator<ConsumerBuilder> consumer) {}

  public MessageLossScenario(
      BrokerTestEnvironment env, BrokerFixture fixture, int lanes, BuilderCustomizers customizers) {
    this.env = env;
    this.fixture = fixture;
    this.consumerCustomizer = customizers.consumer;
    this.topicAndGroups = env.createTopic(lanes);
    this.broker = env.defaultConnection();
    this.producer = customizers.producer.apply(new ProducerBuilder(broker, "shop")).open();
    for (int lane = 0; lane < lanes; lane++) {
      keysByLane.add(SampleMessages.keyInLane("key", lane, lanes));
    }
    env.addCleanup(producer::close);
    try (Subscription asked = env.subscribe(topicAndGroups)) {
      maxOutOfOrderDelay = TransportCapabilityLookup.lossFacts(asked).maxLateness();
    }
  }

  /**
   * Sends this many messages to each lane, with the texts {@code lane:number}, and expects them to
   * be handled.
   */
  public void send(int messagesPerLane) {
    survivingMessageTexts.addAll(sendToEachLane(messagesPerLane));
  }

  private List<String> sendToEachLane(int messagesPerLane) {
    List<String> names = new ArrayList<>();
    for (int i = 0; i < messagesPerLane; i++) {
      sentPerLane++;
      for (int lane = 0; lane < keysByLane.size(); lane++) {
        String name = lane + ":" + sentPerLane;
        producer
            .send(Message.to(topicAndGroups.topic()).key(keysByLane.get(lane)).text(name))
            .join();
        names.add(name);
      }
    }
    return names;
  }

  /**
   * Adds the states of finished producer epochs to each lane in the gap store. No member of the
   * group may be running.
   */
  public void saveFinishedEpochs(GapStore store, String source, long firstEpoch, int epochCount) {
    ChainState.Extent one = new ChainState.Extent(1, 1, true);
    List<ChainState> chains =
        LongStream.range(firstEpoch, firstEpoch + epochCount)
            .mapToObj(epoch ->
                new ChainState(
                    source,
                    epoch,
                    one,
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    ChainState.Counts.NONE))
            .toList();
    for (int lane = 0; lane < keysByLane.size(); lane++) {
      GapStore.Claim claim =
          store.claim(new GapStore.GroupLane(topicAndGroups.topic(), topicAndGroups.group(), lane));
      assertTrue(store.save(claim, chains));
    }
  }

  /** Starts one more member of the group. */
  public ReliableConsumer startMember() {
    return consumerCustomizer
        .apply(new ConsumerBuilder(broker, topicAndGroups.topic(), topicAndGroups.group()))
        .onGap(reportedGaps::add)
        .start(message -> handledMessageTexts.add(message.text()));
  }

  /** Runs a member until it has processed this many messages of each lane. */
  public void sendAndConsume(int messagesPerLane) {
    try (var _ = startMember()) {
      send(messagesPerLane);
      awaitHandled();
    }
  }

  /**
   * Runs a member until it has processed this many messages of each lane and reported all lost
   * ones.
   */
  public void consumeUntilLossesReported(int messagesPerLane) {
    try (var _ = startMember()) {
      send(messagesPerLane);
      awaitHandled();
      env.await(
          "what was lost to be named",
          () -> textsReportedAsLost().containsAll(lostMessageTexts),
          this::toString);
    }
  }

  /** Sends this many messages to each lane and deletes them, while there is no member. */
  public void sendAndLose(int messagesPerLane) {
    List<String> names = sendToEachLane(messagesPerLane);
    boolean can = fixture.lose(topicAndGroups.topic(), topicAndGroups.group());
    Assumptions.assumeTrue(can, "nothing can be lost on this broker");
    lostMessageTexts.addAll(names);
  }

  /** Waits until all messages that were not deliberately deleted are handled. */
  public void awaitHandled() {
    env.await(
        "all to be handled",
        () -> handledMessageTexts.containsAll(survivingMessageTexts),
        this::toString);
  }

  /**
   * The gaps that were found by their numbers. Others are left out, since a broker may reveal the
   * same loss before a later message shows its numbers.
   */
  private List<Gap> gapsFoundBySequenceNumber() {
    return reportedGaps.stream().filter(gap -> gap.cause() == Gap.Cause.UNKNOWN).toList();
  }

  /** Gives the members time to report gaps, and checks that they report none. */
  public void assertNoGapReported() {
    boolean named =
        env.becomesTrueWithin(maxOutOfOrderDelay.plusSeconds(1), () -> !reportedGaps.isEmpty());
    assertFalse(named, this::toString);
  }

  private Set<String> textsReportedAsLost() {
    Set<String> named = new TreeSet<>();
    for (Gap gap : gapsFoundBySequenceNumber()) {
      LongStream.rangeClosed(gap.from(), gap.to())
          .forEach(number -> named.add(gap.lane() + ":" + number));
    }
    return named;
  }

  /** Checks that exactly the lost numbers were reported, each once. */
  public void assertExactlyLossesReported() {
    assertEquals(lostMessageTexts, textsReportedAsLost(), this::toString);
    int numbers =
        gapsFoundBySequenceNumber().stream()
            .mapToInt(gap -> (int) (gap.to() - gap.from() + 1))
            .sum();
    assertEquals(lostMessageTexts.size(), numbers, () -> "some were named twice: " + reportedGaps);
    assertEquals(
        Set.of(),
        intersection(handledMessageTexts, lostMessageTexts),
        "were handled, and should be lost");
  }

  private static Set<String> intersection(Set<String> one, Set<String> other) {
    Set<String> common = new TreeSet<>(one);
    common.retainAll(other);
    return common;
  }

  /** Lists the lost, reported and unhandled messages, for failure messages. */
  @Override
  public String toString() {
    Set<String> left = new TreeSet<>(survivingMessageTexts);
    left.removeAll(handledMessageTexts);
    return "lost " + lostMessageTexts + ", named " + reportedGaps + ", not handled " + left;
  }
}
