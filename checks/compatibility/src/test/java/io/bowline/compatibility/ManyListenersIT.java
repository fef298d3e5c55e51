// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares a service of 20 listeners in a heap of 256 MiB on today's classes with the same service
 * on the last release. It compares counts, since times depend on the machine. The services log to
 * {@code target/listeners}.
 */
@Tag("long")
final class ManyListenersIT {
  private static final int LISTENERS = 20;

  /**
   * The release may stand still. If this ends its run early, today's is only compared with less.
   */
  private static final Duration STANDSTILL = Duration.ofSeconds(20);

  /** What is fetched twice depends on when lanes are paused. */
  private static final double MORE_BYTES = 1.25;

  /** The messages of a topic, each with a key of its own. */
  enum Backlog {
    IDLE(0, _ -> 0),
    EVEN(1_000, _ -> 16_000),
    /** Every tenth fails, and stays in memory. */
    PARTNER_DOWN(12_000, _ -> 4_500),
    LARGE_AFTER_SMALL(6_240, i -> i % 1_560 < 1_500 ? 1_000 : 200_000);

    final int messages;

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    final IntUnaryOperator size;

    Backlog(int messages, IntUnaryOperator size) {
      this.messages = messages;
      this.size = size;
    }

    boolean fails(int i) {
      return this == PARTNER_DOWN && i % 10 == 0;
    }

    long healthy() {
      return IntStream.range(0, messages).filter(i -> !fails(i)).count();
    }

    long bytes() {
      return IntStream.range(0, messages).map(size).asLongStream().sum();
    }
  }

  record Counts(long handled, long repeats, long bytes) {
    double bytesPerMessage() {
      return (double) bytes / handled;
    }
  }

  @ParameterizedTest(name = "{0}, all busy: {1}")
  @CsvSource({"kafka,false", "kafka,true", "rabbitmq,false", "rabbitmq,true"})
  void todayHandlesAllWithoutRepeatsAndFetchesNoMoreThanTheLastRelease(String broker, boolean busy)
      throws Exception {
    String lastRelease = LastRelease.classPath();
    String address = (broker.equals("kafka") ? Servers.kafka() : Servers.rabbitmq()).address();
    List<Backlog> backlogs =
        new ArrayList<>(Collections.nCopies(LISTENERS, busy ? Backlog.EVEN : Backlog.IDLE));
    if (!busy) {
      backlogs.set(LISTENERS - 2, Backlog.PARTNER_DOWN);
      backlogs.set(LISTENERS - 1, Backlog.LARGE_AFTER_SMALL);
    }

    Counts before = run(lastRelease, address, backlogs, STANDSTILL);
    Counts today = run(System.getProperty("java.class.path"), address, backlogs, Patience.limit());

    long stored = backlogs.stream().mapToLong(Backlog::bytes).sum();
    String seen =
        "%s, %,d bytes of bodies; last release: %s, today: %s"
            .formatted(broker, stored, before, today);
    System.out.println("[bowline] " + seen);
    assertEquals(healthy(backlogs), today.handled(), seen);
    assertEquals(0, today.repeats(), seen);
    assertTrue(today.bytes() >= stored * 0.9, seen);
    assertTrue(today.bytesPerMessage() <= MORE_BYTES * before.bytesPerMessage(), seen);
  }

  private static long healthy(List<Backlog> backlogs) {
    return backlogs.stream().mapToLong(Backlog::healthy).sum();
  }

  private static Counts run(String classPath, String address, List<Backlog> backlogs, Duration wait)
      throws IOException, InterruptedException {
    String name = "listeners-" + Long.toString(System.nanoTime(), 36);
    store(address, name, backlogs);
    Path folder = Files.createDirectories(Path.of("target", "listeners"));
    Path result = folder.resolve(name + ".counts");
    URI server = URI.create(address);
    // Kafka's clients leave a proxy for the address that the broker names, and count by themselves.
    boolean proxied = server.getScheme().equals("rabbitmq");
    try (FaultProxy proxy = FaultProxy.to(server.getHost(), server.getPort())) {
      String reached =
          proxied
              ? address.replace(
                  server.getHost() + ":" + server.getPort(), "127.0.0.1:" + proxy.port())
              : address;
      List<String> arguments =
          Stream.concat(
                  Stream.of(reached, name, result, healthy(backlogs), wait.toSeconds()),
                  backlogs.stream().map(backlog -> name + "." + backlog))
              .map(String::valueOf)
              .toList();
      JavaCommand java =
          JavaCommand.of(classPath, ManyListeners.class.getName(), arguments).maxHeap("256m");
      finish(java, folder, name);
      List<Long> counts =
          Stream.of(Files.readString(result).split(" ", -1)).map(Long::valueOf).toList();
      return new Counts(counts.get(0), counts.get(1), proxied ? proxy.toClients() : counts.get(2));
    }
  }

  private static void finish(JavaCommand java, Path folder, String name)
      throws IOException, InterruptedException {
    Path log = folder.resolve(name + ".log");
    Process service =
        new ProcessBuilder(java.toList(folder.resolve(name + ".args")))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertTrue(service.waitFor(3 * Patience.limit().toSeconds(), TimeUnit.SECONDS), "see " + log);
      assertEquals(0, service.exitValue(), "see " + log);
    } finally {
      service.destroyForcibly();
    }
  }

  /** Listeners with equal backlogs are groups of one topic. */
  private static void store(String address, String name, List<Backlog> backlogs) {
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer producer =
            bowline.producer("shop").maxBlock(Patience.limit()).deadline(Patience.limit()).open()) {
      bowline.admin().ensure(TopicSpec.of(name + ".dead").lanes(1).groups("operator"));
      for (Backlog backlog : backlogs.stream().distinct().toList()) {
        String topic = name + "." + backlog;
        String[] groups =
            IntStream.range(0, LISTENERS)
                .filter(i -> backlogs.get(i) == backlog)
                .mapToObj(i -> ManyListeners.group(name, i))
                .toArray(String[]::new);
        bowline
            .admin()
            .ensure(TopicSpec.of(topic).lanes(backlog == Backlog.IDLE ? 1 : 4).groups(groups));
        for (int i = 0; i < backlog.messages; i++) {
          String key = (backlog.fails(i) ? ManyListeners.FAILING : "order-") + i;
          var _ =
              producer.send(Message.to(topic).key(key).body(new byte[backlog.size.applyAsInt(i)]));
        }
      }
      assertEquals(List.of(), producer.flush(Patience.limit()));
    }
  }
}
