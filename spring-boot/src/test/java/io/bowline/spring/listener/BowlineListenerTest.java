// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.spring.Shop;
import io.bowline.spring.Shop.Trades;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Methods that are called for messages. */
final class BowlineListenerTest {
  private final Shop shop = new Shop(true);

  private void send(ApplicationContext context, String text) {
    try (ReliableProducer producer = context.getBean(Bowline.class).producer("test").open()) {
      producer.send(Message.to(Shop.TOPIC).key("user-7").text(text)).join();
    }
    Patience.until("it is handled", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
  }

  /** An order of beans. */
  record Order(String user, int beans) {}

  /** Fails twice for each order, after it has stored it. */
  static class Beans {
    private final Trades trades;
    final List<String> calls = new CopyOnWriteArrayList<>();

    Beans(Trades trades) {
      this.trades = trades;
    }

    @BowlineListener(topic = "${beans.topic}", group = "beans", inbox = true)
    void deduct(Order order, Received message) {
      calls.add(order.user() + " " + order.beans() + " " + message.key().orElse(""));
      trades.store("call " + calls.size());
      if (calls.size() < 3) {
        throw new IllegalStateException("call " + calls.size() + " fails, as a test has it");
      }
    }
  }

  @Configuration(proxyBeanMethods = false)
  static class WithBeans {
    @Bean
    Beans beans(Trades trades) {
      return new Beans(trades);
    }

    @Bean
    ConsumerCustomizer hasty() {
      return (consumer, _) ->
          consumer.retry(Retry.forever().backoff(Duration.ofMillis(1), Duration.ofMillis(10)));
    }
  }

  @Test
  void aMethodThatFailedTwiceHasOneEffect() {
    shop.with(WithBeans.class).property("beans.topic", Shop.TOPIC);
    shop.run(context -> {
      send(context, "{\"user\":\"anna\",\"beans\":100}");
      Beans beans = context.getBean(Beans.class);
      assertEquals(List.of("anna 100 user-7", "anna 100 user-7", "anna 100 user-7"), beans.calls);
      assertEquals(1, context.getBean(Trades.class).count());
    });
  }

  /** Takes several messages at once, each value with its message. */
  static class Batches {
    final List<String> seen = new CopyOnWriteArrayList<>();

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true, batch = 10)
    void deduct(List<Order> orders, List<Received> messages) {
      for (int i = 0; i < orders.size(); i++) {
        seen.add(orders.get(i).beans() + " " + messages.get(i).key().orElse(""));
      }
    }
  }

  @Test
  void aListTakesSeveralMessages() {
    shop.with(Batches.class);
    shop.run(context -> {
      send(context, "{\"user\":\"anna\",\"beans\":100}");
      send(context, "{\"user\":\"anna\",\"beans\":200}");
      assertEquals(List.of("100 user-7", "200 user-7"), context.getBean(Batches.class).seen);
    });
  }

  /** Stores all texts of a list, and fails at the one that is "bad". */
  static class ManyKeys {
    private final Trades trades;
    final List<List<String>> lists = new CopyOnWriteArrayList<>();

    ManyKeys(Trades trades) {
      this.trades = trades;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true, acrossKeys = true)
    void deduct(List<String> texts) {
      lists.add(texts);
      texts.forEach(trades::store);
      if (texts.contains("bad")) {
        throw new IllegalStateException("it fails, as a test has it");
      }
    }
  }

  @Test
  void aListAcrossKeysIsOneTransactionAndItsBadMessageStopsNoOther() {
    try (Bowline early = Bowline.connect(shop.broker.address());
        ReliableProducer producer = early.producer("test").open()) {
      early.admin().ensure(TopicSpec.of(Shop.TOPIC).lanes(1).groups("beans"));
      for (String text : List.of("a", "b", "bad", "c", "d")) {
        producer.send(Message.to(Shop.TOPIC).key(text).text(text)).join();
      }
    }
    shop.with(ManyKeys.class).property("bowline.topics[0].lanes", "1");
    shop.property("bowline.listener.concurrency", "1");
    shop.run(context -> {
      Patience.until("all others are stored", () -> context.getBean(Trades.class).count() == 4);
      assertTrue(context.getBean(ManyKeys.class).lists.stream().anyMatch(l -> l.size() > 1));
    });
  }

  /** Methods that cannot work, each by itself. */
  static final class Mistakes {
    private Mistakes() {}

    /** Its result would be acknowledged before it is there. */
    static class Returns {
      @BowlineListener(topic = Shop.TOPIC, group = "beans")
      String deduct(String text) {
        return text;
      }
    }

    /** Only an inbox has a transaction. */
    static class Connects {
      @BowlineListener(topic = Shop.TOPIC, group = "beans")
      void deduct(java.sql.Connection connection) {}
    }

    /** No such topic. */
    static class Misspells {
      @BowlineListener(topic = "beans.deduce", group = "beans")
      void deduct(String text) {}
    }
  }

  /** Of consumers and relays. */
  private static List<String> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith("bowline-poll") || name.startsWith("bowline-outbox"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(
      classes = {Mistakes.Returns.class, Mistakes.Connects.class, Mistakes.Misspells.class})
  void aListenerThatCannotWorkEndsTheStart(Class<?> mistake) {
    shop.with(mistake).property("bowline.create-topics", "never");
    Throwable failure = assertThrows(AssertionError.class, () -> shop.run(_ -> {}));
    while (failure.getCause() != null) {
      failure = failure.getCause();
    }
    String said = String.valueOf(failure.getMessage());
    assertTrue(
        said.contains("returns a value") || said.contains("inbox") || said.contains("deduce"),
        said);
    Patience.until("no thread is left", () -> threads().isEmpty(), BowlineListenerTest::threads);
  }
}
