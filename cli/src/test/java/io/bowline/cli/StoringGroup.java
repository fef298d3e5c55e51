// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * The running group billing with a retry store. Until it is repaired, a body that begins with "bad"
 * parks its key, and "late" lets it wait for an hour.
 */
public final class StoringGroup implements AutoCloseable {
  public final String topic = "orders-" + UUID.randomUUID();
  public final StoredKeys keys;
  public final ReliableConsumer consumer;
  public volatile boolean repaired;
  public volatile String reason = "no such \u001b[1m bean";

  private final String address;
  private final InMemoryBroker broker = InMemoryBroker.named(topic);
  private final Bowline bowline = Patience.connect(broker.address());
  private final List<String> handled = new CopyOnWriteArrayList<>();
  private final CountDownLatch closing = new CountDownLatch(1);
  private volatile String held = "";

  public StoringGroup(String address) {
    this.address = address;
    DataSource database =
        new UrlDatabase(address, Optional.empty(), Optional.empty(), Patience.connect());
    JdbcSchema.of(database).create();
    RetryStore store = JdbcRetryStore.in(database);
    keys = store.keys(topic, "billing");
    bowline.admin().ensure(TopicSpec.of(topic).lanes(2).groups("billing").deadLetters("dead"));
    consumer =
        bowline
            .consumer(topic, "billing")
            .retry(Retry.attempts(5).backoff(Duration.ofHours(1), Duration.ofHours(1)))
            .retryStore(store, Duration.ofSeconds(5))
            .deadLetters("dead")
            .parkKey()
            .start(this::handle);
  }

  private void handle(Received message) throws InterruptedException {
    if (!repaired && message.text().startsWith("bad")) {
      throw new Unprocessable(reason);
    }
    if (!repaired && message.text().equals("late")) {
      throw new IllegalStateException("the partner is down");
    }
    handled.add(message.text());
    if (message.text().equals(held)) {
      closing.await();
    }
  }

  /** The call for this body lasts until the group is closed. */
  public void hold(String body) {
    held = body;
  }

  /**
   * Sends messages with the ids {@code key-1}, {@code key-2} …, and waits until they are stored.
   */
  public StoringGroup store(String key, String... bodies) {
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      for (int i = 0; i < bodies.length; i++) {
        String id = key.replaceAll("\\W", "") + "-" + (i + 1);
        producer.send(Message.to(topic).key(key).id(id).text(bodies[i])).join();
      }
    }
    Patience.until("all are acknowledged", () -> broker.unaccepted(topic, "billing") == 0);
    return this;
  }

  public void awaitHandled(String... bodies) {
    Patience.until("all are handled", () -> handled.size() >= bodies.length, () -> handled);
    assertEquals(List.of(bodies), handled);
  }

  private String[] words(String command, String... options) {
    return Shell.patient(
        Stream.concat(Stream.of("retries", command, address, topic, "billing"), Stream.of(options))
            .toArray(String[]::new));
  }

  public Result run(String command, String... options) {
    return Shell.run(words(command, options));
  }

  /** Runs {@code edit} with this standard input. */
  public Result edit(String input, String... options) {
    return new Shell().input(input).execute(words("edit", options));
  }

  /** Parks three keys, and repairs one with each command. */
  public void isRepairedByCommands() {
    store("anna", "bad", "anna's second")
        .store("bert", "bad bytes", "bert's second")
        .store("carl", "bad code");
    Result list = run("list", "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, list.status(), list.err());
    assertEquals(List.of("anna-1", "bert-1", "carl-1"), list.json().findValuesAsText("messageId"));
    assertEquals(
        List.of("bad", "anna's second"),
        run("show", "--key=anna", "--bodies", "--json").json().findValuesAsText("body"));

    succeeds(edit("good", "--key=anna", "--id=anna-1"));
    awaitHandled("good", "anna's second");

    succeeds(run("skip", "--key=bert", "--id=bert-1"));
    awaitHandled("good", "anna's second", "bert's second");
    assertEquals(
        List.of("bad bytes"),
        broker.stored("dead").stream().map(letter -> new String(letter.body(), UTF_8)).toList());

    repaired = true;
    succeeds(run("retry", "--all"));
    awaitHandled("good", "anna's second", "bert's second", "bad code");
    Patience.until("the store is empty", () -> keys.summary().keys() == 0);
    succeeds(run("summary"));
  }

  private static void succeeds(Result result) {
    assertEquals(ExitStatus.OK, result.status(), result::toString);
  }

  @Override
  public void close() {
    closing.countDown();
    bowline.close();
  }
}
