// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a growing journal of effects. Not thread-safe. */
final class EffectJournalReader implements AutoCloseable {
  private final Path path;
  private final RandomAccessFile file;
  private final HandlerEffectTracker effectTracker;
  private final byte[] buffer = new byte[1 << 16];
  private final ByteArrayOutputStream partialLine = new ByteArrayOutputStream();

  /** Creates an empty journal. */
  EffectJournalReader(HandlerEffectTracker effectTracker) {
    this.effectTracker = effectTracker;
    try {
      path = Files.createTempFile("bowline-effects", ".journal");
      file = new RandomAccessFile(path.toFile(), "r");
    } catch (IOException e) {
      throw new UncheckedIOException("Creating a journal of effects", e);
    }
  }

  /** The file to which members write. */
  Path path() {
    return path;
  }

  /** Reads new lines; returns whether there were any. */
  boolean readNewLines() {
    boolean any = false;
    try {
      for (int read = file.read(buffer); read > 0; read = file.read(buffer)) {
        any = true;
        parseBufferedLines(read);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Reading effects from " + path, e);
    }
    return any;
  }

  private void parseBufferedLines(int byteCount) {
    for (int i = 0; i < byteCount; i++) {
      if (buffer[i] == '\n') {
        effectTracker.applyJournalLine(partialLine.toString(UTF_8));
        partialLine.reset();
      } else {
        partialLine.write(buffer[i]);
      }
    }
  }

  @Override
  public void close() {
    try {
      file.close();
      Files.deleteIfExists(path);
    } catch (IOException e) {
      throw new UncheckedIOException("Removing " + path, e);
    }
  }
}
