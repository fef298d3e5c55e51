// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Verdict;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A JVM that exits waits for the sends of its open producers. */
final class ProducerExitTest {
  /** Exits while its only send waits for a retry. */
  static final class Job {
    private Job() {}

    public static void main(String[] arguments) {
      InMemoryBroker broker = InMemoryBroker.named("job");
      Bowline bowline = Bowline.connect(broker.address());
      bowline.admin().ensure(TopicSpec.of("imported").groups("reader"));
      ReliableProducer producer = bowline.producer("import").open();
      broker.failNext(3, Verdict.UNKNOWN);
      var _ =
          producer.send(Message.to("imported")).thenRun(() -> System.out.println("It is stored"));
      System.exit(0);
    }
  }

  /** Exits on the thread that completes the futures, while another send waits for a retry. */
  static final class JobThatExitsInAStage {
    private JobThatExitsInAStage() {}

    public static void main(String[] arguments) {
      InMemoryBroker broker = InMemoryBroker.named("job");
      Bowline bowline = Bowline.connect(broker.address());
      bowline.admin().ensure(TopicSpec.of("imported").groups("reader"));
      ReliableProducer producer = bowline.producer("import").deadline(Duration.ofDays(1)).open();
      broker.failNext(3, Verdict.UNKNOWN);
      producer
          .send(Message.to("imported"))
          .thenRun(() -> {
            broker.failNext(1, Verdict.UNKNOWN);
            var _ = producer.send(Message.to("imported"));
            System.out.println("It exits");
            System.exit(0);
          })
          .join();
    }
  }

  @Test
  void aSendThatNobodyWaitsForIsStoredBeforeTheExit(@TempDir Path folder) throws Exception {
    String printed = runToItsEnd(Job.class, folder);
    assertTrue(printed.contains("It is stored"), printed);
  }

  @Test
  void anExitInAStageDoesNotWaitForTheDeadline(@TempDir Path folder) throws Exception {
    String printed = runToItsEnd(JobThatExitsInAStage.class, folder);
    assertTrue(printed.contains("It exits"), printed);
  }

  private static String runToItsEnd(Class<?> program, Path folder) throws Exception {
    Path output = folder.resolve("output");
    Process job =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                program.getName())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(job.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS));
    } finally {
      job.destroyForcibly();
    }
    return Files.readString(output, UTF_8);
  }
}
