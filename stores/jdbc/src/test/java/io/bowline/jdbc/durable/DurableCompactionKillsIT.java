// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.Bowline;
import io.bowline.jdbc.DurableProducer;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.BufferedReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** A service with several senders is killed 100 times, each time after it began to compact. */
@Tag("long")
@ExtendWith(Seed.class)
final class DurableCompactionKillsIT {
  private static final int KILLS_PER_FILE = 20;
  private static final int SENDERS = 4;
  private static final int STEP_MICROS = 10_000;
  private static final String AWAY = "away";
  private static final String ACCEPTED = "accepted ";
  private static final String OWN_KEY = "-own";

  private final String address = Servers.kafka().address();
  private final String topic = "compacted-" + UUID.randomUUID();
  private final Set<String> accepted = ConcurrentHashMap.newKeySet();
  private final Set<String> arrived = ConcurrentHashMap.newKeySet();
  private final Map<String, List<String>> firstArrivalsByKey = new ConcurrentHashMap<>();
  private final List<String> errors = new CopyOnWriteArrayList<>();

  @TempDir private Path folder;

  @ParameterizedTest(name = "file {0}, forced {1}")
  @CsvSource({"1, true", "2, false", "3, true", "4, false", "5, true"})
  void everyAcceptedMessageArrivesInTheOrderOfItsKey(int file, boolean forced) throws Exception {
    Path database = folder.resolve("shop");
    if (!forced) { // a run would otherwise wait up to 45 s for its compaction
      ObservedFile.setRetention(database, Duration.ofSeconds(3));
    }
    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(2).groups("all"));
    }
    Random random = new Random(Seed.value() + file);
    int killsInsideAStep = 0;
    for (int run = 0; run < KILLS_PER_FILE; run++) {
      String broker = run % 5 == 3 ? address : AWAY;
      // A step takes milliseconds, and the space that it frees is reused in the next second.
      int delayMicros = random.nextInt(random.nextBoolean() ? STEP_MICROS : 1_500_000);
      JavaCommand service =
          JavaCommand.of(Service.class, "" + database, broker, topic, "" + forced, "" + run);
      killsInsideAStep += killAfterCompactionBegan(service, delayMicros) ? 1 : 0;
    }
    checkThatAllArrives(database);
    LoggerFactory.getLogger(getClass())
        .info(
            "{} kills, {} inside a step, {} calls accepted",
            KILLS_PER_FILE,
            killsInsideAStep,
            accepted.size());
    assertTrue(killsInsideAStep > 0, "no kill has interrupted a compaction");
    assertEquals(List.of(), errors);
  }

  /** Returns whether the kill has interrupted a step of the compaction. */
  private boolean killAfterCompactionBegan(JavaCommand service, int delayMicros) throws Exception {
    Process process =
        new ProcessBuilder(service.maxHeap("128m").toList()).redirectErrorStream(true).start();
    Runnable kill = process.toHandle()::destroyForcibly;
    CompletableFuture.delayedExecutor(Patience.limit().toSeconds(), TimeUnit.SECONDS).execute(kill);
    boolean hasAccepted = false;
    boolean hasCompacted = false;
    boolean killScheduled = false;
    boolean insideStep = false;
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.startsWith(ACCEPTED) && line.endsWith(".")) {
          accepted.add(line.substring(ACCEPTED.length(), line.length() - 1));
          hasAccepted = true;
        } else if (line.contains("DEBUG") && line.contains("FileCompactor")) {
          insideStep = line.contains("Compacting");
          hasCompacted = true;
        } else if (line.matches(".*( ERROR |FileCompactor|Exception in thread).*")) {
          errors.add(line);
        }
        if (hasCompacted && (hasAccepted || delayMicros < STEP_MICROS) && !killScheduled) {
          killScheduled = true;
          CompletableFuture.delayedExecutor(delayMicros, TimeUnit.MICROSECONDS, Runnable::run)
              .execute(kill);
        }
      }
    } finally {
      process.destroyForcibly().waitFor();
    }
    assertTrue(killScheduled, "the service has not sent and compacted: " + errors);
    return insideStep;
  }

  private void recordArrival(Received message) {
    if (arrived.add(message.id())) {
      firstArrivalsByKey
          .computeIfAbsent(message.key().orElseThrow(), _ -> new ArrayList<>())
          .add(message.id());
    }
  }

  /** The missing messages of calls that were accepted, or of which a part has arrived. */
  private List<String> missing() {
    return Stream.concat(accepted.stream(), arrived.stream().map(id -> id.replace(OWN_KEY, "")))
        .flatMap(id -> Stream.of(id, id + OWN_KEY))
        .filter(id -> !arrived.contains(id))
        .limit(20)
        .toList();
  }

  private void checkThatAllArrives(Path database) {
    try (Bowline bowline = Patience.connect(address);
        var _ = bowline.consumer(topic, "all").start(this::recordArrival);
        DurableProducer last =
            DurableProducer.at(database, "shop").open(() -> Patience.connect(address))) {
      Patience.until("nothing waits", () -> last.pending().rows() == 0);
      Patience.until("all arrived", () -> missing().isEmpty(), this::missing);
    }
    firstArrivalsByKey.forEach(
        (key, ids) -> assertEquals(ids.stream().sorted().toList(), ids, key));
  }

  /**
   * Sends until it is killed. Each call has a message of its sender's key, and one of a new key.
   */
  static final class Service {
    private Service() {}

    /** Takes the file, the broker, the topic, whether sends are forced, and the run's number. */
    public static void main(String[] arguments) {
      ((Logger) LoggerFactory.getLogger("io.bowline.jdbc.engine.durable.FileCompactor"))
          .setLevel(Level.DEBUG);
      Optional<Bowline> broker =
          Optional.of(arguments[1]).filter(address -> !address.equals(AWAY)).map(Patience::connect);
      DurableProducer producer =
          DurableProducer.at(Path.of(arguments[0]), "shop")
              .forced(Boolean.parseBoolean(arguments[3]))
              .open(broker::orElseThrow);
      Patience.until(
          "the relay has lanes",
          () ->
              broker.isEmpty() || producer.relay().filter(relay -> relay.lanes() > 0).isPresent());
      for (int sender = 0; sender < SENDERS; sender++) {
        String key = "sender" + sender;
        new Thread(() -> send(producer, arguments[2], key, Integer.parseInt(arguments[4]))).start();
      }
    }

    private static void send(DurableProducer producer, String topic, String key, int run) {
      PrintStream out = System.out;
      for (int number = 0; !out.checkError(); number++) {
        String id = "%s-%03d-%07d".formatted(key, run, number);
        byte[] body = new byte[600];
        new Random(id.hashCode()).nextBytes(body);
        Message message = Message.to(topic).body(body);
        producer.send(List.of(message.key(key).id(id), message.key(id).id(id + OWN_KEY)));
        out.print(ACCEPTED + id + ".\n");
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
      }
    }
  }
}
