// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;

/**
 * Three keys are parked with two orders each: anna and bert in the retry store of billing, which
 * cannot read their first orders, and carl in the outbox. Billing and the relay keep running.
 */
final class ParkedOrders implements AutoCloseable {
  static final String UNREADABLE = "the amount is no number: com.example.shop.billing.AmountParser";
  static final String UNDER_REVIEW = "the fraud team reviews the orders of this customer";

  final String topic = "parked-" + UUID.randomUUID().toString().substring(0, 8);
  final String dead = topic + "-dead";
  final String billing = topic + "-billing";

  private final Bowline bowline;
  private final JdbcOutbox outbox;
  private final Map<String, List<String>> billedByKey = new ConcurrentHashMap<>();

  ParkedOrders(String brokerAddress, String store) throws Exception {
    bowline = Patience.connect(brokerAddress);
    DataSource database =
        new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect());
    JdbcSchema.of(database).create();
    TopicSpec spec = TopicSpec.of(topic).lanes(1).groups(billing).deadLetters(dead);
    bowline.admin().ensure(spec);
    outbox = JdbcOutbox.in(database, topic).scheduling();
    append("anna", "1O", "11");
    append("bert", "2O", "21");
    append("carl", "30", "31");
    OutboxKeys.in(database, topic).park(topic, "carl", UNDER_REVIEW);
    OutboxRelay.of(outbox, bowline.producer("shop")).start();

    JdbcRetryStore retries = JdbcRetryStore.in(database);
    bowline
        .consumer(spec, billing)
        .retryStore(retries, Duration.ofSeconds(5))
        .parkKey()
        .start(this::bill);
    Patience.until(
        "the orders of anna and bert are stored",
        () -> retries.keys(topic, billing).summary().messages() == 4);
  }

  private void append(String key, String... amounts) throws Exception {
    for (String amount : amounts) {
      Message order = Message.to(topic).key(key).id(key + "-" + amount).text(amount);
      outbox.inTransaction(connection -> outbox.append(connection, order));
    }
  }

  private void bill(Received order) {
    if (!order.text().matches("[0-9]+")) {
      throw new Unprocessable(UNREADABLE);
    }
    billed(order.key().orElseThrow()).add(order.text());
  }

  private List<String> billed(String key) {
    return billedByKey.computeIfAbsent(key, _ -> new CopyOnWriteArrayList<>());
  }

  void scheduleReminder(String toTopic) throws Exception {
    Message reminder = Message.to(toTopic).key("anna").id("reminder").text("pay");
    outbox.inTransaction(
        connection -> outbox.schedule(connection, reminder, Instant.now().plusSeconds(86_400)));
  }

  /** A last order of the key follows all others, so no further one can be on its way. */
  void assertBilled(String key, String... amounts) throws Exception {
    append(key, "0");
    List<String> billed = billed(key);
    Patience.until("the last order of " + key + " is billed", () -> billed.contains("0"));
    assertEquals(List.of(amounts), List.copyOf(billed).subList(0, billed.size() - 1), key);
  }

  @Override
  public void close() {
    bowline.close();
  }
}
