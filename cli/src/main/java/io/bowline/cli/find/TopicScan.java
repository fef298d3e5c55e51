// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.terminal.Output;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.text.Spans;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import java.time.Duration;
import java.util.function.Consumer;

/** Reads topics to their end, within one time limit for all. Confined to one thread. */
final class TopicScan {
  private static final Duration POLL = Duration.ofMillis(100);

  private final ProgressLine progress;
  private final Duration within;
  private final long start = System.nanoTime();

  TopicScan(ProgressLine progress, Duration within) {
    this.progress = progress;
    this.within = within;
  }

  Duration left() {
    Duration left = within.minusNanos(System.nanoTime() - start);
    return left.isNegative() ? Duration.ZERO : left;
  }

  void show(String topic, long done, long total) {
    progress.show("searching " + Output.harmless(topic), done, total);
  }

  /** Passes each message to a visitor, and fails if the time ends first. */
  void read(String topic, BacklogCursor cursor, Consumer<Received> visitor) {
    long done = 0;
    while (!cursor.isAtEnd()) {
      if (left().isZero()) {
        throw timeout();
      }
      for (Delivery delivery : cursor.next(POLL)) {
        done++;
        Received message = delivery.asReceived();
        if (!Watermark.is(message)) {
          visitor.accept(message);
        }
      }
      show(topic, done, cursor.size());
    }
  }

  IllegalStateException timeout() {
    return new IllegalStateException(
        "the time ended; allow more with --within, now " + Spans.shown(within));
  }
}
