// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.BenchmarkMessages;
import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.jdbc.DurableProducer;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** One thread gives single messages to a durable producer, which forwards them to Kafka. */
final class DurableProducerScenario implements BenchmarkScenario {
  private static final String FORCED_LABEL = "forced to disk";
  private static final String UNFORCED_LABEL = "not forced";
  private static final byte[] BODY = BenchmarkMessages.body(200);

  private final KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();
  private final Map<String, Long> fileBytesPerMessage = new TreeMap<>();

  @Override
  public String title() {
    return "A durable producer, 200 B, one thread";
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    return List.of(
        NamedContestant.baseline(FORCED_LABEL, time -> measureOnce(true, time)),
        new NamedContestant<>(UNFORCED_LABEL, FORCED_LABEL, time -> measureOnce(false, time)));
  }

  private MeasurementResult measureOnce(boolean forceToDisk, Duration time) throws Exception {
    String topic = kafka.replaceTopic(OutboxFixture.LANES);
    Path folder = Files.createTempDirectory("durable");
    Path file = folder.resolve("outbox.mv.db");
    try (DurableProducer producer =
        DurableProducer.at(folder.resolve("outbox"), topic)
            .forced(forceToDisk)
            .open(() -> Patience.connect(kafka.address))) {
      Patience.until(
          "it has its lanes",
          () -> producer.relay().filter(relay -> relay.lanes() > 0).isPresent());
      long size = Files.size(file);
      long end = System.nanoTime() + time.toNanos();
      ResourceUsageMeter meter = new ResourceUsageMeter();
      int sent = 0;
      do {
        producer.send(Message.to(topic).key(OutboxBenchmarkMessages.key(sent++)).body(BODY));
      } while (System.nanoTime() - end < 0);
      Patience.until("all are forwarded", () -> producer.pending().rows() == 0);
      MeasurementResult turn = new MeasurementResult(sent, meter.read());
      fileBytesPerMessage.put(
          forceToDisk ? FORCED_LABEL : UNFORCED_LABEL, (Files.size(file) - size) / sent);
      return turn;
    } finally {
      Files.deleteIfExists(file);
      Files.delete(folder);
    }
  }

  @Override
  public String tableFootnote() {
    return fileBytesPerMessage.entrySet().stream()
        .map(one -> String.format(Locale.ROOT, "%,d bytes (%s)", one.getValue(), one.getKey()))
        .collect(Collectors.joining(" and ", "\nFor each message, the file grew by ", ".\n"));
  }

  @Override
  public void close() {
    kafka.close();
  }
}
