// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** A version guard whose topic gets more lanes. */
final class VersionGuardGrowthTest {
  private static final int KEYS = 12;

  private final InMemoryBroker broker = InMemoryBroker.named("guard-" + UUID.randomUUID());

  @Test
  void messagesThatOvertakeInLanesAddedByHandWaitAndNoneIsDiscarded() {
    DataSource database = TestDatabases.h2();
    JdbcSchema.of(database).create();
    JdbcVersionGuard guard = JdbcVersionGuard.in(database, "beans").open();
    Map<String, List<Integer>> applied = new ConcurrentHashMap<>();
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of("orders").lanes(2).groups("beans"));
      ReliableProducer producer = bowline.producer("shop").open();
      AtomicInteger rounds = new AtomicInteger();
      send(producer, rounds.incrementAndGet());
      broker.addLanes("orders", 5);
      Patience.until("the producer has moved", () -> send(producer, rounds.incrementAndGet()) > 1);
      send(producer, rounds.incrementAndGet());

      Handler guarded =
          guard.handler(
              (message, connection) ->
                  applied
                      .computeIfAbsent(
                          message.key().orElseThrow(), key -> new CopyOnWriteArrayList<>())
                      .add(Integer.parseInt(message.text())));
      bowline.consumer("orders", "beans").concurrency(2 * KEYS).start(afterAWait(guard, guarded));
      Patience.until(
          "all is applied", () -> broker.unaccepted("orders", "beans") == 0, () -> applied);

      List<Integer> all = IntStream.rangeClosed(1, rounds.get()).boxed().toList();
      assertEquals(Collections.nCopies(KEYS, all), List.copyOf(applied.values()));
      assertEquals(0, guard.duplicates() + guard.refused());
    }
  }

  /** Holds the first messages until a later one has overtaken them. */
  private static Handler afterAWait(JdbcVersionGuard guard, Handler guarded) {
    AtomicBoolean overtaken = new AtomicBoolean();
    return message -> {
      if (message.text().equals("1")) {
        Patience.until("a key waits", () -> overtaken.get() || !guard.waiting(1).isEmpty());
        overtaken.set(true);
      }
      guarded.handle(message);
    };
  }

  /** Returns the highest lane. */
  private static int send(ReliableProducer producer, int round) {
    return IntStream.range(0, KEYS)
        .mapToObj(key -> Message.to("orders").key("user-" + key).text("" + round))
        .map(message -> producer.send(message).join().lane())
        .reduce(0, Math::max);
  }
}
