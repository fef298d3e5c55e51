// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.Bowline;
import io.bowline.cli.prove.service.Workload;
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
final class TopicReader {
  private static final String END = "prove-end";
  private static final Duration LEAST_PATIENCE = Duration.ofSeconds(30);

  private final Bowline bowline;
  private final Transport transport;
  private final Duration patience;
  private volatile long lastProgress;

  TopicReader(Bowline bowline, Transport transport, Duration patience) {
    this.bowline = bowline;
    this.transport = transport;
    this.patience = Collections.max(List.of(patience, LEAST_PATIENCE));
  }

  /** Passes on the numbers of the messages, one at a time and perhaps repeatedly. */
  void read(String topic, String group, LongConsumer numbers) {
    lastProgress = System.nanoTime();
    Optional<BacklogCursor> browsed = bowline.admin().browse(topic, group);
    if (browsed.isEmpty()) {
      consume(topic, group, numbers);
      return;
    }
    try (BacklogCursor cursor = browsed.get()) {
      while (!cursor.isAtEnd()) {
        cursor.next(Polling.TICK).forEach(delivery -> found(delivery.headers(), numbers));
        if (isStalled()) {
          throw stalled(topic);
        }
      }
    }
  }

  /**
   * Reads as a member of the group, for a broker that delivers only to members. What a member holds
   * is counted only after it has left.
   */
  private void consume(String topic, String group, LongConsumer numbers) {
    BrokerAdmin admin = bowline.admin();
    Set<String> unread = markEnds(topic);
    BooleanSupplier empty = () -> unread.isEmpty() && admin.backlog(topic, group).messages() == 0;
    do {
      if (isStalled()) {
        throw stalled(topic);
      }
      ReliableConsumer member =
          bowline
              .consumer(topic, group)
              .start(
                  message -> {
                    found(message.headers(), numbers);
                    unread.remove(message.headers().getOrDefault(END, ""));
                  });
      try (member) {
        await(topic, empty);
      }
      await(topic, () -> !admin.holdsUncounted(topic, group));
    } while (!empty.getAsBoolean());
  }

  /** Sends a last message to each lane, since a queue without a leader is counted as empty. */
  private Set<String> markEnds(String topic) {
    Set<String> marks = ConcurrentHashMap.newKeySet();
    for (int lane = transport.lanes(topic) - 1; lane >= 0; lane--) {
      String mark = UUID.randomUUID().toString();
      marks.add(mark);
      try {
        transport
            .send(new Outgoing(mark, topic, lane, null, Map.of(END, mark), new byte[0]))
            .join();
      } catch (CompletionException failed) {
        throw TransportException.of(failed);
      }
    }
    return marks;
  }

  private synchronized void found(Map<String, String> headers, LongConsumer numbers) {
    lastProgress = System.nanoTime();
    Workload.number(headers).ifPresent(numbers);
  }

  private void await(String topic, BooleanSupplier condition) {
    if (!Polling.until(condition::getAsBoolean, this::isStalled)) {
      throw stalled(topic);
    }
  }

  private boolean isStalled() {
    return System.nanoTime() - lastProgress > patience.toNanos();
  }

  private TransportException stalled(String topic) {
    return new TransportException(
        Verdict.UNKNOWN,
        "Topic %s has more messages, but delivered none for %s"
            .formatted(topic, Spans.shown(patience)));
  }
}
