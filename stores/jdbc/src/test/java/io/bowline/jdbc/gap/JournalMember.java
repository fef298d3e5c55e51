// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.gap;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.Bowline;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A member in a process of its own, which appends what it handles, and each gap, to a file. Without
 * a backlog nothing could be overtaken, so messages of one key can be made to fail in one lane.
 */
public final class JournalMember {
  public static final String GAP = "gap ";

  private JournalMember() {}

  /** While this file exists, the messages of this key fail in this lane. */
  public static Path failing(Path journal, String key, int lane) {
    return journal.resolveSibling("failing-" + key + "-" + lane);
  }

  /** What it logs goes to another file. */
  public static Process start(String address, String topic, Path journal, Path log) {
    try {
      List<String> command =
          JavaCommand.of(JournalMember.class, address, topic, journal.toString())
              .maxHeap("256m")
              .toList();
      return new ProcessBuilder(command)
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException("Starting a member", e);
    }
  }

  /**
   * Consumes until it is killed, or its standard input ends.
   *
   * @param arguments the broker, the topic, which is the group too, and the file
   */
  public static void main(String[] arguments) throws IOException {
    try (OutputStream journal = new FileOutputStream(arguments[2], true);
        Bowline bowline = Patience.connect(arguments[0])) {
      bowline
          .consumer(arguments[1], arguments[1])
          .onGap(gap -> write(journal, GAP + gap))
          .retry(Retry.forever().backoff(Duration.ofMillis(200), Duration.ofMillis(500)))
          .start(message -> {
            String key = message.key().orElseThrow();
            int lane = message.origin().lane();
            if (Files.exists(failing(Path.of(arguments[2]), key, lane))) {
              throw new IOException("on purpose");
            }
            write(journal, key + " " + message.text() + " " + lane);
          });
      System.in.transferTo(OutputStream.nullOutputStream());
    }
  }

  /** One write each, so that lines of processes do not mix, and survive a kill. */
  private static void write(OutputStream journal, String line) {
    try {
      journal.write((line + "\n").getBytes(UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
