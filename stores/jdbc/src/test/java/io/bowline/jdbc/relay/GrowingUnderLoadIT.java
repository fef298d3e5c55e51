// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.gap.JournalMember;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Growth;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A Kafka topic gets 8 and then 16 partitions under 2,000 messages a second, half of them from an
 * outbox in PostgreSQL, while processes of members and relays are killed.
 */
@Tag("long")
final class GrowingUnderLoadIT {
  private static final int KEYS = 500;
  private static final int BATCH = 50;
  private static final Duration BATCH_EVERY = Duration.ofMillis(50);

  /** A key that is in lane 0 of 4, in lane 4 of 8 and in lane 12 of 16. */
  private static final String FAILING =
      IntStream.range(0, KEYS)
          .mapToObj(i -> "plain-" + i)
          .filter(key -> Lanes.of(key, 16) == 12)
          .findFirst()
          .orElseThrow();

  /** Six of the intervals at which these producers check. */
  private static final Duration SETTLE = Duration.ofSeconds(12);

  private final String topic = "growing-" + UUID.randomUUID();
  private final String address =
      Servers.kafka().address()
          + "?metadata.max.age.ms=2000&session.timeout.ms=6000&heartbeat.interval.ms=500";
  private final BrokerServer server = TestDatabases.POSTGRESQL.server();
  private final HikariDataSource database = TestDatabases.pool(server);
  private final Bowline bowline = Patience.connect(address);
  private final Deque<Process> members = new ArrayDeque<>();
  private final Deque<RelayProcess> relays = new ArrayDeque<>();
  private final Map<String, Integer> sent = new ConcurrentHashMap<>();
  private final AtomicLong slowestSend = new AtomicLong();
  private final AtomicInteger highestLane = new AtomicInteger();
  private final List<Throwable> failedSends = new CopyOnWriteArrayList<>();
  private final ScheduledExecutorService senders = Executors.newScheduledThreadPool(2);
  @TempDir private Path folder;

  /** What the group did with the messages. */
  private record Journal(
      Map<String, Set<Integer>> handled, Set<String> overtaken, List<String> gaps, int[] byLane) {
    long count() {
      return handled.values().stream().mapToLong(Set::size).sum();
    }
  }

  @AfterEach
  void close() {
    senders.shutdownNow();
    members.forEach(Process::destroyForcibly);
    relays.forEach(RelayProcess::kill);
    bowline.close();
    database.close();
  }

  @Test
  void growingKeepsTheOrderOfEveryKey() throws Exception {
    Journal journal =
        story(lanes -> {
          AtomicBoolean killed = new AtomicBoolean();
          bowline
              .admin()
              .grow(
                  topic,
                  lanes,
                  SETTLE,
                  (growth, _) -> {
                    if (growth.state() == Growth.State.MOVING && !killed.getAndSet(true)) {
                      killAndReplace();
                    }
                  });
        });
    assertEquals(Set.of(), journal.overtaken);
  }

