// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.Gap;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A shop that sends orders through an outbox, and a group that writes an invoice for each with an
 * inbox and a gap store. An order's body is its id. An id that begins with "bad" becomes a dead
 * letter, and one with "late" fails.
 */
final class Shop implements AutoCloseable {
  final String topic = "orders-" + UUID.randomUUID().toString().substring(0, 8);
  final String group = "billing-" + topic;
  final String otherGroup = "mail-" + topic;
  final String brokerAddress;
  final Bowline bowline;
  final TestDatabase sender;
  final TestDatabase receiver;
  final JdbcOutbox outbox;
  final JdbcInbox inbox;

  private @Nullable OutboxRelay relay;
  private @Nullable ReliableConsumer member;

  Shop(String brokerAddress, TestDatabase sender, TestDatabase receiver) {
    this.brokerAddress = brokerAddress;
    this.sender = sender;
    this.receiver = receiver;
    bowline = Patience.connect(brokerAddress);
    outbox = JdbcOutbox.in(sender.pool, "shop").keepSent(Duration.ofDays(7));
    inbox = JdbcInbox.in(receiver.pool, group).purgeByHand().open();
    receiver.run("create table invoice (order_id varchar(400))");
  }

  /** A shop with one database, whose topic exists and whose relay runs. */
  static Shop on(String brokerAddress, TestDatabase.Kind kind) {
    TestDatabase database = new TestDatabase(kind);
    return new Shop(brokerAddress, database, database).open();
  }

  static Shop inMemory(TestDatabase.Kind kind) {
    return on(newMemoryBroker(), kind);
  }

  static String newMemoryBroker() {
    return InMemoryBroker.named("shop-" + UUID.randomUUID()).address();
  }

  Shop open() {
    return open(2);
  }

  Shop open(int lanes) {
    bowline
        .admin()
        .ensure(
            TopicSpec.of(topic).lanes(lanes).groups(group, otherGroup).deadLetters(deadLetters()));
    return deploySender();
  }

  String deadLetters() {
    return topic + "-dead";
  }

  /** Starts a new run of the relay, which numbers its messages from 1. */
  Shop deploySender() {
    return deploySender(outbox);
  }

  Shop deploySender(JdbcOutbox store) {
    if (relay != null) {
      relay.close();
    }
    relay = OutboxRelay.of(store, bowline.producer("shop")).start();
    return this;
  }

  ConsumerBuilder billing() {
    return bowline.consumer(topic, group).gapStore(JdbcGapStore.in(receiver.pool));
  }

  Handler invoicing() {
    return invoicing(inbox);
  }

  static Handler invoicing(JdbcInbox inbox) {
    return inbox.handler(Shop::writeInvoice);
  }

  static void writeInvoice(Received order, Connection connection) throws SQLException {
    if (order.text().startsWith("bad")) {
      throw new Unprocessable("no such article");
    }
    if (order.text().startsWith("late")) {
      throw new IllegalStateException("the partner is down");
    }
    TestDatabase.run(connection, "insert into invoice values (?)", order.text());
  }

  Shop startBilling() {
    return startBilling(builder -> builder);
  }

  Shop startBilling(UnaryOperator<ConsumerBuilder> settings) {
    start(settings.apply(billing().deadLetters(deadLetters())), invoicing());
    return awaitRecordOf(group);
  }

  /** Waits until a member has recorded its group, which it does in the background. */
  Shop awaitRecordOf(String name) {
    Patience.until(
        "the record of " + name,
        () -> receiver.count("bowline_inbox_group where group_name = ?", name) == 1);
    return this;
  }

  /** Replaces the running member of the group. */
  Shop start(ConsumerBuilder builder, Handler handler) {
    stopBilling();
    member = builder.start(handler);
    return this;
  }

  Shop stopBilling() {
    if (member != null) {
      member.close(Patience.limit());
      member = null;
    }
    return this;
  }

  Message order(String id) {
    return Message.to(topic).key("anna").id(id).text(id);
  }

  private List<Message> orders(String... ids) {
    return Stream.of(ids).map(this::order).toList();
  }

  /** Appends orders, and waits until the outbox has sent and kept them. */
  Shop send(String... ids) {
    return send(orders(ids));
  }

  Shop send(List<Message> messages) {
    append(messages);
    Patience.until("the outbox is empty", () -> sender.count("bowline_outbox") == 0);
    return this;
  }

  void append(List<Message> messages) {
    try {
      outbox.inTransaction(connection -> outbox.append(connection, messages));
    } catch (Exception failure) {
      throw new IllegalStateException(failure);
    }
  }

  /** Sends orders, and waits for their invoices. */
  Shop bill(String... ids) {
    return send(ids).awaitInvoices(ids);
  }

  Shop awaitInvoices(String... ids) {
    Patience.until("the invoices", () -> invoices().containsAll(List.of(ids)), this::invoices);
    return this;
  }

  List<String> invoices() {
    return receiver.run("select order_id from invoice").stream().sorted().toList();
  }

  /**
   * Stops the group, and sends orders that are acknowledged without a trace in its database. That
   * is what a failover leaves behind.
   */
  Shop lose(String... ids) {
    return lose(orders(ids));
  }

