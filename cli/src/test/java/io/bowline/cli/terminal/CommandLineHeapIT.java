// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Jar;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands that read letters, ids or input, in a heap of 128 MiB, on Kafka. */
@Tag("long")
final class CommandLineHeapIT {
  private static final int LARGE = 900_000;

  private final String address = Servers.kafka().address();
  private final String topic = "heap-" + UUID.randomUUID();
  private final String dead = topic + ".dead";
  private final String group = topic + "-billing";
  private final Path folder;
  private final Path input;

  CommandLineHeapIT(@TempDir Path folder) throws IOException {
    this.folder = folder;
    this.input = Files.createFile(folder.resolve("input"));
    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(8));
      bowline.admin().ensure(TopicSpec.of(dead).lanes(8));
    }
  }

  /** Does not compress. */
  private static byte[] noise(int bytes) {
    byte[] body = new byte[bytes];
    new Random(1).nextBytes(body);
    return body;
  }

  /** Every fourth has the key hot. */
  private void die(int letters, byte[] body) {
    IntFunction<Message> letter =
        i ->
            Message.to(dead)
                .id("order-" + i)
                .key(i % 4 == 0 ? "hot" : "user-" + i)
                .body(body)
                .header(DeadLetterHeaders.TOPIC, topic)
                .header(DeadLetterHeaders.GROUP, group)
                .header(DeadLetterHeaders.REASON, "no account " + i);
    int batch = body.length < LARGE ? 1_000 : 20;
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer producer = bowline.producer("shop").open()) {
      for (int from = 0; from < letters; from += batch) {
        assertTrue(
            producer
                .sendAll(IntStream.range(from, from + batch).mapToObj(letter).toList())
                .join()
                .allConfirmed());
      }
    }
  }

  private Result run(String... words) {
    return Jar.runInSmallHeap(input, Shell.patient(words));
  }

  private JsonNode fine(String... words) {
    Result result = run(words);
    assertEquals(ExitStatus.OK, result.status(), () -> List.of(words) + ": " + result.err());
    return result.json();
  }

  private JsonNode letters(String action, String... options) {
    return fine(
        Stream.concat(
                Stream.of("dead-letters", action, address, dead, group, "--json"),
                Stream.of(options))
            .toArray(String[]::new));
  }

  private int replayed(String action, String... options) {
    return letters(action, options).at("/counts/REPLAYED").asInt();
  }

  @Test
  void largeLettersAreReadFoundAndChanged() throws IOException {
    die(400, noise(LARGE));
    assertEquals(400, letters("summary").get("letters").asInt());
    assertEquals(400, letters("list", "--limit=1000").get("letters").size());
    assertEquals(LARGE, letters("show", "order-399", "--bytes=" + LARGE).get("bytes").asInt());
    Files.write(input, noise(LARGE));
    assertEquals(1, replayed("correct", "order-399", "-"));
    assertEquals(1, letters("discard", "--id=order-398").get("discarded").asInt());
    assertEquals(398, replayed("replay", "--all", "--dry-run"));
    assertEquals(100, countPlacesOfHotKey(), "as dead letters");
    assertEquals(398, replayed("replay", "--all"));
    assertEquals(100, countPlacesOfHotKey(), "in their topic, since the replay has deleted those");
  }

  private int countPlacesOfHotKey() {
    return fine(
            "find", address, topic, "--dead-letters=" + dead, "--key=hot", "--all-lanes", "--json")
        .get("places")
        .size();
  }

  @Test
  void messagesWithLargeHeadersAreFound() {
    Message order = Message.to(topic).text("order").header("baggage", "x".repeat(LARGE));
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer producer = bowline.producer("shop").open()) {
      for (int i = 0; i < 200; i++) {
        producer.send(order).join();
      }
    }
    JsonNode found =
        fine(
            "find",
            address,
            topic,
            "--no-dead-letters",
            "--text=order",
            "--limit=200",
            "--bodies",
            "--pretty",
            "--json");
    assertEquals(200, found.get("places").size());
  }

  @Test
  void manyIdsAreReadAndChanged() throws IOException {
    die(100_000, new byte[100]);
    assertEquals(100_000, letters("list", "--limit=100001").get("letters").size());
    assertEquals(2_000, replayed("replay", ids(0, 2_000)));
    assertEquals(60_000, letters("discard", ids(2_000, 62_000)).get("discarded").asInt());
    assertEquals(38_000, letters("summary").get("letters").asInt());
    Result found =
        run("find", address, topic, "--dead-letters=" + dead, "--key=hot", "--limit=1000");
    assertTrue(
        found.status() == ExitStatus.PROBLEMS_FOUND && found.err().contains("only the newest 1000"),
        found::err);
  }

  private String ids(int from, int to) throws IOException {
    return "@"
        + Files.write(
            folder.resolve("ids"),
            IntStream.range(from, to).mapToObj(i -> "--id=order-" + i).toList());
  }

  @Test
  void largeInputIsSentOrRefusedWithItsCause() throws IOException {
    Files.write(input, noise(LARGE));
    assertEquals("CONFIRMED", fine("send", address, topic, "--json").get("outcome").asText());
    Files.write(input, noise(MessageBodyInput.DEFAULT_MAX_BODY_MIB << 20));
    Result large = run("send", address, topic);
    assertTrue(large.out().startsWith("REJECTED"), large::toString);
    Files.write(input, noise(200 << 20));
    Stream.of(
            run("send", address, topic),
            run("send", address, topic, "--max-mib=1024"),
            run("dead-letters", "correct", address, dead, group, "order-1", "-"))
        .forEach(refused ->
            assertTrue(
                refused.status() == ExitStatus.WRONG_USAGE && refused.err().contains("MiB"),
                refused::toString));
  }
}
