// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.terminal.Output;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.text.Spans;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.engine.CursorPass;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Reads topics to their end, within one time limit for all. Confined to one thread. */
final class TopicScan {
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
    Predicate<Delivery> messages =
        delivery -> {
          Received message = delivery.asReceived();
          if (!Watermark.is(message)) {
            visitor.accept(message);
          }
          return true;
        };
    End end =
        CursorPass.read(
            cursor, () -> left().isZero(), messages, done -> show(topic, done, cursor.size()));
    if (end == End.TIMEOUT) {
      throw timeout();
    }
  }

  IllegalStateException timeout() {
    return new IllegalStateException(
        "the time ended; allow more with --within, now " + Spans.shown(within));
  }
}
