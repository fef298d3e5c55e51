// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.cli.text.BidiControls;
import io.bowline.engine.LogSafeText;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Prints the results of a command as text or JSON. */
public final class CommandOutput {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Control characters that JSON allows in strings, and that a terminal may obey. */
  private static final Pattern UNESCAPED_CONTROL_CHARS = Pattern.compile("[\\x7f-\\x9f]");

  /** Terminal codes of the colours. */
  public enum Colour {
    RED(31),
    GREEN(32),
    YELLOW(33);

    private final int code;

    Colour(int code) {
      this.code = code;
    }
  }

  @Option(names = "--json", description = "Prints JSON: one document, or one per line.")
  private boolean json;

  private final Terminal terminal;

  public CommandOutput(Terminal terminal) {
    this.terminal = terminal;
  }

  @Option(names = "--verbose", description = "Also prints log lines and stack traces.")
  void verbose(boolean wanted) {
    if (wanted) {
      CliLogging.enableVerbose();
    }
  }

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  void help(boolean wanted) {
    // Picocli prints the help itself.
  }

  public boolean isJson() {
    return json;
  }

  /** Whether the output is a terminal and not JSON. */
  public boolean isInteractiveText() {
    return terminal.interactive() && !json;
  }

  /**
   * Prints a command's single result: as JSON if that was asked for, otherwise by running {@code
   * printAsText}.
   */
  public void printResult(Map<String, ?> fields, Runnable printAsText) {
    if (json) {
      printJsonDocument(fields);
    } else {
      printAsText.run();
    }
  }

  /** Prints the only result as JSON. */
  public void printJsonDocument(Map<String, ?> fields) {
    printVerbatim(toJsonText(withoutSecrets(fields), true));
  }

  /** Prints one of several results as one line of JSON. */
  public void printJsonLine(Map<String, ?> fields) {
    printVerbatim(toJsonText(withoutSecrets(fields), false));
  }

  /** A value as one line of JSON, for a document that is printed in parts. */
  public String toJsonLine(@Nullable Object value) {
    return toJsonText(withoutSecrets(value), false);
  }

  /**
   * Prints a message as JSON without masking secrets: indented if it is the only result, otherwise
   * on one line.
   */
  public void printMessageJson(MessageView message, boolean isOnlyResult) {
    printVerbatim(toJsonText(message.toJson(), isOnlyResult));
  }

  /**
   * Hides the secrets in a value before it is written as JSON, which would escape parts of a
   * secret. A message stays as it is.
   */
  private @Nullable Object withoutSecrets(@Nullable Object value) {
    if (value instanceof MessageView message) {
      return message.toJson();
    }
    if (value instanceof Map<?, ?> fields) {
      Map<Object, @Nullable Object> shown = new LinkedHashMap<>();
      fields.forEach((name, field) -> shown.put(name, withoutSecrets(field)));
      return shown;
    }
    if (value instanceof Collection<?> values) {
      return values.stream().map(this::withoutSecrets).toList();
    }
    return value instanceof String text ? terminal.secrets().hideInAddresses(text) : value;
  }

  /** Masks the secrets in the text of a failure, so that it can be a field of a result. */
  public @Nullable String hideSecrets(@Nullable String text) {
    return text == null ? null : terminal.secrets().hideIn(text);
  }

  private static String toJsonText(@Nullable Object fields, boolean pretty) {
    try {
      String text =
          pretty
              ? JSON.writerWithDefaultPrettyPrinter().writeValueAsString(fields)
              : JSON.writeValueAsString(fields);
      return UNESCAPED_CONTROL_CHARS
          .matcher(BidiControls.escape(text))
          .replaceAll(c -> "\\\\u%04X".formatted((int) c.group().charAt(0)));
    } catch (JsonProcessingException impossible) {
      throw new IllegalStateException("The output cannot be written as JSON", impossible);
    }
  }

  /** Prints a result as one line of text, with control characters escaped. */
  public void print(String text) {
    printVerbatim(maskAndEscape(text));
  }

  /** Prints a line in a colour, if the output is a terminal. */
  public void print(Colour colour, String text) {
    printVerbatim(withColour(colour, maskAndEscape(text)));
  }

  public void print(TextTable table) {
    printAlreadyEscaped(table.toString());
  }

  /** Prints lines in which the caller has escaped all text of users. */
  public void printAlreadyEscaped(String lines) {
    printVerbatim(terminal.secrets().hideInAddresses(lines));
  }

  /** Prints a line whose first word is in a colour, if the output is a terminal. */
  public void printWithColouredFirstWord(Colour colour, String text) {
    printVerbatim(maskAndEscape(text).replaceFirst("\\S+", withColour(colour, "$0")));
  }

  private String maskAndEscape(String text) {
    return escapeControls(terminal.secrets().hideInAddresses(text));
  }

  /**
   * Whether output was lost, as in a closed pipe. A command that runs until Ctrl-C must stop then.
   */
  public boolean hasWriteFailed() {
    return terminal.out().checkError();
  }

  /** Prints text without masking secrets or escaping control characters. */
  public void printVerbatim(String text) {
    terminal.out().println(text);
    terminal.out().flush();
  }

  /** Prints a remark that is not part of the result. */
  public void printToStderr(String text) {
    terminal.err().println(escapeControls(terminal.secrets().hideIn(text)));
    terminal.err().flush();
  }

  /** Prints to standard error what the command could not check. */
  public void printUnchecked(List<SkippedCheck> all) {
    all.forEach(one -> printToStderr("NOT CHECKED: " + one));
  }

  /** Builds the JSON field {@code unchecked}, which lists what the command could not check. */
  public List<Map<String, @Nullable Object>> uncheckedToJson(List<SkippedCheck> all) {
    return all.stream()
        .map(one -> fields("what", one.what(), "why", hideSecrets(one.why())))
        .toList();
  }

  private String withColour(Colour colour, String text) {
    return isInteractiveText() ? "\u001b[" + colour.code + "m" + text + "\u001b[0m" : text;
  }

  /** Creates an ordered map of JSON fields from alternating names and values. */
  public static Map<String, @Nullable Object> fields(@Nullable Object... namesAndValues) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    for (int i = 0; i + 1 < namesAndValues.length; i += 2) {
      fields.put(String.valueOf(namesAndValues[i]), namesAndValues[i + 1]);
    }
    return fields;
  }

  /** Escapes text of other programs, so that it cannot control the terminal. */
  public static String escapeControls(String text) {
    return BidiControls.escape(LogSafeText.escape(text));
  }
}
