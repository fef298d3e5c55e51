// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads files of keys and certificates, and finds defects that their parsers would not name. */
public final class KeyStoreContents {
  /** The largest file, in MiB. All public authorities together need less than one. */
  private static final int MAX_MIB = 16;

  /** A byte order mark, or two characters that each have a zero byte. */
  private static final Pattern UTF_16_START =
      Pattern.compile("\\xff\\xfe|\\xfe\\xff|([^\\x00]\\x00){2}|(\\x00[^\\x00]){2}");

  private KeyStoreContents() {}

  /** Reads a file, but only one byte more than is allowed. */
  public static byte[] read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes((MAX_MIB << 20) + 1);
    }
  }

  /** Says what to do if these contents are too large. */
  public static Optional<String> findExcessSize(byte[] contents) {
    return contents.length > MAX_MIB << 20
        ? Optional.of("it is larger than " + MAX_MIB + " MiB. Name a file of keys or certificates")
        : Optional.empty();
  }

  /** Why the JDK or a client library cannot load these contents, and what to do. */
  public static Optional<String> findDefect(byte[] contents) {
    String start = new String(contents, 0, Math.min(contents.length, 4), ISO_8859_1);
    return UTF_16_START.matcher(start).lookingAt()
        ? Optional.of("it is text in UTF-16. Save it as UTF-8")
        : findExcessSize(contents);
  }
}
