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
  private final UnaryOperator<ConsumerBuilder> with;
  private final ReliableProducer producer;
  private final List<String> keys = new ArrayList<>();
  private final Set<String> kept = new TreeSet<>();
  private final Set<String> lost = new TreeSet<>();
  private final Set<String> handled = ConcurrentHashMap.newKeySet();
  private final List<Gap> gaps = new CopyOnWriteArrayList<>();
  private final Duration lateness;
  private int perLane;

  /** The settings of producer and consumer. */
  public record With(
      UnaryOperator<ProducerBuilder> producer, UnaryOperator<ConsumerBuilder> consumer) {}

  public LossScenario(Environment env, BrokerFixture fixture, int lanes, With with) {
    this.env = env;
    this.fixture = fixture;
    this.with = with.consumer;
    this.place = env.place(lanes);
    this.broker = env.connected();
    this.producer = with.producer.apply(new ProducerBuilder(broker, "shop")).open();
    for (int lane = 0; lane < lanes; lane++) {
      keys.add(Samples.key("key", lane, lanes));
    }
    env.atEnd(producer::close);
    try (Subscription asked = env.subscribe(place)) {
      lateness = Capabilities.lossFacts(asked).maxLateness();
    }
  }

  /** Sends this many messages to each lane, with the names {@code lane:number}. */
  public void send(int more) {
    kept.addAll(sent(more));
  }

  private List<String> sent(int more) {
    List<String> names = new ArrayList<>();
    for (int i = 0; i < more; i++) {
      perLane++;
      for (int lane = 0; lane < keys.size(); lane++) {
        String name = lane + ":" + perLane;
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
  public ReliableConsumer start() {
    return with.apply(new ConsumerBuilder(broker, place.topic(), place.group()))
        .onGap(gaps::add)
        .start(message -> handled.add(message.text()));
  }

  /** Runs a member until it has processed this many messages of each lane. */
  @SuppressWarnings("try") // a consumer runs while the block does
  public void consume(int more) {
    try (ReliableConsumer consumer = start()) {
      send(more);
      awaitHandled();
    }
  }

  /**
   * Runs a member until it has processed this many messages of each lane and reported all lost
   * ones.
   */
  @SuppressWarnings("try") // a consumer runs while the block does
  public void consumeUntilNamed(int more) {
    try (ReliableConsumer consumer = start()) {
      send(more);
      awaitHandled();
      env.await("what was lost to be named", () -> named().containsAll(lost), this::toString);
    }
  }

  /** Sends this many messages to each lane and deletes them, while there is no member. */
  public void lose(int more) {
    List<String> names = sent(more);
    boolean can = fixture.lose(place.topic(), place.group());
    Assumptions.assumeTrue(can, "nothing can be lost on this broker");
    lost.addAll(names);
  }

  /** Waits until all remaining messages are handled. */
  public void awaitHandled() {
    env.await("all to be handled", () -> handled.containsAll(kept), this::toString);
  }

  /**
   * The gaps that were found by their numbers. Others are left out, since a broker may reveal the
   * same loss before a later message shows its numbers.
   */
  private List<Gap> numbered() {
    return gaps.stream().filter(gap -> gap.cause() == Gap.Cause.UNKNOWN).toList();
  }

  /** Gives the members time to report gaps, and checks that they report none. */
  public void awaitNothingNamed() {
    boolean named = env.holdsWithin(lateness.plusSeconds(1), () -> !gaps.isEmpty());
    assertFalse(named, this::toString);
  }

  private Set<String> named() {
    Set<String> named = new TreeSet<>();
    for (Gap gap : numbered()) {
      LongStream.rangeClosed(gap.from(), gap.to())
          .forEach(number -> named.add(gap.lane() + ":" + number));
    }
    return named;
  }

  /** Checks that exactly the lost numbers were reported, each once. */
  public void finish() {
    assertEquals(lost, named(), this::toString);
    int numbers = numbered().stream().mapToInt(gap -> (int) (gap.to() - gap.from() + 1)).sum();
    assertEquals(lost.size(), numbers, () -> "some were named twice: " + gaps);
    assertEquals(Set.of(), both(handled, lost), "were handled, and should be lost");
  }

  private static Set<String> both(Set<String> one, Set<String> other) {
    Set<String> common = new TreeSet<>(one);
    common.retainAll(other);
    return common;
  }

  /** Lists the lost, reported and unhandled messages, for failure messages. */
  @Override
  public String toString() {
    Set<String> left = new TreeSet<>(kept);
    left.removeAll(handled);
    return "lost " + lost + ", named " + gaps + ", not handled " + left;
  }
}
