// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.message.Received;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Entry;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.Transports;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Dead letters that a released version wrote, header by header, are read and replayed. */
final class ReleasedDeadLettersTest {
  private static final String STAMP = "bowline-stamp";

  private final ReplayFixture fixture = new ReplayFixture();
  private final Map<String, Outgoing> letters = new LinkedHashMap<>();

  @BeforeEach
  void putThemBack() throws IOException {
    letters.putAll(restore(fixture, ReleasedDeadLettersWriter.FILE));
  }

  /** Appends the records of a sample to the first lane of the dead letters; returns them by id. */
  static Map<String, Outgoing> restore(ReplayFixture fixture, String file) throws IOException {
    Map<String, Outgoing> letters = new LinkedHashMap<>();
    List<Outgoing> records = readAll(file);
    records.forEach(record -> letters.put(record.messageId(), record));
    append(fixture, records);
    return letters;
  }

  private static List<Outgoing> readAll(String file) throws IOException {
    String name = "released/" + file;
    try (InputStream in = ReplayFixture.class.getClassLoader().getResourceAsStream(name)) {
      String text = new String(Objects.requireNonNull(in, name).readAllBytes(), UTF_8);
      return Arrays.stream(text.strip().split("\n\n", -1))
          .map(ReleasedDeadLettersTest::read)
          .toList();
    }
  }

  private static void append(ReplayFixture fixture, List<Outgoing> records) {
    try (Transport transport =
        Transports.open(TransportConfig.of(BrokerAddress.parse(fixture.broker.address())))) {
      records.forEach(record -> transport.send(record).join());
    }
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private static Outgoing read(String text) {
    Map<String, String> parts =
        text.lines()
            .map(line -> line.split(": ?", 2))
            .collect(Collectors.toMap(part -> part[0], part -> part[1]));
    Map<String, String> headers = new HashMap<>();
    parts.forEach((name, value) -> {
      if (name.startsWith("header ")) {
        headers.put(name.substring("header ".length()), value);
      }
    });
    String id = Objects.requireNonNull(parts.get("id"));
    byte[] body = Objects.requireNonNull(parts.get("body")).getBytes(UTF_8);
    return new Outgoing(id, "dead", 0, parts.get("key"), headers, body);
  }

  private static Map<String, String> withoutStamp(Map<String, String> headers) {
    Map<String, String> others = new HashMap<>(headers);
    others.remove(STAMP);
    return others;
  }

  @Test
  void eachIsListedWithAllThatItReports() {
    List<Received> listed = new ArrayList<>();
    ReplayReport report = fixture.replay().where(listed::add).dryRun().run(ReplayFixture.LONG);
    assertEquals(
        Set.of(
            new Entry("twice", Optional.of("orders"), Fate.REPLAYED),
            new Entry("once", Optional.of("orders"), Fate.REPLAYED),
            new Entry("keyless", Optional.of("orders"), Fate.REPLAYED)),
        Set.copyOf(report.entries()));
    assertEquals(3, listed.size());
    for (Received letter : listed) {
      Outgoing written = Objects.requireNonNull(letters.get(letter.id()));
      assertEquals(Optional.ofNullable(written.key()), letter.key());
      assertEquals(new String(written.body(), UTF_8), letter.text());
      assertEquals(withoutStamp(written.headers()), withoutStamp(letter.headers()));
      assertEquals("billing.dead-letters", letter.stamp().orElseThrow().source());
    }
  }

  @Test
  void eachIsReplayedToItsTopicAndKnowsItsFirstStamp() {
    assertEquals(3, fixture.replay().all().toAllGroups().run(ReplayFixture.LONG).replayed());
    assertEquals(0, fixture.deadLetters());
    Map<String, Map<String, String>> replayed = new HashMap<>();
    for (Outgoing message : fixture.broker.stored("orders")) {
      assertFalse(message.headers().keySet().stream().anyMatch(n -> n.startsWith("bowline-dead-")));
      replayed.put(message.messageId(), message.headers());
    }
    assertReported(replayed, "once", Map.of("tenant", "a: b", "bowline-replays", "1"), ";k=1");
    assertReported(replayed, "keyless", Map.of("empty", "", "bowline-replays", "1"), "");
    assertReported(replayed, "twice", Map.of("bowline-replays", "2"), ";k=1");
  }

  @Test
  void lettersThatWereMarkedAsReplayedOrDiscardedDoNotComeBack() throws IOException {
    assertEquals(2, restore(fixture, ReleasedDeadLettersWriter.MARKS).size());
    ReplayReport report = fixture.replay().all().run(ReplayFixture.LONG);
    assertEquals(
        List.of(new Entry("twice", Optional.of("orders"), Fate.REPLAYED)), report.entries());
    assertEquals(List.of("twice"), fixture.ids("orders"));
  }

  @Test
  void aLetterOfALetterReturnsToItsListenerWithTheEarlierHeaders() throws IOException {
    Outgoing letter = readAll(ReleasedDeadLettersWriter.EARLIER_FAILURES).get(0);
    fixture
        .bowline
        .admin()
        .ensure(TopicSpec.of("dead").lanes(4).groups("marking").deadLetters("marking.dead"));
    append(
        fixture,
        List.of(
            new Outgoing("nested", "marking.dead", 0, "user-7", letter.headers(), letter.body())));

    ReplayReport report =
        fixture.bowline.replay("marking.dead", "marking").all().run(ReplayFixture.LONG);

    assertEquals(
        List.of(new Entry("nested", Optional.of("dead"), Fate.REPLAYED)), report.entries());
    Map<String, String> returned =
        fixture.broker.stored("dead").stream()
            .filter(record -> record.messageId().equals("nested"))
            .findFirst()
            .orElseThrow()
            .headers();
    assertEquals("orders", returned.get("bowline-dead-topic"));
    assertEquals("billing", returned.get("bowline-dead-group"));
  }

  @Test
  void aLetterThatWasWrittenBackIsReplayedAndOneThatReturnedToAListenerIsNot() throws IOException {
    fixture.replay().all().discard(ReplayFixture.LONG);
    List<Outgoing> sample = readAll(ReleasedDeadLettersWriter.EARLIER_FAILURES);

    append(fixture, List.of(sample.get(2)));
    assertEquals(0, fixture.replay().all().run(ReplayFixture.LONG).replayed());
    append(fixture, List.of(sample.get(1)));
    assertEquals(1, fixture.replay().all().run(ReplayFixture.LONG).replayed());
  }

  /** It carries the stamp of the original, from the dead letter or from an earlier replay. */
  private void assertReported(
      Map<String, Map<String, String>> replayed,
      String id,
      Map<String, String> expected,
      String number) {
    Map<String, String> dead = Objects.requireNonNull(letters.get(id)).headers();
    String first = "1;i=" + id + ";s=shop;e=" + dead.get("bowline-dead-epoch") + number;
    Map<String, String> all = new HashMap<>(expected);
    all.put("bowline-replayed-stamp", dead.getOrDefault("bowline-replayed-stamp", first));
    Map<String, String> found = withoutStamp(Objects.requireNonNull(replayed.get(id)));
    found.remove("bowline-replay-run");
    assertEquals(all, found);
  }
}
