// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Main;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.LocalRabbit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Types the commands of the tutorial's {@code console} blocks into a shell, and compares what they
 * print with the page. Its {@code sh} blocks build the project and start servers, which the build
 * and this test do instead.
 */
@Tag("long")
@Tag("alone")
final class TutorialIT {
  private static final String PAGE = "examples/tutorial/README.md";

  /** Commands that change nothing. A reader repeats them until the services have caught up. */
  private static final Pattern QUERY =
      Pattern.compile("accounts|(grep|sql \"select|./bowline dead-letters list) .*");

  private final int port = FreePorts.take(1).getFirst();

  @Test
  void commandsPrintWhatThePageShows(@TempDir Path folder) throws IOException {
    Path root = Repository.root().toAbsolutePath();
    List<String> parts = List.of(Files.readString(root.resolve(PAGE)).split("\n## .*RabbitMQ\n"));
    assertEquals(2, parts.size(), "a part on Kafka, and one on RabbitMQ");
    Files.createSymbolicLink(folder.resolve("examples"), root.resolve("examples"));
    try (BrokerServer database = LocalPostgres.startNew();
        Shell shell = new Shell(folder)) {
      String bin = Path.of(System.getProperty("java.home"), "bin").toString();
      long seconds = Math.min(Patience.connect().toSeconds(), 30); // the deadline of "send"
      String patient = " \"$@\" --timeout " + seconds + "s";
      shell.run("./bowline() { " + commandLine(root, folder) + patient + "; }");
      shell.run("export PATH='" + bin + "':$PATH");
      shell.run("export DATABASE='" + database.address() + "' SERVER_PORT=" + port);
      try (BrokerServer kafka = LocalKafka.startNew()) {
        follow(parts.get(0), kafka, shell);
      }
      try (BrokerServer rabbit = LocalRabbit.startNewest()) {
        follow(parts.get(1), rabbit, shell);
      }
    }
  }

  /** What {@code ./bowline} starts, without its build. */
  private static String commandLine(Path root, Path folder) {
    Path logging = root.resolve("cli/src/main/resources/logback.xml");
    return JavaCommand.of(Main.class)
        .options(List.of("-Dlogback.configurationFile=" + logging))
        .toList(folder.resolve("bowline.arguments"))
        .stream()
        .collect(joining("' '", "'", "'"));
  }

  private void follow(String part, BrokerServer broker, Shell shell) {
    List<String> steps =
        CodeBlock.of(new SourceFile(PAGE, part)).stream()
            .flatMap(block -> steps(block, broker))
            .toList();
    assertTrue(steps.size() > 5, () -> "Too few commands: " + steps);
    for (String step : steps) {
      int end = step.indexOf('\n');
      type(step.substring(0, end).replace(":8080", ":" + port), step.substring(end + 1), shell);
    }
  }

  /** The address changes where the reader starts a broker, since earlier steps use the old one. */
  private static Stream<String> steps(CodeBlock block, BrokerServer broker) {
    if (block.code().contains("./bowline broker ")) {
      return Stream.of("export BROKER='" + broker.address() + "'\n");
    }
    return block.language().equals("console")
        ? Stream.of(block.code().split("(?m)^\\$ ")).skip(1)
        : Stream.of();
  }

  private static void type(String command, String shown, Shell shell) {
    if (QUERY.matcher(command).matches()) {
      Patience.until(
          command + " prints\n" + shown,
          () -> matches(shown, shell.run(command)),
          () -> shell.run(command + "; tail -n 30 target/*.log"));
    } else {
      String printed = shell.run(command);
      assertTrue(matches(shown, printed), () -> command + " printed\n" + printed);
    }
  }

  /** On the page, an ellipsis stands for a part of a line that differs from run to run. */
  private static boolean matches(String shown, String printed) {
    String pattern =
        Stream.of(normal(shown).split("…", -1)).map(Pattern::quote).collect(joining(".*"));
    return normal(printed.replaceAll("(?m)^(bash|main): .* Killed .*\n", "")).matches(pattern);
  }

  private static String normal(String text) {
    return text.strip()
        .lines()
        .map(line -> line.strip().replaceAll(" +", " "))
        .collect(joining("\n"));
  }
}
