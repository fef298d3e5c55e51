// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.ported;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.MigratingService;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.amqp.core.Binding;
import org.springframework.amqp.core.ExchangeBuilder;
import org.springframework.amqp.core.Queue;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

/** Follows "Leave the old queues" of docs/migration/spring-amqp.md while a sender keeps sending. */
@Tag("long")
final class LeavingAnOldQueueIT {
  private static final String PLACED = "order.placed";
  private static final String CANCELLED = "order.cancelled";

  static class OldQueue {
    @Bean
    Queue queue(@Value("${exchange}") String exchange) {
      return new Queue(exchange + "-old");
    }
  }

  static class OldBinding {
    @Bean
    Binding binding(@Value("${exchange}") String exchange) {
      return bindingOf(exchange + "-old", exchange, PLACED);
    }
  }

  static class Invoices {
    private final JdbcTemplate jdbc;

    Invoices(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    void write(String order) {
      jdbc.update("insert into invoice (body) values (?)", order);
    }
  }

  record Ported(Invoices invoices) {
    @BowlineListener(queues = "${exchange}-old", group = "billing")
    void on(String order) {
      invoices.write(order);
    }
  }

  record WithInbox(Invoices invoices) {
    @BowlineListener(
        topic = "${exchange}",
        queues = "${exchange}-old",
        tags = PLACED,
        group = "billing",
        inbox = true)
    void on(String order) {
      invoices.write(order);
    }
  }

  record OnItsOwnQueue(Invoices invoices) {
    @BowlineListener(topic = "${exchange}", tags = PLACED, group = "billing", inbox = true)
    void on(String order) {
      invoices.write(order);
    }
  }

  private static Binding bindingOf(String queue, String exchange, String routingKey) {
    return new Binding(queue, Binding.DestinationType.QUEUE, exchange, routingKey, Map.of());
  }

  private static List<String> invoices(MigratingService service) {
    return service.jdbc.query("select body from invoice order by id", (row, _) -> row.getString(1));
  }

  @ParameterizedTest
  @CsvSource({"direct, Spring AMQP", "topic, Bowline"})
  void eachOrderIsBilledOnceAndInOrder(String exchangeType, String sender) throws Exception {
    try (Bowline other = Patience.connect(Servers.rabbitmq().address());
        ReliableProducer producer = other.producer("till").open();
        MigratingService service = new MigratingService()) {
      String exchange = service.exchange;
      String oldQueue = exchange + "-old";
      String newQueue = exchange + ".billing.0";
      service.jdbc.execute("create table invoice (id serial primary key, body text)");
      service.rabbit.declareExchange(new ExchangeBuilder(exchange, exchangeType).build());
      service.rabbit.declareQueue(new Queue(exchange + "-refunds"));
      service.rabbit.declareBinding(bindingOf(exchange + "-refunds", exchange, CANCELLED));
      ConfigurableApplicationContext ported =
          service.startInstance(
              List.of(OldQueue.class, OldBinding.class, Invoices.class, Ported.class));
      List<String> placed = new CopyOnWriteArrayList<>();
      service.startClient(number -> {
        String key = "k" + number % 3;
        String text = key + " " + number;
        String tag = number % 5 == 0 ? CANCELLED : PLACED;
        if (sender.equals("Bowline")) {
          producer.send(Message.to(exchange).key(key).tag(tag).text(text)).join();
        } else {
          service.sendWithSpringAmqp(tag, text);
        }
        if (tag.equals(PLACED)) {
          placed.add(text);
        }
      });
      service.awaitTraffic();

      // Step 1. A pause then gives the old queue a backlog for the next steps.
      ported.close();
      ConfigurableApplicationContext withInbox =
          service.startInstance(List.of(OldQueue.class, Invoices.class, WithInbox.class));
      service.awaitTraffic();
      withInbox.getBean(ListenerRegistry.class).pause("billing", "to get a backlog");

      // Step 2, with the call that bowline ensure makes.
      assertTrue(
          other.admin().ensure(TopicSpec.of(exchange).lanes(1).groups("billing")).isAsAsked());
      if (exchangeType.equals("direct")) {
        service.rabbit.declareBinding(bindingOf(newQueue, exchange, PLACED));
      }
      service.awaitTraffic();
      assertTrue(service.readyMessages(newQueue) > 0, "some orders are in both queues");

      // Step 3. AMQP does not count fetched messages, so the invoices show that they are done.
      List<String> untilUnbound = List.copyOf(placed);
      service.rabbit.removeBinding(bindingOf(oldQueue, exchange, PLACED));
      withInbox.getBean(ListenerRegistry.class).resume("billing");
      Patience.until(
          "the old queue is empty",
          () ->
              service.readyMessages(oldQueue) == 0 && invoices(service).containsAll(untilUnbound));
      service.awaitTraffic();

      // Step 4, as a rolling deployment.
      service.startInstance(List.of(Invoices.class, OnItsOwnQueue.class));
      service.awaitTraffic();
      withInbox.close();
      assertEquals(0, service.readyMessages(oldQueue));
      service.rabbit.deleteQueue(oldQueue);
      service.awaitTraffic();

      service.stopTraffic();
      Patience.until("all are billed", () -> invoices(service).containsAll(placed));
      assertEquals(placed, invoices(service));
    }
  }
}
