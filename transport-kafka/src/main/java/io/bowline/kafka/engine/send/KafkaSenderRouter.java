// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Outgoing;
import io.bowline.transport.SendCallback;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Chooses the sender of each message. Outbox relays have senders apart from the application's,
 * because cancelling a send closes its producer. Messages of one key that a relay sends back to
 * back (runs) go to {@link PipelinedRelaySenders}. Thread-safe.
 */
public final class KafkaSenderRouter implements AutoCloseable {
  private final SendersByBatchSize applicationSenders;
  private final SendersByBatchSize relaySenders;
  private final PipelinedRelaySenders pipelinedRelaySenders;
  private final Set<String> preloadedTopics = ConcurrentHashMap.newKeySet();

  /**
   * Creates the sender pairs of the application and of the relays, which report to the same events.
   */
  public KafkaSenderRouter(
      Function<BrokerEvents, SendersByBatchSize> application,
      Function<BrokerEvents, SendersByBatchSize> relays,
      PipelinedRelaySenders pipelinedRelaySenders,
      BrokerEvents events) {
    this.pipelinedRelaySenders = pipelinedRelaySenders;
    BrokerEvents merged = new MergedBrokerEvents(events);
    this.applicationSenders = application.apply(merged);
    this.relaySenders = relays.apply(merged);
  }

  /** Loads the partitions of a topic for the application's sends, unless that has been done. */
  public void preloadPartitions(String topic, int lanes) {
    if (!preloadedTopics.contains(topic)) {
      applicationSenders.preloadPartitions(topic, lanes);
      preloadedTopics.add(topic);
    }
  }

  /** Has the senders that use a topic load its partitions again, since it may have changed. */
  public void reloadPartitions(String topic, int lanes) {
    preloadedTopics.remove(topic);
    if (relaySenders.hasTopic(topic)) {
      relaySenders.preloadPartitions(topic, lanes);
    }
  }

  /**
   * Loads the partitions of a topic before a relay's first send, even if another relay has begun
   * to.
   */
  public void preloadForRelays(String topic, int lanes) {
    relaySenders.preloadPartitions(topic, lanes);
  }

  /** The application's sender for a message's lane. */
  public KafkaSender senderFor(Outgoing message) {
    return applicationSenders.senderFor(message.topic(), message.lane());
  }

  public void handOver(Outgoing message, SendCallback result) {
    if (result.isInRun()) {
      pipelinedRelaySenders.handOver(message, result);
    } else {
      SendersByBatchSize pair = result.isWithdrawable() ? relaySenders : applicationSenders;
      pair.senderFor(message.topic(), message.lane()).handOver(message, result);
    }
  }

  /**
   * Chooses the sender for the messages of one key that an outbox relay sends back to back to a
   * lane, and opens that sender's producer.
   */
  public void preparePipelinedSends(String topic, int lane) {
    KafkaSender informed =
        (relaySenders.hasTopic(topic) ? relaySenders : applicationSenders).senderFor(topic, lane);
    pipelinedRelaySenders.prepareLane(
        topic,
        lane,
        informed.preferredLeader(topic, lane).orElse(PipelinedRelaySenders.UNKNOWN_BROKER));
  }

  public void dropWithdrawnSends() {
    relaySenders.senders().forEach(KafkaSender::dropWithdrawnSends);
    pipelinedRelaySenders.senders().forEach(KafkaSender::dropWithdrawnSends);
  }

  /** Waits for the sends in flight of all senders, together at most the confirm timeout. */
  @Override
  public void close() {
    long start = System.nanoTime();
    Stream.of(
            applicationSenders.senders(),
            relaySenders.senders(),
            pipelinedRelaySenders.beginClosing())
        .flatMap(List::stream)
        .forEach(sender ->
            sender.closeWithinRemainingTimeout(Duration.ofNanos(System.nanoTime() - start)));
  }

  /** Reports the senders as one connection, which is blocked while any buffer is full. */
  private static final class MergedBrokerEvents implements BrokerEvents {
    private final BrokerEvents events;
    private final KafkaConnectionTracker state;
    private int blockedSenders;

    MergedBrokerEvents(BrokerEvents events) {
      this.events = events;
      this.state = new KafkaConnectionTracker(events);
    }

    @Override
    public void lost(String connection, String why) {
      state.reportLostOnce(why);
    }

    @Override
    public void restored(String connection) {
      state.reportRestoredIfLost();
    }

    @Override
    public synchronized void blocked(String cause, String why) {
      blockedSenders++;
      events.blocked(cause, why);
    }

    @Override
    public synchronized void unblocked(String cause) {
      if (--blockedSenders == 0) {
        events.unblocked(cause);
      }
    }
  }
}
