// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Shell.Result;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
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
    String line = command.replace("ADDRESS", broker.address()).replace("STORE", store);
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
    today.computeIfAbsent(path, unseen -> new TreeSet<>()).add(type);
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
              .start(
                  message -> {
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
    run("outbox park STORE trades beans user-9 --reason repair");
    run("outbox retry STORE trades --all");
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades");
    outbox.unpark(outbox.parked(1).get(0).token()); // --all no longer releases what a person parked
    run("outbox list STORE trades --limit 1");
    compare("store-answers.txt");
  }
}
