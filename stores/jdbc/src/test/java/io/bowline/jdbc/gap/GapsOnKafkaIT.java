// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.gap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a group on a real Kafka has completed, kept in a real PostgreSQL. */
final class GapsOnKafkaIT {
  private static final String GROUP = "billing";

  private final String topic = "gaps-" + UUID.randomUUID();
  private final List<Gap> gaps = new CopyOnWriteArrayList<>();
  private final Set<String> handled = ConcurrentHashMap.newKeySet();
  private final AtomicInteger failures = new AtomicInteger();
  private BrokerServer server;
  private HikariDataSource database;
  private Bowline bowline;
  private ReliableProducer producer;
  private int sent;

  /** Counts what fails. */
  private record Counting(GapStore behind, AtomicInteger failures) implements GapStore {
    @Override
    public Claim claim(GroupLane lane) {
      return behind.claim(lane);
    }

    @Override
    public boolean save(Claim claim, List<ChainState> changed) {
      try {
        return behind.save(claim, changed);
      } catch (RuntimeException failure) {
        failures.incrementAndGet();
        throw failure;
      }
    }

    @Override
    public Map<Integer, List<ChainState>> read(String topic, String group) {
      return behind.read(topic, group);
    }
  }

  @BeforeEach
  void open() {
    server = LocalPostgres.startNew();
    database = TestDatabases.pool(server);
    JdbcSchema.of(database).create();
    bowline = Patience.connect(Servers.kafka().address());
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(GROUP));
    producer = bowline.producer("shop").open();
  }

  @AfterEach
  void close() {
    bowline.close();
    database.close();
    server.close();
  }

  private void send(int more) {
    for (int i = 0; i < more; i++) {
      sent++;
      producer.send(Message.to(topic).key("user-7").text("" + sent)).join();
    }
  }

  private ReliableConsumer start() {
    return bowline
        .consumer(topic, GROUP)
        .gapStore(new Counting(JdbcGapStore.in(database), failures))
        .onGap(gaps::add)
        .start(message -> handled.add(message.text()));
  }

  /** The broker's account of a loss is reported too if the next message takes long. */
  private static boolean isNumbered(Gap gap) {
    return gap.cause() == Gap.Cause.UNKNOWN;
  }

  private long notAcknowledged() {
    return bowline.admin().backlog(topic, GROUP).messages();
  }

  /** All records of the only lane that were written so far. */
  private void deleteRecords() throws Exception {
    String hosts = Servers.kafka().address().replace("kafka://", "");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", hosts))) {
      var deleted =
          admin.deleteRecords(
              Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(sent)));
      deleted.all().get();
    }
  }

  @Test
  void recordsDeletedWhileNoMemberRunsAreNamedByTheNext() throws Exception {
    try (var _ = start()) {
      send(5);
      Patience.until("all are acknowledged", () -> handled.size() == 5 && notAcknowledged() == 0);
    }
    send(3);
    deleteRecords();
    try (var _ = start()) {
      send(4);
      Patience.until("the gap is named", () -> gaps.stream().anyMatch(GapsOnKafkaIT::isNumbered));
    }
    List<Long> named =
        gaps.stream()
            .filter(GapsOnKafkaIT::isNumbered)
            .flatMap(gap -> LongStream.rangeClosed(gap.from(), gap.to()).boxed())
            .toList();
    assertEquals(List.of(6L, 7L, 8L), named, gaps::toString);
  }

  @Test
  @Tag("long")
  void whileTheDatabaseIsAwayNothingIsAcknowledgedAndThenAllIs() {
    try (ReliableConsumer consumer = start()) {
      send(5);
      Patience.until("all are acknowledged", () -> handled.size() == 5 && notAcknowledged() == 0);
      server.kill();
      send(5);
      Patience.until("all are handled", () -> handled.size() == 10);
      // After a failed save the store is only probed, until it answers again.
      Patience.until("a save fails", () -> failures.get() > 0);
      Patience.until("it is reported", () -> consumer.health().status() == Health.Status.DEGRADED);
      assertEquals(5, notAcknowledged());
      server.start();
      Patience.until("all are acknowledged", () -> notAcknowledged() == 0);
    }
    assertEquals(List.of(), gaps);
  }
}
