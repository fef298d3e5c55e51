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

/**
 * The Kafka broker for consumer benchmarks. Each measurement reads the same log with a new group.
 */
final class KafkaReadFixture implements ReadFixture {
  private static final String SPRING_LABEL = "Spring";
  private static final String AUTO_COMMIT_LABEL = "bare, automatic commits";
  private static final int WORKERS = 64;
  private static final Duration HANDLER_DURATION = Duration.ofMillis(5);

  private final Kafka kafka = new Kafka();
  private final List<Distance> latencyProxies = new ArrayList<>();
  private final Map<Fill, String> topics = new HashMap<>();
  private final HikariDataSource gapStorePool = new HikariDataSource();
  private @Nullable Database database;
  private int nextGroupNumber;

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
                Entry.baseline(SPRING_LABEL, SpringReaders.kafka(kafka.address)),
                new Entry<>(
                    "bare, commitSync per poll",
                    SPRING_LABEL,
                    BareKafkaReader.opener(kafka.address, false)),
                new Entry<>(
                    AUTO_COMMIT_LABEL, SPRING_LABEL, BareKafkaReader.opener(kafka.address, true)),
                new Entry<>("Bowline", SPRING_LABEL, BowlineReader.opener(kafka.address)))));
    all.add(
        new Discipline(
            "5 ms of work, 4 partitions, 1,000 keys",
            WORKERS * 1000 / HANDLER_DURATION.toMillis(),
            1_000,
            HANDLER_DURATION,
            List.of(
                Entry.baseline(parallel, this::openParallelConsumer),
                new Entry<>(
                    "ceiling: 64 threads that wait 5 ms", parallel, Ceiling.opener(WORKERS)),
                new Entry<>(
                    "Bowline, 64 handlers",
                    parallel,
                    BowlineReader.opener(kafka.address, WORKERS)))));
    if (Distance.isLocal(kafka.address)) {
      all.addAll(disciplinesWithLatency());
    }
    return all;
  }

  private List<Discipline> disciplinesWithLatency() throws IOException {
    String near = startLatencyProxy(kafka.address, 2);
    String far = startLatencyProxy(kafka.address, 20);
    return List.of(
        new Discipline(
            "2 ms away, nothing to do",
            120_000,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.baseline(SPRING_LABEL, SpringReaders.kafka(near)),
                new Entry<>(AUTO_COMMIT_LABEL, SPRING_LABEL, BareKafkaReader.opener(near, true)),
                new Entry<>("Bowline", SPRING_LABEL, BowlineReader.opener(near)))),
        new Discipline(
            "a gap store, 2 ms from both servers",
            300_000,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.baseline("Bowline", BowlineReader.opener(near)),
                new Entry<>(
                    "Bowline, gap store", "Bowline", task -> openReaderWithGapStore(near, task)))),
        new Discipline(
            "20 ms away, nothing to do",
            120_000,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.baseline(AUTO_COMMIT_LABEL, BareKafkaReader.opener(far, true)),
                new Entry<>("Bowline", AUTO_COMMIT_LABEL, BowlineReader.opener(far)))));
  }

  private Reader openReaderWithGapStore(String address, Task task) throws Exception {
    if (database == null) {
      database = Database.startDurablePostgres(1);
      gapStorePool.setJdbcUrl(startLatencyProxy(database.address(), 2));
    }
    return BowlineReader.opener(
            address, consumer -> consumer.gapStore(JdbcGapStore.in(gapStorePool)))
        .open(task);
  }

  private String startLatencyProxy(String server, int roundTripMillis) throws IOException {
    Distance link = new Distance(server, Duration.ofMillis(roundTripMillis));
    latencyProxies.add(link);
    return link.address();
  }

  private Reader openParallelConsumer(Task task) throws Exception {
    Task.Source source = task.topicAndGroup;
    return new ParallelConsumer(
            kafka.bootstrapServers,
            source.topic(),
            source.group(),
            WORKERS,
            body -> task.handleOneMessage())
        ::close;
  }

  @Override
  public Task.Source prepareMessages(
      Discipline discipline, Entry<Reader.Opener> reader, Fill fill) {
    String topic = topics.computeIfAbsent(fill, fresh -> createFilledTopic(discipline, fill));
    return new Task.Source(topic, topic + "-" + nextGroupNumber++);
  }

  private String createFilledTopic(Discipline discipline, Fill fill) {
    String topic = "to-read-" + Long.toString(System.nanoTime(), 36);
    kafka
        .bowline
        .admin()
        .ensure(TopicSpec.of(topic).lanes(discipline.handlerDuration().isZero() ? 8 : 4));
    fill.sendToTopic(kafka.bowline, topic);
    return topic;
  }

  @Override
  public void close() throws IOException {
    gapStorePool.close();
    if (database != null) {
      database.close();
    }
    for (Distance link : latencyProxies) {
      link.close();
    }
    kafka.close();
  }
}
