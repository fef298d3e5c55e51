// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.ParallelConsumer;
import io.bowline.benchmarks.servers.Database;
import io.bowline.benchmarks.servers.Distance;
import io.bowline.benchmarks.servers.Kafka;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One Kafka broker. Each turn reads the same log with a new group. */
final class KafkaReadFixture implements ReadFixture {
  private static final String SPRING = "Spring";
  private static final String AUTOMATIC = "bare, automatic commits";
  private static final int WORKERS = 64;
  private static final Duration WORK = Duration.ofMillis(5);

  private final Kafka kafka = new Kafka();
  private final List<Distance> links = new ArrayList<>();
  private final Map<Fill, String> topics = new HashMap<>();
  private final HikariDataSource pool = new HikariDataSource();
  private @Nullable Database database;
  private int turn;

  @Override
  public String title() {
    return kafka.title;
  }

  @Override
  public List<Discipline> disciplines() throws IOException {
    String parallel = "Parallel Consumer, 64";
    List<Discipline> all = new ArrayList<>();
    all.add(
        new Discipline(
            "nothing to do, 8 partitions, 10,000 keys",
            300_000,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.yardstick(SPRING, SpringReaders.kafka(kafka.address)),
                new Entry<>(
                    "bare, commitSync per poll",
                    SPRING,
                    BareKafkaReader.opener(kafka.address, false)),
                new Entry<>(AUTOMATIC, SPRING, BareKafkaReader.opener(kafka.address, true)),
                new Entry<>("Bowline", SPRING, BowlineReader.opener(kafka.address)))));
    all.add(
        new Discipline(
            "5 ms of work, 4 partitions, 1,000 keys",
            WORKERS * 1000 / WORK.toMillis(),
            1_000,
            WORK,
            List.of(
                Entry.yardstick(parallel, this::parallelConsumer),
                new Entry<>(
                    "ceiling: 64 threads that wait 5 ms", parallel, Ceiling.opener(WORKERS)),
                new Entry<>(
                    "Bowline, 64 handlers",
                    parallel,
                    BowlineReader.opener(kafka.address, WORKERS)))));
    if (Distance.isLocal(kafka.address)) {
      all.addAll(atDistances());
    }
    return all;
  }

  private List<Discipline> atDistances() throws IOException {
    String near = away(kafka.address, 2);
    String far = away(kafka.address, 20);
    return List.of(
        new Discipline(
            "2 ms away, nothing to do",
            120_000,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.yardstick(SPRING, SpringReaders.kafka(near)),
                new Entry<>(AUTOMATIC, SPRING, BareKafkaReader.opener(near, true)),
                new Entry<>("Bowline", SPRING, BowlineReader.opener(near)))),
        new Discipline(
            "a gap store, 2 ms from both servers",
            300_000,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.yardstick("Bowline", BowlineReader.opener(near)),
                new Entry<>("Bowline, gap store", "Bowline", task -> withGapStore(near, task)))),
        new Discipline(
            "20 ms away, nothing to do",
            120_000,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.yardstick(AUTOMATIC, BareKafkaReader.opener(far, true)),
                new Entry<>("Bowline", AUTOMATIC, BowlineReader.opener(far)))));
  }

  private Reader withGapStore(String address, Task task) throws Exception {
    if (database == null) {
      database = Database.forOutbox(1);
      pool.setJdbcUrl(away(database.address(), 2));
    }
    return BowlineReader.opener(address, consumer -> consumer.gapStore(JdbcGapStore.in(pool)))
        .open(task);
  }

  private String away(String server, int millis) throws IOException {
    Distance link = new Distance(server, Duration.ofMillis(millis));
    links.add(link);
    return link.address();
  }

  private Reader parallelConsumer(Task task) throws Exception {
    Task.Source source = task.source;
    return new ParallelConsumer(
            kafka.hosts, source.topic(), source.group(), WORKERS, body -> task.handle())
        ::close;
  }

  @Override
  public Task.Source source(Discipline discipline, Entry<Reader.Opener> reader, Fill fill) {
    String topic = topics.computeIfAbsent(fill, fresh -> filled(discipline, fill));
    return new Task.Source(topic, topic + "-" + turn++);
  }

  private String filled(Discipline discipline, Fill fill) {
    String topic = "to-read-" + Long.toString(System.nanoTime(), 36);
    kafka.bowline.admin().ensure(TopicSpec.of(topic).lanes(discipline.work().isZero() ? 8 : 4));
    fill.into(kafka.bowline, topic);
    return topic;
  }

  @Override
  public void close() throws IOException {
    pool.close();
    if (database != null) {
      database.close();
    }
    for (Distance link : links) {
      link.close();
    }
    kafka.close();
  }
}
