// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.ported;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.spring.MigratingService;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.TopicExchange;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Follows "From your own outbox table" of docs/migration/overview.md with rolling deployments,
 * while orders keep coming.
 */
@Tag("long")
final class LeavingAnOutboxTableIT {
  private static final String PLACED = "order.placed";

  private final MigratingService service = new MigratingService();
  private final JdbcTemplate jdbc = service.jdbc;
  private final List<ConfigurableApplicationContext> serving = new CopyOnWriteArrayList<>();
  private final Set<Integer> runningRequests = ConcurrentHashMap.newKeySet();

  interface Publisher {
    void publish(String customer, String order);
  }

  record ToOldTable(JdbcTemplate jdbc) implements Publisher {
    @Override
    public void publish(String customer, String order) {
      jdbc.update("insert into old_outbox (customer, body) values (?, ?)", customer, order);
    }
  }

  record BySwitch(JdbcTemplate jdbc, TransactionalOutbox outbox, @Value("${exchange}") String topic)
      implements Publisher {
    @Override
    public void publish(String customer, String order) {
      if (jdbc.queryForList("select 1 from outbox_switch where done = 1").isEmpty()) {
        jdbc.update("insert into old_outbox (customer, body) values (?, ?)", customer, order);
      } else {
        outbox.append(Message.to(topic).key(customer).tag("order.placed").text(order));
      }
    }
  }

  record ToBowline(TransactionalOutbox outbox, @Value("${exchange}") String topic)
      implements Publisher {
    @Override
    public void publish(String customer, String order) {
      outbox.append(Message.to(topic).key(customer).tag(PLACED).text(order));
    }
  }

  @AfterEach
  void close() {
    service.close();
  }

  private void placeOrder(int number) {
    String customer = "k" + number % 4;
    runningRequests.add(number);
    try {
      List<ConfigurableApplicationContext> instances = List.copyOf(serving);
      ConfigurableApplicationContext instance = instances.get(number / 4 % instances.size());
      instance
          .getBean(TransactionTemplate.class)
          .executeWithoutResult(_ -> {
            Integer count =
                instance
                    .getBean(JdbcTemplate.class)
                    .queryForObject(
                        "update customer set orders = orders + 1 where id = ? returning orders",
                        Integer.class,
                        customer);
            instance.getBean(Publisher.class).publish(customer, customer + " " + count);
          });
    } finally {
      runningRequests.remove(number);
    }
  }

  /** One round of the hand-written poller. */
  private void sendOldRows() {
    for (Map<String, ?> row : jdbc.queryForList("select id, body from old_outbox order by id")) {
      service.sendWithSpringAmqp(PLACED, String.valueOf(row.get("body")));
      jdbc.update("delete from old_outbox where id = ?", Objects.requireNonNull(row.get("id")));
    }
  }

  private void deployRolling(Class<?> version, String... properties) throws Exception {
    serving.add(service.startInstance(List.of(version), properties));
    service.awaitTraffic();
    ConfigurableApplicationContext replaced = serving.removeFirst();
    awaitRunningRequests();
    replaced.close();
  }

  private void awaitRunningRequests() {
    Set<Integer> running = Set.copyOf(runningRequests);
    Patience.until("running requests end", () -> Collections.disjoint(running, runningRequests));
  }

  private int rows(String table) {
    return jdbc.queryForList("select 1 from " + table).size();
  }

  @Test
  void eachOrderIsSentOnceAndInTheOrderOfItsCustomer() throws Exception {
    jdbc.execute("create table customer (id text primary key, orders int default 0)");
    jdbc.execute("insert into customer (id) values ('k0'), ('k1'), ('k2'), ('k3')");
    jdbc.execute("create table old_outbox (id bigserial primary key, customer text, body text)");
    TopicExchange exchange = new TopicExchange(service.exchange);
    Queue queue = new Queue(service.exchange + "-billing");
    service.rabbit.declareExchange(exchange);
    service.rabbit.declareQueue(queue);
    service.rabbit.declareBinding(BindingBuilder.bind(queue).to(exchange).with(PLACED));
    serving.add(service.startInstance(List.of(ToOldTable.class)));
    service.startClient(this::placeOrder);
    service.startClient(this::placeOrder);
    service.awaitTraffic();
    sendOldRows();

    // Step 1.
    jdbc.execute("create table outbox_switch (done int)");
    jdbc.execute("insert into outbox_switch values (0)");
    deployRolling(
        BySwitch.class,
        "bowline.outbox.name=shop",
        "bowline.outbox.parallel-keys=true",
        "bowline.outbox.relay.enabled=false");
    sendOldRows();
    service.awaitTraffic();

    // Step 2, while the poller is behind.
    jdbc.execute("update outbox_switch set done = 1");
    service.awaitTraffic();
    assertTrue(rows("old_outbox") > 0 && rows("bowline_outbox") > 0, "both tables have rows");

    // Step 3.
    awaitRunningRequests();
    sendOldRows();
    assertEquals(0, rows("old_outbox"));

    // Step 4.
    deployRolling(ToBowline.class, "bowline.outbox.name=shop", "bowline.outbox.parallel-keys=true");
    assertEquals(0, rows("old_outbox"));
    jdbc.execute("drop table old_outbox, outbox_switch");
    service.awaitTraffic();

    service.stopTraffic();
    Patience.until(
        "all are sent", () -> service.readyMessages(queue.getName()) >= service.finishedRequests());
    List<String> expected =
        jdbc
            .query(
                "select id, orders from customer",
                (row, _) -> ordersOf(row.getString(1), row.getInt(2)))
            .stream()
            .flatMap(List::stream)
            .toList();
    assertEquals(MigratingService.byKey(expected), MigratingService.byKey(takeAll(queue)));
  }

  private static List<String> ordersOf(String customer, int count) {
    return IntStream.rangeClosed(1, count).mapToObj(number -> customer + " " + number).toList();
  }

  private List<String> takeAll(Queue queue) {
    List<String> texts = new ArrayList<>();
    for (long left = service.readyMessages(queue.getName()); left > 0; left--) {
      var message = service.rabbit.getRabbitTemplate().receive(queue.getName());
      texts.add(new String(Objects.requireNonNull(message).getBody(), StandardCharsets.UTF_8));
    }
    return texts;
  }
}
