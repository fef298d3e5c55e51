// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.Parked;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** Scripts written for the released program find its exit statuses and fields of JSON. */
final class ReleasedAnswersTest {
  private final InMemoryBroker broker = InMemoryBroker.named("released-" + UUID.randomUUID());
  private final String store = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  private final Map<String, Set<String>> today = new TreeMap<>();

  /** Notes how a command ends, and the types of each field that it answers. */
  private void run(String command) {
    run(command, Map.of());
  }

  /** Runs a command in which further words stand for values that differ from run to run. */
  private void run(String command, Map<String, String> values) {
    String line = command.replace("ADDRESS", broker.address()).replace("STORE", store);
    for (Map.Entry<String, String> value : values.entrySet()) {
      line = line.replace(value.getKey(), value.getValue());
    }
    Result result = Shell.run((line + " --json").split(" "));
    note(command + ": exit", "" + result.status());
    if (!result.out().isEmpty()) {
      describe(command + ": ", result.json());
    }
  }

  private void describe(String path, JsonNode node) {
    if (node.isObject()) {
      String dot = path.endsWith(" ") ? "" : ".";
      node.properties().forEach(field -> describe(path + dot + field.getKey(), field.getValue()));
    } else if (node.isArray()) {
      node.forEach(element -> describe(path + "[]", element));
    } else {
      String type = node.isIntegralNumber() ? "integer" : node.getNodeType().name();
      note(path, type.toLowerCase(Locale.ROOT));
    }
  }

  private void note(String path, String type) {
    today.computeIfAbsent(path, _ -> new TreeSet<>()).add(type);
  }

  private void compare(String file) throws IOException {
    Set<String> lines = new TreeSet<>();
    today.forEach((path, types) -> lines.add(path + " " + String.join(" or ", types)));
    Released.compare(file, lines);
  }

  @Test
  void commandsOnBrokersAnswerAsTheyDid() throws Exception {
    run("ensure ADDRESS beans --lanes 2 --group service --dry-run");
    run("ensure ADDRESS beans --lanes 2 --group service");
    run("audit ADDRESS beans");
    run("send ADDRESS beans 100 --key user-7 --id letter-1 --header shop=north");
    run("backlog ADDRESS beans service");
    run("backlog ADDRESS beans service --most 0");
    run("tail ADDRESS beans --count 1");
    failInVain();
    run("dead-letters list ADDRESS dead service --quiet 200ms");
    run("dead-letters show ADDRESS dead service letter-1 --quiet 200ms");
    run("dead-letters summary ADDRESS dead service --quiet 200ms");
    run("dead-letters discard ADDRESS dead service --all --dry-run --quiet 200ms");
    run("find ADDRESS beans --id letter-1");
    run("grow ADDRESS beans --lanes 4 --dry-run");
    run("dead-letters replay ADDRESS dead service --all --quiet 200ms");
    broker.failNext(1, Verdict.REFUSED);
    run("send ADDRESS beans 100");
    run("send ADDRESS");
    broker.pause();
    run("audit ADDRESS beans --timeout 100ms");
    broker.resume();
    compare("broker-answers.txt");
  }

  /** The message that waits becomes a dead letter. */
  private void failInVain() {
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of("dead").lanes(1).groups("service.replay"));
      try (var consumer =
          bowline
              .consumer("beans", "service")
              .deadLetters("dead")
              .start(_ -> {
                throw new Unprocessable("no such bean");
              })) {
        // A consumer that is closed earlier leaves the message to the next one.
        Patience.until(
            consumer + " sent the dead letter",
            () -> broker.unaccepted("dead", "service.replay") == 1);
      }
    }
  }

  @Test
  void commandsOnStoresAnswerAsTheyDid() throws Exception {
    DataSource database =
        new UrlDatabase(store, Optional.empty(), Optional.empty(), Duration.ofSeconds(10));
    JdbcSchema.of(database).create();
    Stores.miss(JdbcGapStore.in(database), "beans", "service", true);
    Stores.parkOne(JdbcOutbox.in(database, "trades"));
    run("gaps STORE beans service");
    run("gaps STORE beans nobody");
    run("outbox list STORE trades");
    Parked parked = JdbcOutbox.in(database, "trades").parked(1).getFirst();
    Map<String, String> key = Map.of("TOKEN", parked.token(), "MESSAGE", parked.messageId());
    run("outbox show STORE trades TOKEN", key);
    run("outbox drop STORE trades TOKEN MESSAGE --dry-run", key);
    run("gap dismiss STORE beans service --all --reason restored --dry-run");
    run("outbox park STORE trades beans user-9 --reason repair");
    run("outbox retry STORE trades --all");
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades");
    outbox.unpark(
        outbox.parked(1).getFirst().token()); // --all no longer releases what a person parked
    run("outbox list STORE trades --limit 1");
    compare("store-answers.txt");
  }

  @Test
  void commandsOnWaitingMessagesAnswerAsTheyDid() throws Exception {
    try (StoringGroup group = new StoringGroup(store)) {
      group.store("anna", "bad", "second").store("bert", "late").consumer.close();
      Map<String, String> topic = Map.of("TOPIC", group.topic);
      run("retries summary STORE TOPIC", topic);
      run("retries list STORE TOPIC billing", topic);
      run("retries show STORE TOPIC billing --key anna --bodies", topic);
      run("retries skip STORE TOPIC billing --key anna --id anna-1", topic);
      run("retries retry STORE TOPIC billing --key bert", topic);
    }
    DataSource database =
        new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect());
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades").scheduling();
    Message reminder = Message.to("beans").key("user-7").id("reminder").text("100");
    outbox.inTransaction(c -> outbox.schedule(c, reminder, Instant.parse("2100-01-01T00:00:00Z")));
    run("outbox scheduled STORE trades");
    run("outbox reschedule STORE trades reminder 2h");
    run("outbox cancel STORE trades reminder");
    compare("waiting-answers.txt");
  }
}
