// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Reads the complete lines of a file to which others append. Confined to one thread. */
public final class FileTailReader {
  /** Longer lines are cut to this many bytes. */
  private static final int MAX_LINE_BYTES = 500;

  private final Path path;
  private final byte[] lineBuffer = new byte[MAX_LINE_BYTES];
  private int lineLength;
  private long readOffsetBytes;

  public FileTailReader(Path path) {
    this.path = path;
  }

  /** Passes on the lines that were completed since the last call. */
  public void readNewLines(Consumer<String> lines) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
      file.seek(readOffsetBytes);
      byte[] block = new byte[1 << 16];
      for (int read = file.read(block); read > 0; read = file.read(block)) {
        readOffsetBytes += read;
        for (int at = 0; at < read; at++) {
          if (block[at] == '\n') {
            lines.accept(new String(lineBuffer, 0, lineLength, UTF_8));
            lineLength = 0;
          } else if (lineLength < MAX_LINE_BYTES) {
            lineBuffer[lineLength++] = block[at];
          }
        }
      }
    }
  }
}
