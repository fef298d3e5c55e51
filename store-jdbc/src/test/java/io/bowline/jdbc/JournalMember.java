// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/** A member in a process of its own, which appends what it handles, and each gap, to a file. */
final class JournalMember {
  static final String GAP = "gap ";

  private JournalMember() {}

  /** What it logs goes to another file. */
  static Process start(String address, String topic, Path journal, Path log) {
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
          .start(message -> write(journal, message.key().orElseThrow() + " " + message.text()));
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
