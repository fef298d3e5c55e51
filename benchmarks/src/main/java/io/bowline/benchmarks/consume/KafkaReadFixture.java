// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.ParallelConsumer;
import io.bowline.benchmarks.servers.Kafka;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One Kafka broker. Each turn reads the same log with a new group. */
final class KafkaReadFixture implements ReadFixture {
  private static final int WORKERS = 64;
  private static final Duration WORK = Duration.ofMillis(5);

  private final Kafka kafka = new Kafka();
  private final Map<String, String> topics = new HashMap<>();
  private int turn;

  @Override
  public String title() {
    return kafka.title;
  }

  @Override
  public List<Discipline> disciplines() {
    String bare = "bare, commitSync per poll";
    String ceiling = "ceiling: 64 threads that wait 5 ms";
    return List.of(
        new Discipline(
            "nothing to do, 8 partitions, 10,000 keys",
            500_000,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.yardstick(bare, BareKafkaReader.opener(kafka)),
                new Entry<>("Bowline, 1 handler", bare, BowlineReader.opener(kafka.address, 1)),
                new Entry<>(
                    "Bowline, 64 handlers", bare, BowlineReader.opener(kafka.address, WORKERS)),
                new Entry<>("Parallel Consumer, 64", bare, this::parallelConsumer))),
        new Discipline(
            "5 ms of work, 4 partitions, 1,000 keys",
            WORKERS * 1000 / WORK.toMillis(),
            1_000,
            WORK,
            List.of(
                Entry.yardstick(ceiling, Ceiling.opener(WORKERS)),
                new Entry<>(
                    "Bowline, 64 handlers", ceiling, BowlineReader.opener(kafka.address, WORKERS)),
                new Entry<>("Parallel Consumer, 64", ceiling, this::parallelConsumer))));
  }

  private Reader parallelConsumer(Task task) throws Exception {
    Task.Source source = task.source;
    return new ParallelConsumer(
            kafka.hosts, source.topic(), source.group(), WORKERS, body -> task.handle())
        ::close;
  }

  @Override
  public Task.Source source(Discipline discipline, Entry<Reader.Opener> reader, Fill fill) {
    String topic =
        topics.computeIfAbsent(discipline.name() + fill.size(), fresh -> filled(discipline, fill));
    return new Task.Source(topic, "readers-" + turn++);
  }

  private String filled(Discipline discipline, Fill fill) {
    String topic = "to-read-" + topics.size();
    kafka.bowline.admin().ensure(TopicSpec.of(topic).lanes(discipline.work().isZero() ? 8 : 4));
    fill.into(kafka.bowline, topic);
    return topic;
  }

  @Override
  public void close() {
    kafka.close();
  }
}
