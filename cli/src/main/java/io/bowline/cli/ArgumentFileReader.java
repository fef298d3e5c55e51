// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.engine.TextDecoder;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.LineNumberReader;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits an {@code @FILE} into words and comments. Blanks separate words, a {@code #} at the start
 * of a word begins a comment, and a backslash begins an escape only between quotes. Errors quote
 * nothing of the file, since it may have secrets.
 */
final class ArgumentFileReader {
  private static final int END = -1;
  private static final char BYTE_ORDER_MARK = '\ufeff';

  /** Stands for bytes that are not text, which do no harm in a comment. */
  private static final char NOT_TEXT = '\0';

  private static final String ESCAPE_LETTERS = "abfnrtv";
  private static final String ESCAPED_CHARACTERS = "\007\b\f\n\r\t\013";

  /**
   * The characters with a meaning of their own, here or in a shell, which a backslash takes away.
   */
  private static final String SELF_ESCAPING_CHARACTERS = "\\\"'# \n$`";

  /** The largest file, in MiB. */
  private static final int MAX_MIB = 16;

  /** A part of the file. */
  sealed interface Token {}

  record Word(String text) implements Token {}

  record Comment(int line) implements Token {}

  /** Reports every kind of line end as a line feed. */
  private final LineNumberReader text;

  private int current;
  private int line;

  private ArgumentFileReader(byte[] bytes) {
    CharsetDecoder decoder =
        TextDecoder.charsetOf(bytes)
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .replaceWith(String.valueOf(NOT_TEXT));
    text = new LineNumberReader(new InputStreamReader(new ByteArrayInputStream(bytes), decoder));
  }

  /**
   * Reads the file, which may be a pipe.
   *
   * @throws IOException also if its content is wrong, with the cause and the cure
   */
  static List<Token> read(File file) throws IOException {
    byte[] bytes;
    try (InputStream in = new BufferedInputStream(new FileInputStream(file))) {
      bytes = in.readNBytes((MAX_MIB << 20) + 1);
    }
    if (bytes.length > MAX_MIB << 20) {
      throw new IOException(
          "it is larger than " + MAX_MIB + " MiB. Split it among several commands");
    }
    return new ArgumentFileReader(bytes).readTokens();
  }

  private List<Token> readTokens() throws IOException {
    List<Token> tokens = new ArrayList<>();
    advance();
    while (current != END) {
      if (current == '#') {
        tokens.add(new Comment(line));
        while (!isAtEndOfLine()) {
          advance();
        }
      } else if (isAtEndOfWord() || current == BYTE_ORDER_MARK) {
        advance();
      } else {
        tokens.add(new Word(readWord()));
      }
    }
    return tokens;
  }

  private String readWord() throws IOException {
    StringBuilder word = new StringBuilder();
    while (!isAtEndOfWord()) {
      if (current == '"' || current == '\'') {
        boolean beginsValue = word.isEmpty() || word.charAt(word.length() - 1) == '=';
        word.append(readQuoted());
        if (!beginsValue || !isAtEndOfWord()) {
          throw wrongLine("has quotes around a part of a word. Put the whole word in quotes");
        }
      } else {
        word.append(take());
      }
    }
    return word.toString();
  }

  private String readQuoted() throws IOException {
    StringBuilder quoted = new StringBuilder();
    char quote = take();
    while (current != quote) {
      if (isAtEndOfLine()) {
        throw wrongLine(
            "has an open quote. Close it, or put the word in quotes of the other kind, as in"
                + " \"O'Brien\"");
      }
      char next = take();
      quoted.append(next == '\\' && current != END ? readEscape() : next);
    }
    advance();
    return quoted.toString();
  }

  private char readEscape() throws IOException {
    if (!isAtOctalDigit()) {
      char escaped = take();
      int letter = ESCAPE_LETTERS.indexOf(escaped);
      if (letter < 0 && SELF_ESCAPING_CHARACTERS.indexOf(escaped) < 0) {
        throw wrongLine(
            "has an unknown escape between quotes. Write \\\\ for a backslash, or remove it");
      }
      return letter < 0 ? escaped : ESCAPED_CHARACTERS.charAt(letter);
    }
    int code = 0;
    for (int digits = current <= '3' ? 3 : 2; digits > 0 && isAtOctalDigit(); digits--) {
      code = code * 8 + (take() - '0');
    }
    return (char) code;
  }

  private char take() throws IOException {
    if (current == NOT_TEXT) {
      throw wrongLine("is not text in UTF-8. Save the file as UTF-8");
    }
    char taken = (char) current;
    advance();
    return taken;
  }

  private void advance() throws IOException {
    line = text.getLineNumber() + 1;
    current = text.read();
  }

  private boolean isAtEndOfWord() {
    return current <= ' ' && current != NOT_TEXT;
  }

  private boolean isAtEndOfLine() {
    return current == '\n' || current == END;
  }

  private boolean isAtOctalDigit() {
    return current >= '0' && current <= '7';
  }

  private IOException wrongLine(String cause) {
    return new IOException("line " + line + " " + cause);
  }
}
