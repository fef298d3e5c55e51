// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.engine.BacklogCursorReader;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Reads topics to their end, within one time limit for all. Confined to one thread. */
final class TimeLimitedTopicReader {
  final SearchControl control;
  private final Duration timeLimit;
  private final long startNanos = System.nanoTime();

  TimeLimitedTopicReader(SearchControl control, Duration timeLimit) {
    this.control = control;
    this.timeLimit = timeLimit;
  }

  Duration timeLeft() {
    Duration left = timeLimit.minusNanos(System.nanoTime() - startNanos);
    return left.isNegative() ? Duration.ZERO : left;
  }

  /** Reports the progress of a read, and ends it by an exception if the search is cancelled. */
  void showProgress(String topic, long done, long total) {
    control.showProgress(topic, done, total);
    failIfCancelled();
  }

  void failIfCancelled() {
    if (control.isCancelled()) {
      throw new CancellationException(SearchControl.CANCELLED);
    }
  }

  void failIfCancelledOrLate() {
    failIfCancelled();
    if (timeLeft().isZero()) {
      throw timeoutFailure();
    }
  }

  /**
   * Opens a cursor; empty if the broker has none. Some brokers can be browsed only for a group,
   * which may be one of another topic if this has none.
   */
  Optional<BacklogCursor> browse(BrokerAdmin admin, String topic, Collection<String> groups) {
    Optional<BacklogCursor> opened = admin.browse(topic);
    for (String group : groups.isEmpty() ? control.anyGroup().stream().toList() : groups) {
      opened = opened.or(() -> admin.browse(topic, group));
    }
    return opened;
  }

  /** Passes each message to a visitor, and fails if the time ends first. */
  TopicFingerprint read(String topic, BacklogCursor cursor, Consumer<Received> visitor) {
    TopicFingerprint fingerprint = new TopicFingerprint(cursor);
    Predicate<Delivery> messages =
        delivery -> {
          Received message = delivery.asReceived();
          fingerprint.add(message);
          if (!Watermark.is(message)) {
            visitor.accept(message);
          }
          return true;
        };
    End end =
        BacklogCursorReader.read(
            cursor,
            () -> timeLeft().isZero(),
            messages,
            done -> showProgress(topic, done, cursor.size()));
    if (end == End.TIMEOUT) {
      throw timeoutFailure();
    }
    return fingerprint;
  }

  IllegalStateException timeoutFailure() {
    return new IllegalStateException("the time ended; " + control.remedy(SearchControl.Bound.TIME));
  }
}
