// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/** Reads small text files in the encodings that editors and shells write. */
public final class TextFileReader {
  private static final int MAX_BYTES = 1 << 20;

  private TextFileReader() {}

  /**
   * The text without a byte order mark. The file is UTF-8 or UTF-16, or else Windows' Latin-1.
   *
   * @throws IOException also if it is larger than 1 MiB, or binary
   */
  public static String read(Path file) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    }
    if (bytes.length > MAX_BYTES) {
      throw new IOException("it is larger than 1 MiB");
    }
    String text = detectAndDecode(bytes);
    if (text.indexOf('\0') >= 0) {
      throw new IOException("it is not a text in UTF-8, UTF-16 or Latin-1");
    }
    return text.startsWith("\ufeff") ? text.substring(1) : text;
  }

  private static String detectAndDecode(byte[] bytes) {
    if (bytes.length >= 2) {
      char first = ByteBuffer.wrap(bytes).getChar();
      if (first == 0xfeff || first == 0xfffe) {
        return new String(bytes, UTF_16);
      }
      if (bytes[0] == 0 || bytes[1] == 0) {
        return new String(bytes, bytes[0] == 0 ? UTF_16BE : UTF_16LE);
      }
    }
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException notUtf8) {
      return new String(bytes, Charset.forName("windows-1252"));
    }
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
