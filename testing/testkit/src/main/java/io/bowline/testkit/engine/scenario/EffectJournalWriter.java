// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.gap.Gap;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Adds effects to a journal that several processes share. Each line is one write to the end of the
 * file, so the journal has the order of the events in all processes, and a written line survives a
 * crash of its writer. Thread-safe.
 */
final class EffectJournalWriter implements AutoCloseable {
  static final String STARTED_EVENT = "began";
  static final String FINISHED_EVENT = "did";
  static final String GAP_EVENT = "misses";

  /** Represents a missing key or number. */
  static final String NO_VALUE = "-";

  /** The end of each line, which shows that a line is complete. */
  static final String COMPLETE_LINE_SUFFIX = " .";

  private final FileOutputStream out;
  private final String memberName;

  /** Writes for the member with this name; creates the journal if it is missing. */
  EffectJournalWriter(Path journal, String memberName) throws IOException {
    this.out = new FileOutputStream(journal.toFile(), true);
    this.memberName = memberName;
  }

  /** Records that the handler was called. */
  void recordStarted(Received message) {
    writeEvent(STARTED_EVENT, message, "");
  }

  /** Records that the handler has finished, and is about to return. */
  void recordFinished(Received message) {
    writeEvent(FINISHED_EVENT, message, message.text());
  }

  /** Writes to the journal that the consumer has reported a gap. */
  void recordGap(Gap gap) {
    writeLine(
        String.join(
            " ", GAP_EVENT, memberName, gap.topic(), NO_VALUE, NO_VALUE, NO_VALUE, gap.toString()));
  }

  private void writeEvent(String eventType, Received message, String body) {
    String number =
        message
            .stamp()
            .flatMap(Stamp::keyNumber)
            .map(EffectJournalWriter::formatKeyNumber)
            .orElse(NO_VALUE);
    String key = message.key().orElse(NO_VALUE);
    writeLine(
        String.join(" ", eventType, memberName, message.topic(), message.id(), key, number, body));
  }

  private void writeLine(String line) {
    try {
      out.write(('\n' + line + COMPLETE_LINE_SUFFIX + '\n').getBytes(UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException("Writing " + line, e);
    }
  }

  private static String formatKeyNumber(Stamp.KeyNumber number) {
    return number.sequence()
        + ":"
        + number.voided()
        + ":"
        + number.lastVoided()
        + ":"
        + number.first();
  }

  /** Parses a key number as it is written in the journal. */
  static Stamp.KeyNumber parseKeyNumber(String text) {
    String[] parts = text.split(":", 4);
    return new Stamp.KeyNumber(
        Long.parseLong(parts[0]),
        Long.parseLong(parts[1]),
        Long.parseLong(parts[2]),
        Boolean.parseBoolean(parts[3]));
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
