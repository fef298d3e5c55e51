// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.Bowline;
import io.bowline.cli.prove.service.ProofWorkload;
import io.bowline.cli.text.Spans;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Reads all that a topic still holds for a group of the run. The broker's counts decide the end,
 * never silence.
 */
final class ProofTopicReader {
  private static final String END_OF_LANE_HEADER = "prove-end";
  private static final Duration MIN_STALL_TIMEOUT = Duration.ofSeconds(30);

  private final Bowline bowline;
  private final Transport transport;
  private final Duration stallTimeout;
  private volatile long lastProgressNanos;

  ProofTopicReader(Bowline bowline, Transport transport, Duration stallTimeout) {
    this.bowline = bowline;
    this.transport = transport;
    this.stallTimeout = Collections.max(List.of(stallTimeout, MIN_STALL_TIMEOUT));
  }

  /**
   * Passes the number of each test message that the topic still holds for the group to the
   * callback, one at a time and perhaps repeatedly.
   */
  void read(String topic, String group, LongConsumer onMessageNumber) {
    lastProgressNanos = System.nanoTime();
    Optional<BacklogCursor> browsed = bowline.admin().browse(topic, group);
    if (browsed.isEmpty()) {
      readAsMember(topic, group, onMessageNumber);
      return;
    }
    try (BacklogCursor cursor = browsed.get()) {
      while (!cursor.isAtEnd()) {
        cursor
            .next(ConditionPoller.INTERVAL)
            .forEach(delivery -> onMessage(delivery.headers(), onMessageNumber));
        if (isStalled()) {
          throw stallFailure(topic);
        }
      }
    }
  }

  /**
   * Reads as a member of the group, for a broker that delivers only to members. What a member holds
   * is counted only after it has left.
   */
  private void readAsMember(String topic, String group, LongConsumer onMessageNumber) {
    BrokerAdmin admin = bowline.admin();
    Set<String> unread = sendEndOfLaneMessages(topic);
    BooleanSupplier empty = () -> unread.isEmpty() && admin.backlog(topic, group).messages() == 0;
    do {
      if (isStalled()) {
        throw stallFailure(topic);
      }
      ReliableConsumer member =
          bowline
              .consumer(topic, group)
              .start(message -> {
                onMessage(message.headers(), onMessageNumber);
                unread.remove(message.headers().getOrDefault(END_OF_LANE_HEADER, ""));
              });
      try (member) {
        awaitUnlessStalled(topic, empty);
      }
      awaitUnlessStalled(topic, () -> !admin.holdsUncounted(topic, group));
    } while (!empty.getAsBoolean());
  }

  /** Sends a last message to each lane, since a queue without a leader is counted as empty. */
  private Set<String> sendEndOfLaneMessages(String topic) {
    Set<String> marks = ConcurrentHashMap.newKeySet();
    for (int lane = transport.lanes(topic) - 1; lane >= 0; lane--) {
      String mark = UUID.randomUUID().toString();
      marks.add(mark);
      try {
        transport
            .send(
                new Outgoing(
                    mark, topic, lane, null, Map.of(END_OF_LANE_HEADER, mark), new byte[0]))
            .join();
      } catch (CompletionException failed) {
        throw TransportException.of(failed);
      }
    }
    return marks;
  }

  private synchronized void onMessage(Map<String, String> headers, LongConsumer onMessageNumber) {
    lastProgressNanos = System.nanoTime();
    ProofWorkload.parseMessageNumber(headers).ifPresent(onMessageNumber);
  }

  private void awaitUnlessStalled(String topic, BooleanSupplier condition) {
    if (!ConditionPoller.awaitCondition(condition::getAsBoolean, this::isStalled)) {
      throw stallFailure(topic);
    }
  }

  private boolean isStalled() {
    return System.nanoTime() - lastProgressNanos > stallTimeout.toNanos();
  }

  private TransportException stallFailure(String topic) {
    return new TransportException(
        Verdict.UNKNOWN,
        "Topic %s has more messages, but delivered none for %s"
            .formatted(topic, Spans.shown(stallTimeout)));
  }
}
