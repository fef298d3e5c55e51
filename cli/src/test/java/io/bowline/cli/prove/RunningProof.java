// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.cli.Main;
import io.bowline.cli.prove.check.CheckedGuarantee;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** {@code bowline prove} with one member, in a process group of its own, as in a terminal. */
final class RunningProof implements AutoCloseable {
  private final Path folder;
  private final Path output;
  private final Process process;

  RunningProof(Path parent, String address, String... options) throws IOException {
    folder = parent.resolve("run");
    output = parent.resolve("output");
    List<String> command = new ArrayList<>(List.of("setsid", "env", "--default-signal=INT"));
    command.addAll(
        JavaCommand.of(
                Main.class, "prove", address, "--members=1", "--duration=1h", "--out=" + folder)
            .toList());
    command.addAll(List.of(options));
    if (command.stream().noneMatch(word -> word.startsWith("--timeout="))) {
      command.add("--timeout=" + Patience.connect().toSeconds() + "s");
    }
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
  }

  String output() {
    return read(output);
  }

  String file(String name) {
    return read(folder.resolve(name));
  }

  private static String read(Path file) {
    try {
      return Files.exists(file) ? Files.readString(file) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String topic() {
    return Pattern.compile("bowline-prove-\\w{8}")
        .matcher(output())
        .results()
        .findFirst()
        .orElseThrow()
        .group();
  }

  /** The id that all names of the run contain. */
  String id() {
    return topic().replaceFirst(".*-", "");
  }

  /** The numbers of the messages in entries such as {@code sender-1 CONFIRMED}. */
  List<String> messages(String entry) {
    return Pattern.compile(entry + " (\\d+)\\s")
        .matcher(file("ledger.txt"))
        .results()
        .map(found -> found.group(1))
        .toList();
  }

  /** Waits for this many further entries, and returns the message of the last one. */
  String awaitMore(int count, String entry) {
    int total = messages(entry).size() + count;
    Patience.until(
        total + " times " + entry,
        () -> {
          assertTrue(process.isAlive(), this::output);
          return messages(entry).size() >= total;
        },
        this::output);
    return messages(entry).get(total - 1);
  }

  ProcessHandle child(String name) {
    return process
        .children()
        .filter(child -> child.info().commandLine().orElse("").endsWith(" " + name))
        .findAny()
        .orElseThrow();
  }

  void kill(String name) {
    ProcessHandle child = child(name);
    child.destroyForcibly();
    child.onExit().join();
  }

  void pressCtrlC() throws IOException {
    run("sh", "-c", "kill -INT -" + process.pid());
  }

  static void run(String... command) throws IOException {
    assertEquals(0, new ProcessBuilder(command).start().onExit().join().exitValue());
  }

  /** Waits for the end with this exit status, and returns the report. */
  JsonNode report(int status) throws IOException {
    Patience.until("the proof has ended", () -> !process.isAlive(), this::output);
    assertEquals(status, process.exitValue(), this::output);
    return new ObjectMapper().readTree(file("report.json"));
  }

  static String state(JsonNode report, CheckedGuarantee promise) {
    int at = report.findValuesAsText("promise").indexOf(promise.name());
    return report.get("checks").get(at).get("state").asText();
  }

  @Override
  public void close() {
    List<ProcessHandle> children = process.children().toList();
    process.destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
  }
}
