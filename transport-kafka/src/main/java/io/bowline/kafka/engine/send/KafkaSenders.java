// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Outgoing;
import io.bowline.transport.SendCallback;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Gives each lane to one of two senders, for good. Large batches need far fewer requests, but the
 * client's {@code batch.size} applies to a whole producer, and does harm in two cases. A broker
 * refuses a batch above the topic's {@code max.message.bytes}, which clients before 4.2 repeat for
 * ever (KAFKA-8350). And each batch takes its full size of the client's buffer, which hundreds of
 * partitions would exhaust. The runs of outbox relays go to {@link RunSenders} instead. A sender
 * opens its producer only when it is used. Thread-safe.
 */
public final class KafkaSenders implements AutoCloseable {
  private final KafkaSender usual;
  private final KafkaSender large;
  private final RunSenders runs;
  private final Predicate<String> takesLargeBatches;

  /** For each topic, how many of its first lanes have large batches. */
  private final Map<String, Integer> largeLanes = new ConcurrentHashMap<>();

  private int spareLanes = LargeBatches.MOST_LANES;

  /**
   * Creates both senders, which report to the same events.
   *
   * @param takesLargeBatches whether that is known of a topic; may wait for the broker
   */
  public KafkaSenders(
      Function<BrokerEvents, KafkaSender> usual,
      Function<BrokerEvents, KafkaSender> large,
      Predicate<String> takesLargeBatches,
      RunSenders runs,
      BrokerEvents events) {
    this.runs = runs;
    BrokerEvents merged = new MergedEvents(events);
    this.usual = usual.apply(merged);
    this.large = large.apply(merged);
    this.takesLargeBatches = takesLargeBatches;
  }

  /** Chooses the sender of a new topic, and loads the partitions before the first send. */
  public void warm(String topic, int lanes) {
    // Asked even if no lanes are spare, so that the limit is known for runs in a later outage.
    if (!largeLanes.containsKey(topic) && takesLargeBatches.test(topic)) {
      reserve(topic, lanes);
    }
    if (largeLanes(topic) > 0) {
      large.warm(topic);
    }
    if (largeLanes(topic) < lanes) {
      usual.warm(topic);
    }
  }

  private synchronized void reserve(String topic, int lanes) {
    if (lanes <= spareLanes && largeLanes.putIfAbsent(topic, lanes) == null) {
      spareLanes -= lanes;
    }
  }

  private int largeLanes(String topic) {
    Integer known = largeLanes.get(topic);
    return known != null ? known : largeLanes.computeIfAbsent(topic, first -> 0);
  }

  /** The sender of a message's lane. */
  public KafkaSender of(Outgoing message) {
    return of(message.topic(), message.lane());
  }

  private KafkaSender of(String topic, int lane) {
    return lane < largeLanes(topic) ? large : usual;
  }

  public void handOver(Outgoing message, SendCallback result) {
    if (result.isInRun()) {
      runs.handOver(message, result);
    } else {
      of(message).handOver(message, result);
    }
  }

  /** Chooses the sender for the runs of a lane, and opens its producer. */
  public void prepareRuns(String topic, int lane) {
    runs.prepare(
        topic,
        lane,
        of(topic, lane).preferredLeader(topic, lane).orElse(RunSenders.UNKNOWN_BROKER));
  }

  /** Waits for the sends in flight of all, together at most the confirm timeout. */
  @Override
  public void close() {
    long start = System.nanoTime();
    try {
      large.close();
    } finally {
      usual.closeAfter(Duration.ofNanos(System.nanoTime() - start));
      runs.end().forEach(sender -> sender.closeAfter(Duration.ofNanos(System.nanoTime() - start)));
    }
  }

  /** Reports both senders as one connection, which is blocked while either buffer is full. */
  private static final class MergedEvents implements BrokerEvents {
    private final BrokerEvents events;
    private final ConnectionState state;
    private int blocked;

    MergedEvents(BrokerEvents events) {
      this.events = events;
      this.state = new ConnectionState(events);
    }

    @Override
    public void lost(String connection, String why) {
      state.lost(why);
    }

    @Override
    public void restored(String connection) {
      state.stored();
    }

    @Override
    public synchronized void blocked(String cause, String why) {
      blocked++;
      events.blocked(cause, why);
    }

    @Override
    public synchronized void unblocked(String cause) {
      if (--blocked == 0) {
        events.unblocked(cause);
      }
    }
  }
}
