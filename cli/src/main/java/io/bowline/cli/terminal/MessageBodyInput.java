// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads a body from a file or from standard input, byte for byte and up to a limit. */
public final class MessageBodyInput {
  /**
   * The default limit on the size of a body: 16 MiB, so that all copies of the body fit into a heap
   * of 128 MiB.
   */
  public static final int DEFAULT_MAX_BODY_MIB = 16;

  /**
   * A body may be as large as the heap divided by this number, since reading and sending copy it.
   */
  private static final int BODY_COPIES_IN_HEAP = 6;

  private final Terminal terminal;

  public MessageBodyInput(Terminal terminal) {
    this.terminal = terminal;
  }

  /**
   * Reads a body that replaces another. Empty standard input is refused, since it may come from a
   * failed step of a pipe.
   */
  public byte[] readReplacement(@Nullable Path file) {
    byte[] body = read(file, DEFAULT_MAX_BODY_MIB, "check the file");
    if (body.length == 0 && file == null) {
      throw new WrongUsage("Standard input is empty. For an empty body, give an empty --file");
    }
    return body;
  }

  /**
   * Reads a file, or standard input for null.
   *
   * @param tooLargeAdvice what to do if the body is too large
   */
  public byte[] read(@Nullable Path file, int maxMib, String tooLargeAdvice) {
    if (file == null && terminal.interactive()) {
      terminal.err().println("Enter the body, and end it with Ctrl-D");
    }
    try (InputStream in = file == null ? terminal.in() : Files.newInputStream(file)) {
      int fitting =
          (int) Math.min(maxMib, (Runtime.getRuntime().maxMemory() >> 20) / BODY_COPIES_IN_HEAP);
      byte[] body = in.readNBytes(fitting << 20);
      if (body.length == fitting << 20 && in.read() >= 0) {
        throw new WrongUsage(
            "The body is larger than %d MiB: %s"
                .formatted(
                    fitting,
                    fitting < maxMib
                        ? "check the input, or give Java a larger heap with -Xmx"
                        : tooLargeAdvice));
      }
      return body;
    } catch (IOException unreadable) {
      throw new WrongUsage("The body cannot be read: " + unreadable);
    }
  }
}
