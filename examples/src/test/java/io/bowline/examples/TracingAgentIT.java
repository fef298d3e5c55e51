// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Services under the real OpenTelemetry Java agent, which prints its spans. */
@Tag("long")
final class TracingAgentIT {
  /** The long tier copies it there. */
  private static final Path AGENT =
      Path.of(
          System.getProperty("bowline.root"), "examples/target/agent/opentelemetry-javaagent.jar");

  private static final Pattern SPAN =
      Pattern.compile("'(.*?)' : (\\w{32}) \\w{16} \\w+ \\[tracer: ([^:\\]]*)(.*)");

  @TempDir Path folder;

  private record Span(String operation, String trace, String tracer, String attributes) {}

  @Test
  void requestsKeepTheirTracesOnKafka() throws Exception {
    assertTraces(Servers.kafka().address(), false);
  }

  @Test
  void requestsKeepTheirTracesOnRabbitMq() throws Exception {
    assertTraces(Servers.rabbitmq().address(), false);
  }

  @Test
  void requestsKeepTheirTracesOnRocketMq() throws Exception {
    assertTraces(Servers.rocketmq().address(), false);
  }

  @Test
  void micrometersBridgeDoublesNoSpan() throws Exception {
    assertTraces(Servers.kafka().address(), true);
  }

  @Test
  void aServiceWithoutTheApiRunsAndIsWarned() throws Exception {
    String classPath =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !entry.contains("opentelemetry"))
            .collect(Collectors.joining(File.pathSeparator));
    List<String> output = run(JavaCommand.of(classPath, OneSend.class.getName(), List.of()));
    assertEquals(
        1,
        output.stream()
            .filter(line -> line.contains("Add the dependency io.opentelemetry"))
            .count(),
        output::toString);
  }

  static final class OneSend {
    private OneSend() {}

    public static void main(String[] args) {
      try (Bowline bowline = Bowline.connect(InMemoryBroker.named("traced").address());
          ReliableProducer producer = bowline.producer("shop").open()) {
        bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
        producer.send(Message.to("orders").text("one")).join();
      }
    }
  }

  private void assertTraces(String broker, boolean bridged) throws Exception {
    List<String> output;
    try (BeanDatabase database = BeanDatabase.openOrStart(Servers.postgres().address())) {
      output = run(JavaCommand.of(TracedService.class, broker, database.url(), "" + bridged));
    }
    assertEquals(0, Collections.frequency(output, "OTHER TRACE"), "handlers in another trace");

    Map<String, List<Span>> traces =
        spans(output, "STARTED", "STOPPING").stream().collect(Collectors.groupingBy(Span::trace));
    for (List<Span> trace : traces.values()) {
      List<String> own =
          trace.stream()
              .filter(span -> !span.tracer.endsWith(".jdbc"))
              .map(Span::operation)
              .toList();
      assertEquals(
          Set.of("request", "append", "relay", "send", "process"),
          Set.copyOf(own),
          trace::toString);
      assertEquals(1, Collections.frequency(own, "append"), trace::toString);
      assertTrue(
          trace.stream().anyMatch(span -> span.attributes.contains("billed")),
          () -> "The agent traces the handler's statement: " + trace);
    }
    assertEquals(TracedService.REQUESTS, traces.size());
    // Bowline's own spans of the last messages may end after their handlers.
    assertEquals(
        List.of(),
        spans(output, "IDLE", "STOPPING").stream()
            .filter(span -> span.tracer.startsWith("io.opentelemetry"))
            .toList());
  }

  private static List<Span> spans(List<String> output, String from, String to) {
    return output.subList(output.indexOf(from), output.indexOf(to)).stream()
        .map(SPAN::matcher)
        .filter(Matcher::find)
        .map(span ->
            new Span(
                span.group(1).replaceAll(" .*", ""), span.group(2), span.group(3), span.group(4)))
        .toList();
  }

  /** The agent exports to the console only, and asks no cloud where it runs. */
  private List<String> run(JavaCommand program) throws IOException {
    Path output = folder.resolve("output");
    List<String> command =
        program
            .options(
                List.of(
                    "-javaagent:" + AGENT,
                    "-Dotel.traces.exporter=console",
                    "-Dotel.metrics.exporter=none",
                    "-Dotel.logs.exporter=none",
                    "-Dotel.resource.providers.aws.enabled=false",
                    "-Dotel.resource.providers.gcp.enabled=false",
                    "-Dotel.resource.providers.azure.enabled=false",
                    "-Dotel.resource.providers.cloudfoundry.enabled=false",
                    "-Drocketmq.log.level=off",
                    "-Dbowline.patience=" + System.getProperty("bowline.patience", "1")))
            .toList(folder.resolve("arguments"));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      Patience.holdsWithin(Patience.limit().multipliedBy(3), () -> !process.isAlive());
    } finally {
      process.destroyForcibly().onExit().join();
    }
    List<String> lines = Files.readAllLines(output);
    assertEquals(
        0,
        process.exitValue(),
        () -> String.join("\n", lines.subList(Math.max(0, lines.size() - 50), lines.size())));
    return lines;
  }
}
