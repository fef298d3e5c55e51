// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.ParallelConsumerAdapter;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.servers.LatencyProxy;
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
final class KafkaConsumeFixture implements ConsumeBenchmarkFixture {
  private static final String SPRING_LABEL = "Spring";
  private static final String AUTO_COMMIT_LABEL = "bare, automatic commits";
  private static final int WORKERS = 64;
  private static final Duration HANDLER_DURATION = Duration.ofMillis(5);

  private final KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();
  private final List<LatencyProxy> latencyProxies = new ArrayList<>();
  private final Map<PreloadedMessages, String> topics = new HashMap<>();
  private final HikariDataSource gapStorePool = new HikariDataSource();
  private @Nullable BenchmarkDatabase database;
  private int nextGroupNumber;

  @Override
  public String title() {
    return kafka.title;
  }

  @Override
  public List<Comparison> comparisons() throws IOException {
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
                    AUTO_COMMIT_LABEL, PlainKafkaConsumerAdapter.opener(kafka.address, true)),
                new NamedContestant<>(
                    "bare, commitSync per poll",
                    AUTO_COMMIT_LABEL,
                    PlainKafkaConsumerAdapter.opener(kafka.address, false)),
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
                    "Bowline, 64 handlers",
                    parallel,
                    BowlineConsumerAdapter.opener(kafka.address, WORKERS)))));
    if (LatencyProxy.isLocal(kafka.address)) {
      all.addAll(comparisonsWithLatency());
    }
    return all;
  }

  private List<Comparison> comparisonsWithLatency() throws IOException {
    String near = startLatencyProxy(kafka.address, 2);
    String far = startLatencyProxy(kafka.address, 20);
    return List.of(
        new Comparison(
            "2 ms away, nothing to do",
            120_000,
            10_000,
            Duration.ZERO,
            List.of(
                NamedContestant.baseline(SPRING_LABEL, SpringConsumerAdapters.kafka(near)),
                new NamedContestant<>(
                    AUTO_COMMIT_LABEL, SPRING_LABEL, PlainKafkaConsumerAdapter.opener(near, true)),
                new NamedContestant<>(
                    "Bowline", SPRING_LABEL, BowlineConsumerAdapter.opener(near)))),
        new Comparison(
            "a gap store, 2 ms from both servers",
            300_000,
            10_000,
            Duration.ZERO,
            List.of(
                NamedContestant.baseline("Bowline", BowlineConsumerAdapter.opener(near)),
                new NamedContestant<>(
                    "Bowline, gap store", "Bowline", task -> openReaderWithGapStore(near, task)))),
        new Comparison(
            "20 ms away, nothing to do",
            120_000,
            10_000,
            Duration.ZERO,
            List.of(
                NamedContestant.baseline(
                    AUTO_COMMIT_LABEL, PlainKafkaConsumerAdapter.opener(far, true)),
                new NamedContestant<>(
                    "Bowline", AUTO_COMMIT_LABEL, BowlineConsumerAdapter.opener(far)))));
  }

  private ConsumerUnderTest openReaderWithGapStore(String address, ConsumeBenchmarkTask task)
      throws Exception {
    if (database == null) {
      database = BenchmarkDatabase.startDurablePostgres(1);
      gapStorePool.setJdbcUrl(startLatencyProxy(database.address(), 2));
    }
    return BowlineConsumerAdapter.opener(
            address, consumer -> consumer.gapStore(JdbcGapStore.in(gapStorePool)))
        .open(task);
  }

  private String startLatencyProxy(String server, int roundTripMillis) throws IOException {
    LatencyProxy link = new LatencyProxy(server, Duration.ofMillis(roundTripMillis));
    latencyProxies.add(link);
    return link.address();
  }

  private ConsumerUnderTest openParallelConsumer(ConsumeBenchmarkTask task) throws Exception {
    ConsumeBenchmarkTask.Source source = task.topicAndGroup;
    return new ParallelConsumerAdapter(
            kafka.bootstrapServers,
            source.topic(),
            source.group(),
            WORKERS,
            body -> task.handleOneMessage())
        ::close;
  }

  @Override
  public ConsumeBenchmarkTask.Source prepareMessages(
      Comparison comparison,
      NamedContestant<ConsumerUnderTest.Opener> reader,
      PreloadedMessages fill) {
    String topic = topics.computeIfAbsent(fill, fresh -> createFilledTopic(comparison, fill));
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
  public void close() throws IOException {
    gapStorePool.close();
    if (database != null) {
      database.close();
    }
    for (LatencyProxy link : latencyProxies) {
      link.close();
    }
    kafka.close();
  }
}
