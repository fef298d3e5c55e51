// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import io.bowline.engine.TextDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/** Reads small text files. */
public final class TextFileReader {
  private static final int MAX_BYTES = 1 << 20;

  private TextFileReader() {}

  /**
   * The text of a file.
   *
   * @throws IOException also if it is larger than 1 MiB, or {@link TextDecoder} refuses it
   */
  public static String read(Path file) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    }
    if (bytes.length > MAX_BYTES) {
      throw new IOException("it is larger than 1 MiB");
    }
    return TextDecoder.decode(bytes);
  }

  /**
   * The settings in a properties file.
   *
   * @throws IllegalArgumentException if it cannot be read
   */
  public static Map<String, String> readProperties(Path file) {
    Properties inFile = new Properties();
    String failed = "The settings cannot be read from file " + file + ": ";
    try {
      // Blanks after the backslash that continues a line would end the value there.
      inFile.load(new StringReader(read(file).replaceAll("(?m)(?<=\\h\\\\)\\h+$", "")));
    } catch (IOException unreadable) {
      throw new IllegalArgumentException(failed + unreadable, unreadable);
    } catch (IllegalArgumentException badEscape) {
      throw new IllegalArgumentException(
          failed + "a backslash begins an escape; write \\\\ or / in a path", badEscape);
    }
    Map<String, String> settings = new TreeMap<>();
    inFile.stringPropertyNames().forEach(name -> settings.put(name, inFile.getProperty(name)));
    return settings;
  }
}
