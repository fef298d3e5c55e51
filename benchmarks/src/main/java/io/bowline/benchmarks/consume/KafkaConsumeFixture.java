// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.consume.PlainKafkaConsumerAdapter.Commits;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.ParallelConsumerAdapter;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The Kafka broker for consumer benchmarks. Each measurement reads the same log with a new group.
 */
final class KafkaConsumeFixture implements ConsumeBenchmarkFixture {
  private static final String SPRING_LABEL = "Spring";
  private static final String AUTO_COMMIT_LABEL = "bare, automatic commits";
  private static final int DEFAULT_CONCURRENCY = 16;
  private static final int WORKERS = 64;
  private static final Duration HANDLER_DURATION = Duration.ofMillis(5);

  private final KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();
  private final Map<PreloadedMessages, String> topics = new HashMap<>();
  private int nextGroupNumber;

  @Override
  public String title() {
    return kafka.title;
  }

  @Override
  public List<Comparison> comparisons() {
    String parallel = "Parallel Consumer, 64";
    List<Comparison> all = new ArrayList<>();
    all.add(
        new Comparison(
            "nothing to do, 8 partitions, 10,000 keys",
            300_000,
            10_000,
            Duration.ZERO,
            List.of(
                NamedContestant.baseline(
                    AUTO_COMMIT_LABEL,
                    PlainKafkaConsumerAdapter.opener(kafka.address, Commits.AUTOMATIC)),
                new NamedContestant<>(
                    "hand-written",
                    AUTO_COMMIT_LABEL,
                    PlainKafkaConsumerAdapter.opener(kafka.address, Commits.ASYNCHRONOUS)),
                new NamedContestant<>(
                    "hand-written, blocking commits",
                    AUTO_COMMIT_LABEL,
                    PlainKafkaConsumerAdapter.opener(kafka.address, Commits.BLOCKING)),
                new NamedContestant<>(
                    "hand-written, 16 ordered workers",
                    AUTO_COMMIT_LABEL,
                    OrderedWorkersKafkaConsumer.opener(kafka.address, DEFAULT_CONCURRENCY)),
                new NamedContestant<>(
                    SPRING_LABEL, AUTO_COMMIT_LABEL, SpringConsumerAdapters.kafka(kafka.address)),
                new NamedContestant<>(
                    "Bowline", AUTO_COMMIT_LABEL, BowlineConsumerAdapter.opener(kafka.address)))));
    all.add(
        new Comparison(
            "5 ms of work, 4 partitions, 1,000 keys",
            WORKERS * 1000 / HANDLER_DURATION.toMillis(),
            1_000,
            HANDLER_DURATION,
            List.of(
                NamedContestant.baseline(parallel, this::openParallelConsumer),
                new NamedContestant<>(
                    "ceiling: 64 threads that wait 5 ms",
                    parallel,
                    InMemoryBaselineConsumer.opener(WORKERS)),
                new NamedContestant<>(
                    "hand-written, 64 ordered workers",
                    parallel,
                    OrderedWorkersKafkaConsumer.opener(kafka.address, WORKERS)),
                new NamedContestant<>(
                    "Bowline, 64 handlers",
                    parallel,
                    BowlineConsumerAdapter.opener(kafka.address, WORKERS)))));
    return all;
  }

  private ConsumerUnderTest openParallelConsumer(ConsumeBenchmarkTask task) throws Exception {
    ConsumeBenchmarkTask.Source source = task.topicAndGroup;
    return new ParallelConsumerAdapter(
            kafka.bootstrapServers,
            source.topic(),
            source.group(),
            WORKERS,
            _ -> task.handleOneMessage())
        ::close;
  }

  @Override
  public ConsumeBenchmarkTask.Source prepareMessages(
      Comparison comparison,
      NamedContestant<ConsumerUnderTest.Opener> reader,
      PreloadedMessages fill) {
    String topic = topics.computeIfAbsent(fill, _ -> createFilledTopic(comparison, fill));
    return new ConsumeBenchmarkTask.Source(topic, topic + "-" + nextGroupNumber++);
  }

  private String createFilledTopic(Comparison comparison, PreloadedMessages fill) {
    String topic = "to-read-" + Long.toString(System.nanoTime(), 36);
    kafka
        .bowline
        .admin()
        .ensure(TopicSpec.of(topic).lanes(comparison.handlerDuration().isZero() ? 8 : 4));
    fill.sendToTopic(kafka.bowline, topic);
    return topic;
  }

  @Override
  public void close() {
    kafka.close();
  }
}
