// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.engine.AtRisk;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.durable.SimulatedDisk.Moment;
import io.bowline.jdbc.engine.durable.H2FileDataSource;
import io.bowline.message.Message;
import io.bowline.message.engine.StampCodec;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Records a durable producer on a {@link SimulatedDisk}, and opens the files that a power failure
 * could have left. The seed chooses the moments and the lost blocks, but not how threads
 * interleave.
 *
 * <p>Each file is recovered, and its rows and counters are compared. Some are then used by a
 * producer, which delivers their messages and suffers a second failure.
 */
@ExtendWith(Seed.class)
final class PowerFailureTest {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");
  private static final int FILES_PER_PHASE = LONG ? 50 : 2;
  private static final int FILES_PER_RESTART = LONG ? 25 : 12;
  private static final int FILES_PER_PHASE_OF_RESTART = LONG ? 3 : 1;
  private static final String TOPIC = "orders";

  /** The name of a topic whose keys are forgotten, and of its only key. */
  private static final String FORGOTTEN = "forgotten";

  private final Random random = new Random(Seed.value());
  private final List<String> faults = new ArrayList<>();
  private boolean forced;
  private int bodyBytes;
  private int files;

  @TempDir private Path folder;

  private enum Phase {
    OPENING,
    OUTAGE,
    COMPACTION,
    DRAIN,
    FORGETTING,
    CLOSING
  }

  /** For each key, the last number whose send has returned, and the last that the broker has. */
  private record Progress(Phase phase, Map<String, Long> accepted, Map<String, Long> delivered) {}

  @ParameterizedTest(name = "forced {0}, {1} threads, {2} bytes")
  @CsvSource({"true, 1, 200", "true, 16, 20000", "false, 1, 200"})
  void acceptedMessagesSurviveWholeAndInOrder(boolean forced, int threads, int bodyBytes)
      throws Exception {
    this.forced = forced;
    this.bodyBytes = bodyBytes;
    Run run = new Run(new byte[0], Map.of(), Map.of());
    run.recordAllPhases(threads);
    List<Moment<Progress>> moments = run.chooseMoments(FILES_PER_PHASE);
    for (int i = 0; i < moments.size(); i++) {
      Moment<Progress> moment = moments.get(i);
      byte[] content = run.disk.fileAfterFailure(moment, forced, random);
      Optional<Map<String, Long>> counters = run.checkFile(moment, content);
      if (counters.isPresent() && i % FILES_PER_RESTART == 3) {
        Run second = new Run(content, counters.get(), moment.state().delivered());
        second.recordRestart();
        for (Moment<Progress> again : second.chooseMoments(FILES_PER_PHASE_OF_RESTART)) {
          second.checkFile(again, second.disk.fileAfterFailure(again, forced, random));
        }
      }
    }
    LoggerFactory.getLogger(getClass()).info("{} of {} files were wrong", faults.size(), files);
    assertEquals(List.of(), faults);
  }

  @Tag("long")
  @ParameterizedTest(name = "forced {0}, {1} threads, {2} bytes")
  @CsvSource({"true, 16, 200", "true, 1, 20000", "false, 16, 20000"})
  void theySurviveUnderOtherLoads(boolean forced, int threads, int bodyBytes) throws Exception {
    acceptedMessagesSurviveWholeAndInOrder(forced, threads, bodyBytes);
  }

  @Tag("long")
  @ParameterizedTest(name = "forced {0}")
  @ValueSource(booleans = {true, false})
  void aBacklogSurvivesTheCompactionAtItsClose(boolean forced) throws Exception {
    this.forced = forced;
    this.bodyBytes = 200;
    Run run = new Run(new byte[0], Map.of(), Map.of());
    run.recordCloseInOutage();
    assertTrue(run.hasCompacted);
    for (Moment<Progress> moment : run.chooseMoments(FILES_PER_PHASE)) {
      run.checkFile(moment, run.disk.fileAfterFailure(moment, forced, random));
    }
    assertEquals(List.of(), faults);
  }

  private byte[] body(String id) {
    byte[] body = new byte[bodyBytes];
    new Random(id.hashCode()).nextBytes(body);
    return body;
  }

  /** Checks that a message is whole, and skips no number of its key. */
  private void checkNext(Map<String, Long> last, String key, long number, String id, byte[] body) {
    assertEquals(key + "/" + number, id);
    assertArrayEquals(body(id), body, id);
    assertTrue(number <= last.getOrDefault(key, 0L) + 1, id + " follows " + last.get(key));
    last.merge(key, number, Math::max);
  }

