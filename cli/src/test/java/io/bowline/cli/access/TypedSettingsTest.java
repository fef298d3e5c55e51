// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.terminal.CliSecretMasker;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.TextFileReader;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files as editors save them, and addresses as people type them. */
final class TypedSettingsTest {
  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource({"UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
  void aByteOrderMarkAndTheLineEndsOfAFileDoNotMatter(Charset charset, boolean marked)
      throws IOException {
    Path file = folder.resolve("file");
    String mark = marked ? "\ufeff" : "";
    for (String end : List.of("\n", "\r\n", "\r", "\r\n\r\n", "")) {
      Files.writeString(file, mark + "grün" + end, charset);
      assertEquals("grün", Password.read(file, null).orElseThrow().text());

      Files.writeString(file, mark + "a=grün" + end, charset);
      assertEquals(Map.of("a", "grün"), TextFileReader.readProperties(file));
    }
  }

  @ParameterizedTest
  @CsvSource({"windows-1252, grün", "GBK, 密码", "UTF-16LE, green", "UTF-16BE, grün"})
  void noEncodingIsGuessed(Charset charset, String secret) throws IOException {
    Path file = Files.writeString(folder.resolve("file"), "a=" + secret + "\r\n", charset);
    for (String option : List.of("--password-file", "--properties-file")) {
      Result result = Shell.run("ensure", "memory://me@typed", "orders", option, file.toString());

      assertEquals(ExitStatus.WRONG_USAGE, result.status(), result.err());
      assertTrue(result.err().contains(file.toString()), result.err());
      assertTrue(result.err().contains("Save it as UTF-8"), result.err());
      assertFalse(result.err().contains(secret), result.err());
    }
  }

  @Test
  void aLineIsContinuedDespiteBlanksAfterItsBackslash() throws IOException {
    Path file = Files.writeString(folder.resolve("file"), "a=one \\ \r\n  two\r\nb=end\\ \r\n");

    assertEquals(Map.of("a", "one two", "b", "end "), TextFileReader.readProperties(file));
  }

  @ParameterizedTest
  @CsvSource({"a=C:\\users\\me, 1, backslash", "abc\0def, 1, not a text", "ab, 600000, 1 MiB"})
  void anUnreadableFileIsNamedWithTheCause(String text, int times, String cause)
      throws IOException {
    Path file = Files.writeString(folder.resolve("file"), text.repeat(times));

    String refused =
        assertThrows(IllegalArgumentException.class, () -> TextFileReader.readProperties(file))
            .toString();

    assertTrue(refused.contains(cause) && refused.contains(file.toString()), refused);
  }

  @Test
  void aBlankAfterAPasswordIsPointedOut() throws IOException {
    Path file = Files.writeString(folder.resolve("file"), "s3cret \r\n");

    String said =
        Shell.run("ensure", "memory://me@typed", "orders", "--password-file", file.toString())
            .err();

    assertTrue(said.contains("a blank at one end"), said);
    assertFalse(said.contains("s3cret"), said);
  }

  @Test
  void aLineBreakAfterAPasswordInAVariableIsPointedOut() {
    for (String end : List.of("\n", "\r", "")) {
      String said =
          new Shell()
              .environment("BOWLINE_PASSWORD", "s3cret" + end)
              .execute("ensure", "memory://me@typed", "orders")
              .err();

      assertEquals(!end.isEmpty(), said.contains("BOWLINE_PASSWORD ends with a line break"), said);
      assertFalse(said.contains("s3cret"), said);
    }
  }

  @Test
  void aFileOfArgumentsMayBeginWithAByteOrderMark() throws IOException {
    Path file = Files.writeString(folder.resolve("file"), "\ufeffensure memory://typed orders\r\n");

    Result result = Shell.run("@" + file);

    assertEquals(ExitStatus.OK, result.status(), result.err());
  }

  @Test
  void aMisspelledFileOfH2IsNotCreated(@TempDir Path empty) throws IOException {
    Result result = Shell.run("gaps", "jdbc:h2:" + empty.resolve("none"), "orders", "billing");

    assertNotEquals(ExitStatus.OK, result.status());
    try (Stream<Path> files = Files.list(empty)) {
      assertEquals(List.of(), files.toList());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {" %s\r", "\"%s\"", "'%s' "})
  void theAddressOfAStoreMayBeQuotedAndItsSecretIsStillHidden(String form) {
    Result clean = Shell.run("gaps", "jdbc:h2:mem:", "orders", "billing");
    CliSecretMasker secrets = new CliSecretMasker();
    secrets.addSecretsInArguments(List.of(form.formatted("AMQP://me:s3cret@h")));

    assertEquals(clean, Shell.run("gaps", form.formatted("JDBC:H2:mem:"), "orders", "billing"));
    assertEquals("***", secrets.hideIn("s3cret"));
  }

  @Test
  void anAddressOfMySqlHasADriver() {
    assertDoesNotThrow(() ->
        new UrlDatabase(
            "jdbc:mysql://127.0.0.1/shop", Optional.empty(), Optional.empty(), Duration.ZERO));
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgres", "jdbc:postgresql", "mysql", "jdbc:mysql"})
  void aLoginBeforeTheHostOfADatabaseIsRefusedWithWhereItBelongs(String scheme) {
    String said =
        Shell.run("gaps", scheme + "://me:s3cret@127.0.0.1/shop", "orders", "billing").err();

    assertTrue(said.contains("no login before its host"), said);
    assertFalse(said.contains("s3cret"), said);
  }
}
