// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.cli.terminal.Terminal;
import io.bowline.testkit.Patience;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs commands in this JVM, and keeps what they say. */
public final class Shell {
  private String input = "";
  private boolean live;
  private Map<String, String> environment = Map.of();
  private boolean fullDisk;

  /** What a command said, and how it ended. */
  public record Result(int status, String out, String err) {
    /** Gives the texts the same line ends on every system. */
    public Result {
      out = out.replace(System.lineSeparator(), "\n");
      err = err.replace(System.lineSeparator(), "\n");
    }

    public JsonNode json() {
      try {
        return new ObjectMapper().readTree(out);
      } catch (IOException notJson) {
        throw new UncheckedIOException("Not JSON: " + this, notJson);
      }
    }
  }

  public static Result run(String... args) {
    return new Shell().execute(args);
  }

  /** Runs a command on the caller's terminal, and returns its exit status. */
  public static int runOn(Terminal terminal, String... args) {
    return Main.run(terminal, args);
  }

  /** The command with timeouts that suffice for a real broker on a busy machine. */
  public static String[] patient(String... args) {
    List<String> words = new ArrayList<>(List.of(args));
    words.add("--timeout=" + Patience.connect().toSeconds() + "s");
    if (args[0].equals("send")) {
      words.add("--deadline=" + Patience.limit().toSeconds() + "s");
    }
    return words.toArray(String[]::new);
  }

  public Shell input(String text) {
    input = text;
    return this;
  }

  /** Lets the output count as a terminal. */
  public Shell onTerminal() {
    live = true;
    return this;
  }

  public Shell environment(String name, String value) {
    environment = Map.of(name, value);
    return this;
  }

  /** Makes each write to standard output fail. */
  public Shell fullDisk() {
    fullDisk = true;
    return this;
  }

  public Result execute(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    PrintWriter results = new PrintWriter(out);
    if (fullDisk) {
      results.close();
    }
    Terminal terminal =
        Terminal.of(
            results,
            new PrintWriter(err),
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            live,
            environment);
    int status = Main.run(terminal, args);
    return new Result(status, out.toString(), err.toString());
  }
}