  private static Map<String, Long> readCounters(Connection connection) throws SQLException {
    Map<String, Long> counters = new HashMap<>();
    try (Statement statement = connection.createStatement();
        ResultSet rows =
            statement.executeQuery("select key_name, last_number from bowline_key_sequence")) {
      while (rows.next()) {
        counters.put(rows.getString(1), rows.getLong(2));
      }
    }
    return counters;
  }

  /** One process, from opening its file to closing it. */
  private final class Run {
    private final Path database = folder.resolve("shop-" + UUID.randomUUID());
    private final ObservedFile file = new ObservedFile(database);
    private final InMemoryBroker broker = InMemoryBroker.named("power-" + UUID.randomUUID());
    private final Map<String, Long> accepted;
    private final Map<String, Long> delivered;
    private final Map<String, Long> deliveredBefore;
    private final SimulatedDisk<Progress> disk;
    private volatile Phase phase = Phase.OPENING;
    private volatile boolean hasCompacted;

    Run(byte[] content, Map<String, Long> stored, Map<String, Long> deliveredBefore)
        throws IOException {
      this.accepted = new ConcurrentHashMap<>(stored);
      this.delivered = new ConcurrentHashMap<>(deliveredBefore);
      this.deliveredBefore = deliveredBefore;
      if (content.length > 0) {
        Files.write(file.path, content);
      }
      this.disk = new SimulatedDisk<>(file, content, this::progress);
      try (Bowline bowline = Bowline.connect(broker.address())) {
        bowline.admin().ensure(TopicSpec.of(TOPIC));
        bowline.admin().ensure(TopicSpec.of(FORGOTTEN));
      }
      broker.failMatching(message -> {
        if (message.key() != null) {
          delivered.merge(message.key(), keyNumber(message), Math::max);
        }
        return false;
      });
    }

    private static long keyNumber(Outgoing message) {
      String stamp = Objects.requireNonNull(message.headers().get(StampCodec.HEADER));
      return StampCodec.read(stamp).orElseThrow().keyNumber().orElseThrow().sequence();
    }

    private Progress progress() {
      if ((phase == Phase.COMPACTION || phase == Phase.CLOSING) && ObservedFile.isCompacting()) {
        hasCompacted = true;
      }
      return new Progress(phase, Map.copyOf(accepted), Map.copyOf(delivered));
    }

    private DurableProducer open() {
      DurableProducer producer =
          DurableProducer.at(database, "shop")
              .forced(forced)
              .forgetKeys(FORGOTTEN, Duration.ofMillis(100))
              .open(() -> {
                if (phase.compareTo(Phase.DRAIN) < 0) {
                  throw new IllegalStateException("The broker is away");
                }
                return Bowline.connect(broker.address());
              });
      phase = Phase.OUTAGE;
      return producer;
    }

    void recordAllPhases(int threads) throws Exception {
      try (file;
          DurableProducer producer = open()) {
        growFile(producer, threads);
        phase = Phase.COMPACTION;
        ObservedFile.setRetention(producer, SimulatedDisk.WRITE_BACK);
        if (bodyBytes < 1_000) { // large messages leave too little free space
          Patience.until("it compacts", () -> hasCompacted);
        }
        send(producer, threads, 96 / threads);
        drain(producer, threads, 64 / threads);
        phase = Phase.FORGETTING;
        sendNext(producer, FORGOTTEN, FORGOTTEN);
        Patience.until("the key is forgotten", () -> !hasCounter(producer, FORGOTTEN));
        broker.failMatching(_ -> false);
        broker.limitMessages(1); // parks the keys, so that closing has messages to move
        send(producer, threads, 16 / threads);
        phase = Phase.CLOSING;
      }
    }

    void recordCloseInOutage() throws Exception {
      try (file;
          DurableProducer producer = open()) {
        growFile(producer, 1);
        phase = Phase.CLOSING;
      }
    }

    private void growFile(DurableProducer producer, int threads) throws Exception {
      ObservedFile.setRetention(producer, Duration.ofHours(1));
      while (file.size() < 3 << 20) {
        send(producer, threads, 2);
      }
    }

    void recordRestart() throws IOException {
      try (file;
          DurableProducer producer = open()) {
        producer.outbox().parked(100).forEach(key -> producer.outbox().unpark(key.token()));
        send(producer, 1, 10);
        drain(producer, 1, 2);
        phase = Phase.CLOSING;
      }
      Files.delete(file.path);
      Map<String, Long> arrived = new HashMap<>(deliveredBefore);
      for (String topic : List.of(TOPIC, FORGOTTEN)) {
        for (Outgoing message : broker.stored(topic)) {
          if (message.key() != null) {
            checkNext(
                arrived, message.key(), keyNumber(message), message.messageId(), message.body());
          }
        }
        broker.lose(topic, _ -> true); // a named broker stays in memory
      }
      assertReached(accepted, arrived, "messages");
    }