  @Test
  void addingPartitionsByKafkasOwnRequestDoesNot() throws Exception {
    String hosts = Servers.kafka().address().substring("kafka://".length());
    try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", hosts))) {
      Journal journal =
          story(lanes -> {
            admin
                .createPartitions(Map.of(topic, NewPartitions.increaseTo(lanes)))
                .all()
                .toCompletionStage()
                .toCompletableFuture()
                .join();
            killAndReplace();
          });
      assertNotEquals(Set.of(), journal.overtaken);
    }
  }

  /** Checks that nothing is lost, and that no gap is reported. */
  private Journal story(IntConsumer moreLanes) throws Exception {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of(topic).lanes(4));
    for (int i = 0; i < 2; i++) {
      replace();
    }
    relays.forEach(RelayProcess::awaitStarted);
    ReliableProducer producer = bowline.producer("shop").open();
    JdbcOutbox outbox = JdbcOutbox.in(database, topic).keySequences(topic);
    long began = System.nanoTime();
    repeat("plain-", batch -> batch.forEach(message -> send(producer, message)));
    repeat("outbox-", batch -> append(outbox, batch));
    for (int lanes : List.of(8, 16)) {
      awaitCatchingUp();
      Path failing =
          JournalMember.failing(folder.resolve("journal"), FAILING, Lanes.of(FAILING, lanes / 2));
      Files.createFile(failing);
      int before = sent.getOrDefault(FAILING, 0);
      Patience.until("the key has a backlog", () -> sent.getOrDefault(FAILING, 0) > before + 1);
      moreLanes.accept(lanes);
      Patience.until("the producer has moved", () -> highestLane.get() == lanes - 1);
      int handled = journal().byLane[lanes - 1];
      Patience.until(
          "another new lane is read", () -> journal().byLane[lanes - 1] > handled + 1_000);
      Files.delete(failing);
    }
    awaitCatchingUp();
    senders.shutdown();
    assertTrue(senders.awaitTermination(Patience.limit().toSeconds(), TimeUnit.SECONDS));
    double seconds = (System.nanoTime() - began) / 1e9;
    producer.close();
    awaitCatchingUp();

    Journal journal = journal();
    System.out.printf(
        Locale.ROOT,
        "[bowline] %d messages, %.0f a second; the slowest send took %d ms; %d keys out of order%n",
        sentCount(),
        sentCount() / seconds,
        TimeUnit.NANOSECONDS.toMillis(slowestSend.get()),
        journal.overtaken.size());
    assertEquals(List.of(), failedSends);
    sent.forEach((key, count) ->
        assertEquals(count, journal.handled.getOrDefault(key, Set.of()).size(), key));
    assertEquals(List.of(), journal.gaps);
    return journal;
  }

  private void repeat(String prefix, Consumer<List<Message>> way) {
    Random random = new Random(prefix.hashCode());
    Runnable batch =
        () -> {
          List<Message> messages = new ArrayList<>();
          for (int i = 0; i < BATCH; i++) {
            String key = prefix + random.nextInt(KEYS);
            messages.add(Message.to(topic).key(key).text("" + sent.merge(key, 1, Integer::sum)));
          }
          way.accept(messages);
        };
    var _ = senders.scheduleAtFixedRate(batch, 0, BATCH_EVERY.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void send(ReliableProducer producer, Message message) {
    long began = System.nanoTime();
    var _ =
        producer
            .send(message)
            .whenComplete((receipt, failure) -> {
              slowestSend.accumulateAndGet(System.nanoTime() - began, Math::max);
              if (failure == null) {
                highestLane.accumulateAndGet(receipt.lane(), Math::max);
              } else {
                failedSends.add(failure);
              }
            });
  }

  private void append(JdbcOutbox outbox, List<Message> batch) {
    try {
      outbox.inTransaction(connection -> outbox.append(connection, batch));
    } catch (Exception e) {
      failedSends.add(e);
    }
  }

  private void killAndReplace() {
    members.remove().destroyForcibly().onExit().join();
    relays.remove().kill();
    replace();
  }

  private void replace() {
    members.add(
        JournalMember.start(
            address, topic, folder.resolve("journal"), folder.resolve("members.log")));
    relays.add(
        RelayProcess.start(
            folder.resolve("relays.log").toFile(), address, server.address(), topic));
  }

  private long sentCount() {
    return sent.values().stream().mapToLong(Integer::longValue).sum();
  }

  /** Waits until the group has handled as many messages as were sent so far. */
  private void awaitCatchingUp() {
    long wanted = Math.max(sentCount(), 10_000);
    Patience.until(
        "the group has handled " + wanted,
        () -> journal().count() >= wanted,
        () -> journal().count());
  }

  private Journal journal() {
    Journal journal = new Journal(new HashMap<>(), new TreeSet<>(), new ArrayList<>(), new int[16]);
    for (String line : lines()) {
      if (line.startsWith(JournalMember.GAP)) {
        journal.gaps.add(line);
        continue;
      }
      String[] fields = line.split(" ", -1);
      String key = fields[0];
      int number = Integer.parseInt(fields[1]);
      journal.byLane[Integer.parseInt(fields[2])]++;
      Set<Integer> handled = journal.handled.computeIfAbsent(key, _ -> new HashSet<>());
      if (handled.add(number) && number != handled.size()) {
        journal.overtaken.add(key);
      }
    }
    return journal;
  }

  /** Without a last line that is being written. */
  private List<String> lines() {
    try {
      Path file = folder.resolve("journal");
      String text = Files.exists(file) ? Files.readString(file) : "";
      return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
