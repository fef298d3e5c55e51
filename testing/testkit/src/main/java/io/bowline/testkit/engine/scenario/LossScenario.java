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
import io.bowline.testkit.engine.broker.Environment;
import io.bowline.testkit.engine.broker.Environment.Place;
import io.bowline.testkit.engine.broker.Samples;
import io.bowline.transport.Connected;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.Capabilities;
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
public final class LossScenario {
  private final Environment env;
  private final BrokerFixture fixture;
  private final Place place;
  private final Connected broker;
  private final UnaryOperator<ConsumerBuilder> customizer;
  private final ReliableProducer producer;
  private final List<String> keys = new ArrayList<>();
  private final Set<String> keptNames = new TreeSet<>();
  private final Set<String> lostNames = new TreeSet<>();
  private final Set<String> handledNames = ConcurrentHashMap.newKeySet();
  private final List<Gap> gaps = new CopyOnWriteArrayList<>();
  private final Duration maxLateness;
  private int sentPerLane;

  /** The settings of producer and consumer. */
  public record With(
      UnaryOperator<ProducerBuilder> producer, UnaryOperator<ConsumerBuilder> consumer) {}

  public LossScenario(Environment env, BrokerFixture fixture, int lanes, With with) {
    this.env = env;
    this.fixture = fixture;
    this.customizer = with.consumer;
    this.place = env.createTopic(lanes);
    this.broker = env.connected();
    this.producer = with.producer.apply(new ProducerBuilder(broker, "shop")).open();
    for (int lane = 0; lane < lanes; lane++) {
      keys.add(Samples.keyInLane("key", lane, lanes));
    }
    env.addCleanup(producer::close);
    try (Subscription asked = env.subscribe(place)) {
      maxLateness = Capabilities.lossFacts(asked).maxLateness();
    }
  }

  /** Sends this many messages to each lane, with the names {@code lane:number}. */
  public void send(int more) {
    keptNames.addAll(sendToEachLane(more));
  }

  private List<String> sendToEachLane(int more) {
    List<String> names = new ArrayList<>();
    for (int i = 0; i < more; i++) {
      sentPerLane++;
      for (int lane = 0; lane < keys.size(); lane++) {
        String name = lane + ":" + sentPerLane;
        producer.send(Message.to(place.topic()).key(keys.get(lane)).text(name)).join();
        names.add(name);
      }
    }
    return names;
  }

  /** Adds finished runs of a producer to each lane in the store, while there is no member. */
  public void saveRuns(GapStore store, String source, long firstEpoch, int runs) {
    ChainState.Extent one = new ChainState.Extent(1, 1, true);
    List<ChainState> chains =
        LongStream.range(firstEpoch, firstEpoch + runs)
            .mapToObj(
                epoch ->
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
    for (int lane = 0; lane < keys.size(); lane++) {
      GapStore.Claim claim =
          store.claim(new GapStore.GroupLane(place.topic(), place.group(), lane));
      assertTrue(store.save(claim, chains));
    }
  }

  /** Starts one more member of the group. */
  public ReliableConsumer startMember() {
    return customizer
        .apply(new ConsumerBuilder(broker, place.topic(), place.group()))
        .onGap(gaps::add)
        .start(message -> handledNames.add(message.text()));
  }

  /** Runs a member until it has processed this many messages of each lane. */
  @SuppressWarnings("try") // a consumer runs while the block does
  public void sendAndConsume(int more) {
    try (ReliableConsumer consumer = startMember()) {
      send(more);
      awaitHandled();
    }
  }

  /**
   * Runs a member until it has processed this many messages of each lane and reported all lost
   * ones.
   */
  @SuppressWarnings("try") // a consumer runs while the block does
  public void consumeUntilLossesReported(int more) {
    try (ReliableConsumer consumer = startMember()) {
      send(more);
      awaitHandled();
      env.await(
          "what was lost to be named",
          () -> reportedNames().containsAll(lostNames),
          this::toString);
    }
  }

  /** Sends this many messages to each lane and deletes them, while there is no member. */
  public void sendAndLose(int more) {
    List<String> names = sendToEachLane(more);
    boolean can = fixture.lose(place.topic(), place.group());
    Assumptions.assumeTrue(can, "nothing can be lost on this broker");
    lostNames.addAll(names);
  }

  /** Waits until all remaining messages are handled. */
  public void awaitHandled() {
    env.await("all to be handled", () -> handledNames.containsAll(keptNames), this::toString);
  }

  /**
   * The gaps that were found by their numbers. Others are left out, since a broker may reveal the
   * same loss before a later message shows its numbers.
   */
  private List<Gap> numberedGaps() {
    return gaps.stream().filter(gap -> gap.cause() == Gap.Cause.UNKNOWN).toList();
  }

  /** Gives the members time to report gaps, and checks that they report none. */
  public void assertNoGapReported() {
    boolean named = env.holdsWithin(maxLateness.plusSeconds(1), () -> !gaps.isEmpty());
    assertFalse(named, this::toString);
  }

  private Set<String> reportedNames() {
    Set<String> named = new TreeSet<>();
    for (Gap gap : numberedGaps()) {
      LongStream.rangeClosed(gap.from(), gap.to())
          .forEach(number -> named.add(gap.lane() + ":" + number));
    }
    return named;
  }

  /** Checks that exactly the lost numbers were reported, each once. */
  public void assertExactlyLossesReported() {
    assertEquals(lostNames, reportedNames(), this::toString);
    int numbers = numberedGaps().stream().mapToInt(gap -> (int) (gap.to() - gap.from() + 1)).sum();
    assertEquals(lostNames.size(), numbers, () -> "some were named twice: " + gaps);
    assertEquals(
        Set.of(), firstIfOverlapping(handledNames, lostNames), "were handled, and should be lost");
  }

  private static Set<String> firstIfOverlapping(Set<String> one, Set<String> other) {
    Set<String> common = new TreeSet<>(one);
    common.retainAll(other);
    return common;
  }

  /** Lists the lost, reported and unhandled messages, for failure messages. */
  @Override
  public String toString() {
    Set<String> left = new TreeSet<>(keptNames);
    left.removeAll(handledNames);
    return "lost " + lostNames + ", named " + gaps + ", not handled " + left;
  }
}
