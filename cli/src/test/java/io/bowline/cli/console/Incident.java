// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.LoggedChanges;
import io.bowline.cli.Shell;
import io.bowline.cli.Stores;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;

/** A broker and a database in memory, with a console and a command line that may change them. */
final class Incident implements AutoCloseable {
  final String store = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  final DataSource database =
      new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect());
  final InMemoryBroker broker = InMemoryBroker.named("incident-" + UUID.randomUUID());
  final JdbcOutbox outbox =
      JdbcOutbox.in(database, "trades").keySequences("trade-service").keepSent(Duration.ofDays(1));
  final LoggedChanges log = new LoggedChanges();

  Incident() {
    JdbcSchema.of(database).create();
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of("beans").groups("service").deadLetters("dead"));
    }
  }

  ConsoleVisit openConsole() {
    return new ConsoleVisit(
        Map.of(), broker.address(), "--store", store, "--allow-changes", log.by());
  }

  /** Runs a command in which STORE and BROKER stand for the addresses, and 7 is the input. */
  Shell.Result run(String command) {
    String words = command.replace("STORE", store).replace("BROKER", broker.address());
    return new Shell().onTerminal().input("7").execute((words + " " + log.by()).split(" "));
  }

  Shell.Result succeed(String command) {
    Shell.Result result = run(command);
    assertEquals(ExitStatus.OK, result.status(), result::toString);
    return result;
  }

  static Message deadLetter(String id, String key) {
    return Message.to("dead")
        .id(id)
        .key(key)
        .text("body of " + id)
        .header(DeadLetterHeaders.TOPIC, "beans")
        .header(DeadLetterHeaders.GROUP, "service");
  }

  void send(Message... messages) {
    try (Bowline bowline = Bowline.connect(broker.address());
        ReliableProducer producer = bowline.producer("shop").open()) {
      assertTrue(producer.sendAll(List.of(messages)).join().allConfirmed());
    }
  }

  /** Lets the outbox keep messages as sent, which the broker does not have. */
  void keepAsSent(List<Message> messages) throws Exception {
    outbox.inTransaction(connection -> outbox.append(connection, messages));
    for (LaneLease lease : outbox.take("relay", outbox.lanes(), Patience.limit())) {
      deleteRows(outbox, lease, readLane(outbox, lease, 100, 10_000));
    }
    outbox.leave("relay");
  }

  /** The group has no inbox, and misses m4 to m6 of user-7. The outbox has sent so many. */
  void loseThreeMessages(int sent) throws Exception {
    keepAsSent(
        IntStream.rangeClosed(1, sent)
            .mapToObj(n -> Message.to("beans").key("user-7").id("m" + n).text("order " + n))
            .toList());
    Stores.miss(JdbcGapStore.in(database), "beans", "service", true, 6);
  }

  /** The ids and bodies of a topic at the broker, without Bowline's own records. */
  List<String> stored(String topic) {
    return broker.stored(topic).stream()
        .filter(one -> one.body().length > 0)
        .map(one -> one.messageId() + " " + new String(one.body(), UTF_8))
        .sorted()
        .toList();
  }

  @Override
  public void close() {
    log.close();
  }
}
