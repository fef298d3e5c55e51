// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * Two groups with an inbox have lost the orders "lost-1" and "lost-2" of anna, and report that as a
 * gap. A third group has all orders, and no inbox that would hide a second delivery.
 */
final class LostOrders implements AutoCloseable {
  private static final List<String> ALL = List.of("after", "before", "lost-1", "lost-2");

  final String topic = "orders-" + UUID.randomUUID().toString().substring(0, 8);
  final String billing = "billing-" + topic;
  final String loyalty = "loyalty-" + topic;
  final DataSource database;
  final Map<String, ReliableConsumer> members = new HashMap<>();

  private final String mail = "mail-" + topic;
  private final Bowline bowline;
  private final JdbcOutbox outbox;
  private final List<JdbcInbox> inboxes = new ArrayList<>();
  private final Map<String, List<String>> handledByGroup = new ConcurrentHashMap<>();

  LostOrders(String brokerAddress, String store) throws Exception {
    bowline = Patience.connect(brokerAddress);
    database = new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect());
    JdbcSchema.of(database).create();
    outbox = JdbcOutbox.in(database, topic).keepSent(Duration.ofDays(1));
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(billing, loyalty, mail));
    OutboxRelay.of(outbox, bowline.producer("shop")).start();
    bowline.consumer(topic, mail).start(order -> handled(mail).add(order.id()));

    List.of(billing, loyalty).forEach(this::start);
    send("before");
    Patience.until(
        "both have an order", () -> handled(billing).size() + handled(loyalty).size() == 2);
    members.values().forEach(member -> member.close(Patience.limit()));
    send("lost-1", "lost-2");
    List.of(billing, loyalty).forEach(this::acknowledgeWithoutEffect);
    List.of(billing, loyalty).forEach(this::start);
    send("after");
    Patience.until("both report the gap", () -> hasGap(billing) && hasGap(loyalty));
  }

  /** Starts a member with an inbox and a gap store. */
  void start(String group) {
    JdbcInbox inbox = JdbcInbox.in(database, group).open();
    inboxes.add(inbox);
    members.put(
        group,
        bowline
            .consumer(topic, group)
            .gapStore(JdbcGapStore.in(database))
            .start(inbox.handler((order, _) -> handled(group).add(order.id()))));
  }

  private void acknowledgeWithoutEffect(String group) {
    Set<String> taken = ConcurrentHashMap.newKeySet();
    ReliableConsumer member = bowline.consumer(topic, group).start(order -> taken.add(order.id()));
    Patience.until("the orders are taken", () -> taken.contains("lost-2"));
    member.close(Patience.limit());
  }

  private void send(String... ids) throws Exception {
    List<Message> orders =
        Stream.of(ids).map(id -> Message.to(topic).key("anna").id(id).text("order " + id)).toList();
    outbox.inTransaction(connection -> outbox.append(connection, orders));
    Patience.until("the orders are sent", () -> outbox.pending().rows() == 0);
  }

  boolean hasGap(String group) {
    return JdbcGapStore.in(database).gaps(topic, group).stream()
        .anyMatch(gap -> gap.state() == Gap.State.GAP);
  }

  List<String> handled(String group) {
    return handledByGroup.computeIfAbsent(group, _ -> new CopyOnWriteArrayList<>());
  }

  /** A last order follows all copies, so a group that has it has seen them. */
  void assertEachGroupHasEveryOrderOnce() throws Exception {
    send("sentinel");
    for (String group : List.of(billing, loyalty, mail)) {
      Patience.until(group + " has the last order", () -> handled(group).contains("sentinel"));
      assertEquals(
          ALL,
          handled(group).stream().filter(id -> !id.equals("sentinel")).sorted().toList(),
          group);
    }
  }

  @Override
  public void close() {
    bowline.close();
    inboxes.forEach(JdbcInbox::close);
  }
}