    private static boolean hasCounter(DurableProducer producer, String key) {
      return assertDoesNotThrow(
              () -> producer.outbox().inTransaction(PowerFailureTest::readCounters))
          .containsKey(key);
    }

    private void drain(DurableProducer producer, int threads, int messagesEach) {
      phase = Phase.DRAIN;
      producer.retryNow();
      send(producer, threads, messagesEach);
      Patience.until("nothing waits", () -> producer.pending().rows() == 0);
    }

    private void send(DurableProducer producer, int threads, int messagesEach) {
      IntStream.range(0, threads)
          .mapToObj(thread ->
              CompletableFuture.runAsync(
                  () -> {
                    for (int i = 0; i < messagesEach; i++) {
                      sendNext(producer, TOPIC, "key-" + thread + "-" + i % 2);
                    }
                  },
                  task -> new Thread(task).start()))
          .toList()
          .forEach(CompletableFuture::join);
    }

    private void sendNext(DurableProducer producer, String topic, String key) {
      long number = accepted.getOrDefault(key, 0L) + 1;
      String id = key + "/" + number;
      producer.send(Message.to(topic).key(key).id(id).body(body(id)));
      accepted.put(key, number);
    }

    List<Moment<Progress>> chooseMoments(int perPhase) {
      return disk.moments().stream()
          .collect(
              Collectors.groupingBy(
                  moment -> moment.state().phase(), TreeMap::new, Collectors.toList()))
          .values()
          .stream()
          .flatMap(moments -> random.ints(perPhase, 0, moments.size()).mapToObj(moments::get))
          .toList();
    }

    /** Returns the counters of a file that is right, and records a fault otherwise. */
    Optional<Map<String, Long>> checkFile(Moment<Progress> moment, byte[] content)
        throws IOException {
      Path copy = folder.resolve("failed-" + UUID.randomUUID());
      ObservedFile observed = new ObservedFile(copy);
      observed.isSynchronous = true;
      observed.insteadOfForce = () -> {};
      Files.write(observed.path, content);
      files++;
      try (observed;
          H2FileDataSource recovered =
              new H2FileDataSource(copy, H2FileDataSource.DRIVER_CLASS_NAME)) {
        if (moment.state().phase() == Phase.OPENING) {
          JdbcSchema.of(recovered).create();
        }
        for (String problem : AtRisk.of(recovered)) {
          assertTrue(!forced && problem.contains("is incomplete"), problem);
        }
        try (Connection connection = recovered.getConnection()) {
          return Optional.of(checkTables(connection, moment));
        }
      } catch (SQLException | RuntimeException | AssertionError fault) {
        faults.add(
            "%s, %d of %d writes on disk: %s%n"
                .formatted(moment.state().phase(), moment.writesOnDisk(), moment.writes(), fault));
        return Optional.empty();
      } finally {
        Files.delete(observed.path);
      }
    }

    private Map<String, Long> checkTables(Connection connection, Moment<Progress> moment)
        throws SQLException {
      Map<String, Long> last = new HashMap<>(moment.state().delivered());
      try (Statement statement = connection.createStatement();
          ResultSet rows =
              statement.executeQuery(
                  "select key_number, message from bowline_outbox where outbox = 'durable' order by"
                      + " id")) {
        while (rows.next()) {
          Message message = OutboxCodec.decode(rows.getBytes(2));
          checkNext(
              last,
              message.key().orElseThrow(),
              Math.abs(rows.getLong(1)),
              message.id().orElseThrow(),
              message.body());
        }
      }
      Map<String, Long> promised = (forced ? moment.state() : disk.stateOnDisk(moment)).accepted();
      assertReached(promised, last, "messages");
      Map<String, Long> used = new HashMap<>(forced ? last : promised);
      used.remove(FORGOTTEN);
      Map<String, Long> counters = readCounters(connection);
      assertReached(used, counters, "counters");
      return counters;
    }

    private static void assertReached(
        Map<String, Long> least, Map<String, Long> found, String what) {
      least.forEach((key, number) ->
          assertTrue(
              found.getOrDefault(key, 0L) >= number,
              () ->
                  "the %s of %s end at %s, not at %d"
                      .formatted(what, key, found.get(key), number)));
    }
  }
}