  Shop lose(List<Message> messages) {
    return loseOn(bowline, messages);
  }

  /** Loses orders without a member on the shop's own connection, as a purge of the queue does. */
  Shop purge(String... ids) {
    try (Bowline other = Patience.connect(brokerAddress)) {
      return loseOn(other, orders(ids));
    }
  }

  private Shop loseOn(Bowline connection, List<Message> messages) {
    Set<String> taken = ConcurrentHashMap.newKeySet();
    start(connection.consumer(topic, group), message -> taken.add(message.id()));
    send(messages);
    List<String> ids = messages.stream().map(one -> one.id().orElseThrow()).toList();
    Patience.until("the orders are taken", () -> taken.containsAll(ids), () -> taken);
    return stopBilling();
  }

  /** Sends an order through an outbox in another database. */
  Shop sendFrom(TestDatabase database, String name, String id) {
    JdbcOutbox other = JdbcOutbox.in(database.pool, name);
    OutboxRelay otherRelay = OutboxRelay.of(other, bowline.producer(name)).start();
    try {
      other.inTransaction(connection -> other.append(connection, order(id)));
      Patience.until("the outbox is empty", () -> database.count("bowline_outbox") == 0);
      return this;
    } catch (Exception failure) {
      throw new IllegalStateException(failure);
    } finally {
      otherRelay.close();
    }
  }

  /** Waits until the clock has moved on, so that what follows has a later time. */
  Shop awaitLaterMillisecond() {
    Instant later = Instant.now().plusMillis(5);
    Patience.until("a later time", () -> Instant.now().isAfter(later));
    return this;
  }

  /** Waits until the group has reported a gap. */
  Shop awaitGap() {
    JdbcGapStore store = JdbcGapStore.in(receiver.pool);
    Patience.until(
        "a reported gap",
        () -> store.gaps(topic, group).stream().anyMatch(gap -> gap.state() == Gap.State.GAP));
    return this;
  }

  /** The command with these options, which covers everything that has been sent so far. */
  String[] command(String... options) {
    List<String> words = new ArrayList<>(commandWithDefaultSpan());
    words.addAll(List.of("--until", "now"));
    words.addAll(List.of(options));
    return Shell.patient(words.toArray(String[]::new));
  }

  @SuppressWarnings("ReferenceEquality")
  List<String> commandWithDefaultSpan() {
    List<String> words =
        new ArrayList<>(
            List.of(
                "reconcile", brokerAddress, receiver.address, topic, group, "--outbox", "shop"));
    if (sender != receiver) {
      words.addAll(List.of("--outbox-store", sender.address));
    }
    return words;
  }

  Result reconcile(String... options) {
    return Shell.run(command(options));
  }

  /** Waits until the comparison has these counts, and checks its exit status. */
  Result expect(int status, Map<String, Integer> counts, String... options) {
    String[] json = Stream.concat(Stream.of(options), Stream.of("--json")).toArray(String[]::new);
    Deque<Result> results = new ArrayDeque<>();
    Patience.until(
        "the counts " + counts,
        () -> results.add(reconcile(json)) && counts.equals(countsOf(results.getLast())),
        results::getLast);
    Result last = results.getLast();
    assertEquals(status, last.status(), last::toString);
    return last;
  }

  /** The counts that are not 0. */
  static Map<String, Integer> countsOf(Result result) {
    Map<String, Integer> counts = new TreeMap<>();
    result
        .json()
        .path("counts")
        .properties()
        .forEach(one -> counts.put(one.getKey(), one.getValue().asInt()));
    counts.values().removeIf(count -> count == 0);
    return counts;
  }

  /** Resends, and checks that so many copies were confirmed. */
  Result expectResend(int copies, String... options) {
    Result result =
        reconcile(
            Stream.concat(Stream.of("--resend", "--json"), Stream.of(options))
                .toArray(String[]::new));
    assertEquals(0, result.status(), result::toString);
    assertEquals(copies, result.json().at("/resend/confirmed").asInt(-1), result::toString);
    return result;
  }

  /** Runs the suggested command that has a word, as a shell would. */
  Result runSuggested(Result earlier, String word, String... further) {
    Map<String, String> variables =
        Map.of(
            "\"$BROKER\"", brokerAddress,
            "\"$STORE\"", receiver.address,
            "\"$OUTBOX_STORE\"", sender.address);
    for (JsonNode step : earlier.json().path("next")) {
      String command = step.path("command").asText();
      if (command.contains(word)) {
        List<String> words = new ArrayList<>();
        Pattern.compile("'([^']*)'|\\S+")
            .matcher(command)
            .results()
            .skip(1)
            .forEach(one -> words.add(one.group(1) == null ? one.group() : one.group(1)));
        words.replaceAll(one -> variables.getOrDefault(one, one));
        words.addAll(List.of(further));
        return Shell.run(words.toArray(String[]::new));
      }
    }
    throw new AssertionError("No suggested command has " + word + ": " + earlier);
  }

  @Override
  public void close() {
    stopBilling();
    if (relay != null) {
      relay.close();
    }
    bowline.close();
    inbox.close();
    sender.close();
    receiver.close();
  }
}
