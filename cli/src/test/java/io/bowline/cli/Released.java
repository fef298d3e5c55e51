// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * What the released program took and answered, as lines of text files that its own code wrote.
 * Today's lines go to {@code target/released}, from where the next release takes its files.
 */
public final class Released {
  private Released() {}

  /** Fails if a released line is not there today; returns the released lines. */
  public static Set<String> compare(String file, Set<String> today) throws IOException {
    return compare(file, today, UnaryOperator.identity());
  }

  /** Fails if neither a released line nor its more lenient form is there today. */
  static Set<String> compare(String file, Set<String> today, UnaryOperator<String> lenient)
      throws IOException {
    Path written = Files.createDirectories(Path.of("target", "released")).resolve(file);
    Files.writeString(written, String.join("\n", new TreeSet<>(today)) + "\n");
    String text;
    try (InputStream released = Released.class.getResourceAsStream("/released/" + file)) {
      text = new String(Objects.requireNonNull(released, file).readAllBytes(), UTF_8);
    }
    Set<String> lines = new TreeSet<>(text.lines().toList());
    Set<String> gone = new TreeSet<>(lines);
    gone.removeIf(line -> today.contains(line) || today.contains(lenient.apply(line)));
    if (!gone.isEmpty()) {
      fail(
          ("Scripts written for the release break. Restore these lines of released/%s:\n%s\n"
                  + "Today's are in %s")
              .formatted(file, String.join("\n", gone), written.toAbsolutePath()));
    }
    return lines;
  }
}
