// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Writes the dead letters in {@code released/}, with today's consumer and replay: run by name
 * alone, when their headers change. {@link ReleasedDeadLettersTest} reads them.
 */
final class ReleasedDeadLettersWriter {
  static final String FILE = "dead-letters-1.txt";
  static final String MARKS = "replay-marks-1.txt";
  static final String EARLIER_FAILURES = "dead-letters-2.txt";

  @Test
  void write() throws IOException {
    try (ReplayFixture fixture = new ReplayFixture();
        ReliableConsumer _ =
            fixture.consumer(_ -> {
              throw new Unprocessable("no bean: 7", new IOException("the store is closed"));
            })) {
      fixture.send(Message.to("orders").id("twice").key("user-7").text("100"));
      Patience.until("it is dead", () -> fixture.deadLetters() == 1);
      assertEquals(1, fixture.replay().all().run(ReplayFixture.LONG).replayed());
      fixture.send(
          Message.to("orders").id("once").key("key-\u00e4").header("tenant", "a: b").text("200"),
          Message.to("orders").id("keyless").header("empty", "").text("300"));
      Patience.until("all are dead", () -> fixture.deadLetters() == 3);

      Map<String, Outgoing> last = new LinkedHashMap<>();
      fixture.broker.stored("dead").forEach(letter -> last.put(letter.messageId(), letter));
      Path folder = Files.createDirectories(Path.of("target", "released"));
      Files.writeString(folder.resolve(FILE), text(last.values()));
    }
  }

  /** Letters are marked, instead of the others being written back, only if over 1,000 stay. */
  @Test
  void writeMarks() throws IOException {
    try (ReplayFixture fixture = new ReplayFixture()) {
      ReleasedDeadLettersTest.restore(fixture, FILE);
      fixture.send(
          IntStream.range(0, 1_100)
              .mapToObj(i -> ReplayFixture.dead("m" + i, "k" + i))
              .toArray(Message[]::new));
      assertEquals(1, fixture.replay().ids(Set.of("once")).run(ReplayFixture.LONG).replayed());
      assertEquals(
          1, fixture.replay().ids(Set.of("keyless")).discard(ReplayFixture.LONG).discarded());
      List<Outgoing> marks =
          fixture.broker.stored("dead").stream()
              .filter(record -> record.body().length == 0)
              .toList();
      Path folder = Files.createDirectories(Path.of("target", "released"));
      Files.writeString(folder.resolve(MARKS), text(marks));
    }
  }

  /** What a failing listener of the dead letters leaves, and what replays then append for it. */
  @Test
  void writeEarlierFailures() throws IOException {
    try (ReplayFixture fixture = new ReplayFixture()) {
      fixture
          .bowline
          .admin()
          .ensure(TopicSpec.of("dead").lanes(4).groups("marking").deadLetters("marking.dead"));
      fixture.send(Message.to("orders").id("nested").key("user-7").text("100"));
      Handler failing =
          _ -> {
            throw new Unprocessable("no bean: 7");
          };
      try (var _ = fixture.consumer(failing);
          var _ =
              fixture
                  .bowline
                  .consumer("dead", "marking")
                  .deadLetters("marking.dead")
                  .start(failing)) {
        Patience.until("it is dead twice", () -> !fixture.ids("marking.dead").isEmpty());
      }
      List<Outgoing> records = new ArrayList<>(fixture.broker.stored("marking.dead"));
      int before = fixture.broker.stored("dead").size();
      fixture.send(ReplayFixture.dead("gone", "user-7"));
      fixture.replay().ids(Set.of("gone")).discard(ReplayFixture.LONG);
      fixture.bowline.replay("marking.dead", "marking").all().run(ReplayFixture.LONG);
      fixture.broker.stored("dead").stream()
          .skip(before)
          .filter(record -> record.messageId().equals("nested"))
          .forEach(records::add);
      Path folder = Files.createDirectories(Path.of("target", "released"));
      Files.writeString(folder.resolve(EARLIER_FAILURES), text(records));
    }
  }

  private static String text(Collection<Outgoing> letters) {
    return letters.stream()
        .map(ReleasedDeadLettersWriter::text)
        .collect(Collectors.joining("\n\n", "", "\n"));
  }

  /** Its id, its key if it has one, its body, and then a line for each header. */
  private static String text(Outgoing letter) {
    StringBuilder text = new StringBuilder("id: " + letter.messageId());
    text.append(letter.key() == null ? "" : "\nkey: " + letter.key());
    text.append("\nbody: ").append(new String(letter.body(), UTF_8));
    new TreeMap<>(letter.headers())
        .forEach((name, value) -> text.append("\nheader ").append(name).append(": ").append(value));
    return text.toString();
  }
}
