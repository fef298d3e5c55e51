// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Which arguments a command gets from an {@code @FILE}. */
final class ArgumentFileTest {
  @TempDir private Path folder;

  @Test
  void aHashInsideAWordBelongsToIt() throws IOException {
    assertEquals(List.of("--key", "order#17", "--dry-run"), expand("--key order#17 --dry-run"));
    assertEquals(List.of("--key=#17", "--dry-run"), expand("--key=#17 --dry-run"));
    assertEquals(List.of("--key", "#17"), expand("--key '#17'"));
  }

  @Test
  void aCommentLastsFromTheStartOfAWordToTheEndOfItsLine() throws IOException {
    for (String end : List.of("\n", "\r\n", "\r")) {
      String text = String.join(end, "\ufeff# Anna's", "--key\ta #--id b", "", "--dry-run", "#");
      assertEquals(List.of("--key", "a", "--dry-run"), expand(text));
    }
  }

  @Test
  void aCommentInPlaceOfAValueIsRefused() throws IOException {
    String cause = "a comment where the value of --key is due";
    assertRefused(write("--key #17 --dry-run\n--json"), "line 1", cause);
    assertRefused(write("--json\r\n--key\r\n#17\r\n--dry-run"), "line 3", cause);
  }

  @Test
  void quotesKeepBlanksAndResolveEscapes() throws IOException {
    assertEquals(
        List.of("a 'b'", "\"c\"", "", "\\ \" \7\b\f\n\r\t\13 A\0 \40" + "0 '# ", "C:\\new", "x\ny"),
        expand(
            """
            "a 'b'" '"c"' ""
            "\\\\ \\" \\a\\b\\f\\n\\r\\t\\v \\101\\0 \\400 \\'\\#\\ " C:\\new 'x\\
            y'
            """));
  }

  @Test
  void theEscapesOfAShellKeepWorking() throws IOException {
    assertEquals(List.of("pa$wo`rd"), expand("\"pa\\$wo\\`rd\""));
  }

  @Test
  void anUnknownEscapeIsRefused() throws IOException {
    for (String key : List.of("'CORP\\s3cret'", "'a\\8'", "\"a\\_b\"", "'a\\.b'", "'\\\u00fc'")) {
      assertRefused(write("--json\n--key " + key), "line 2", "Write \\\\ for a backslash");
    }
  }

  @Test
  void aQuotedValueMayFollowAnEqualsSign() throws IOException {
    assertEquals(List.of("--key=a b", "--dry-run"), expand("--key=\"a b\" --dry-run"));
  }

  @Test
  void anOpenQuoteIsRefused() throws IOException {
    assertRefused(write("--json\n--key \"s3cret --dry-run\n--id b\""), "line 2", "an open quote");
    assertRefused(write("--key 's3cret"), "line 1", "an open quote");
    assertRefused(write("--key 's3cret\\"), "line 1", "an open quote");
    assertRefused(write("--key O'Brien --dry-run"), "line 1", "an open quote");
  }

  @Test
  void quotesAroundAPartOfAWordAreRefused() throws IOException {
    assertRefused(write("--key O'Brien --dry-run --id D'Arcy"), "line 1", "a part of a word");
    assertRefused(write("--key {\"a\":1}"), "line 1", "a part of a word");
    assertRefused(write("--key 'order'#17 --dry-run"), "line 1", "a part of a word");
  }

  @Test
  void theFileIsInUtf8() throws IOException {
    String key = "m\u00fcller\u00a0\u8ba2\ud83d\ude00\ufffd";
    assertEquals(List.of("--key", key), expand("\ufeff--key " + key));
  }

  @Test
  void anArgumentThatIsNoTextInUtf8IsRefused() throws IOException {
    for (String key : List.of("m\u00fcller", "'m\u00fcller'", "'\\\u00fc'", "a\0b", "a\u00c3")) {
      Path file = Files.writeString(folder.resolve("latin"), "--json\n--key " + key, ISO_8859_1);
      assertRefused(file, "line 2", "not text in UTF-8");
    }
  }

  @Test
  void aCommentMayBeInAnotherEncoding() throws IOException {
    Path file = Files.writeString(folder.resolve("latin"), "# f\u00fcr\n--json", ISO_8859_1);
    assertEquals(List.of("--json"), expand(file));
  }

  @Test
  void aFileMayNameOtherFilesAndIsReadOnlyOnce() throws IOException {
    Path inner = folder.resolve("inner");
    Path outer = write("--json " + quote("@" + inner) + " --dry-run");
    Files.writeString(inner, "\ufeff--key a#1 " + quote("@" + outer));
    assertEquals(List.of("--json", "--key", "a#1", "--dry-run"), expand(outer));
  }

  @Test
  void anErrorNamesTheNestedFileThatHasIt() throws IOException {
    Path inner = Files.writeString(folder.resolve("inner"), "--key 'a");
    Shell.Result result = Shell.run("dead-letters", "discard", "@" + write(quote("@" + inner)));
    assertTrue(result.err().contains(inner + " "), result::toString);
  }

  @Test
  void anAtSignThatNamesNoFileStays() throws IOException {
    assertEquals(List.of("--key", "@bob", "@", "@nobody"), expand("--key @@bob @ @nobody"));
  }

  @Test
  void aMissingFileIsNamedWhereTheWordCannotBeAName() {
    Path missing = folder.resolve("missing");
    assertRefused(missing, "cannot be read");
    for (String command : List.of("", "dead-letters discard", "outbox list", "move")) {
      Shell.Result result =
          Shell.run(
              Stream.concat(Stream.of(command.split(" ")), Stream.of("@" + missing))
                  .filter(word -> !word.isEmpty())
                  .toArray(String[]::new));
      assertEquals(ExitStatus.WRONG_USAGE, result.status(), result::toString);
      assertTrue(result.err().contains(missing + " cannot be read"), result::toString);
    }
  }

  @Test
  void aFileIsReadUpTo16MiB() throws IOException {
    String most = "--json #" + "x".repeat((16 << 20) - 8);
    assertEquals(List.of("--json"), expand(most));
    assertRefused(write(most + "x"), "larger than 16 MiB");
  }

  @Test
  void aFolderIsRefused() {
    assertRefused(folder, "cannot be read");
  }

  private static String quote(String word) {
    return "'" + word.replace("\\", "\\\\") + "'";
  }

  private Path write(String text) throws IOException {
    return Files.writeString(folder.resolve("arguments"), text);
  }

  private List<String> expand(String text) throws IOException {
    return expand(write(text));
  }

  private static List<String> expand(Path file) {
    PrintWriter ignored = new PrintWriter(Writer.nullWriter());
    CommandLine program =
        Main.commandLine(
            Terminal.of(ignored, ignored, InputStream.nullInputStream(), false, Map.of()));
    List<String> words =
        ArgumentPreprocessor.expandAtFiles(program, "dead-letters", "discard", "@" + file);
    return words.subList(2, words.size());
  }

  private static void assertRefused(Path file, String... causes) {
    Shell.Result result =
        Shell.run("dead-letters", "discard", "memory://arguments", "dead", "billing", "@" + file);
    assertEquals(ExitStatus.WRONG_USAGE, result.status(), result::toString);
    assertEquals("", result.out());
    assertTrue(result.err().contains(file.toString()), result::toString);
    assertFalse(result.err().contains("s3cret"), result::toString);
    for (String cause : causes) {
      assertTrue(result.err().contains(cause), result::toString);
    }
  }
}
