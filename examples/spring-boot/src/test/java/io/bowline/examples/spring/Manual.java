// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Takes advice from the manual's pages, so that a test fails if the advice becomes wrong. */
final class Manual {
  static final Path ROOT = Path.of(System.getProperty("bowline.root", "../..")).toAbsolutePath();

  private Manual() {}

  /** The text of a page, whose path is relative to the folder {@code docs}. */
  static String page(String path) {
    try {
      return Files.readString(ROOT.resolve("docs").resolve(path));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  /** The first block of SQL in this text that begins with these words. */
  static String sql(String text, String beginning) {
    return block(text, "sql", beginning);
  }

  /** The first block of code in this language that begins with these words. */
  static String block(String text, String language, String beginning) {
    Matcher block =
        Pattern.compile("(?s)```" + language + "\\s+(" + Pattern.quote(beginning) + ".*?)\\s*```")
            .matcher(text);
    assertTrue(block.find(), () -> "No block of " + language + " begins with: " + beginning);
    return block.group(1);
  }

  /** The recommended environment variables for the database at a JDBC address with a query. */
  static Map<String, String> databaseVariables(String address) {
    String cell = "`" + address.substring(0, address.indexOf("//")) + "//db/shop\\??([^`]*)` \\|";
    Matcher row = Pattern.compile(cell + " " + cell).matcher(page("guides/going-to-production.md"));
    assertTrue(row.find(), () -> "going-to-production.md recommends no address like " + address);
    return Map.of(
        "DATABASE_ADDRESS", withParameters(address, row.group(1)),
        "SPRING_FLYWAY_URL", withParameters(address, row.group(2)));
  }

  private static String withParameters(String address, String parameters) {
    return parameters.isEmpty() ? address : address + "&" + parameters;
  }
}
