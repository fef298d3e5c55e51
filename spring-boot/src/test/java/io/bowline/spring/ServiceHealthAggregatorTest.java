// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.ServiceHealthAggregator.HealthLevel;
import io.bowline.spring.ServiceHealthAggregator.HealthReport;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** What Actuator reports of a service. */
final class ServiceHealthAggregatorTest {
  private final Shop shop = new Shop(false);

  private static HealthReport report(ApplicationContext context) {
    return ServiceHealthAggregator.of(context.getBean(MessagingComponents.class));
  }

  /** Something to consume with. */
  static class Beans {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    void deduct(String text) {}
  }

  @Test
  void aBrokerThatIsAwayDoesNotMakeItDown() {
    shop.with(Beans.class);
    shop.broker.kill();
    shop.run(context -> {
      HealthReport away = report(context);
      assertEquals(HealthLevel.DEGRADED, away.level(), away::toString);
      assertTrue(away.details().containsKey("consumer of Beans.deduct"), away::toString);
      shop.broker.start();
      Patience.until(
          "all is well", () -> report(context).level() == HealthLevel.UP, () -> report(context));
      Map<String, Object> shown = context.getBean(BowlineEndpoint.class).read();
      List<?> consumers = (List<?>) Objects.requireNonNull(shown.get("consumers"));
      assertEquals(1, consumers.size());
      assertTrue(consumers.getFirst().toString().contains("group=beans"), shown::toString);
      assertTrue(shown.containsKey("outbox"), shown::toString);
    });
  }

  /** Its handler blocks until the latch is released. */
  @Configuration(proxyBeanMethods = false)
  static class Stuck {
    final CountDownLatch end = new CountDownLatch(1);

    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    void deduct(String text) throws InterruptedException {
      end.await();
    }

    @Bean
    ConsumerCustomizer impatient() {
      return (consumer, _) -> consumer.stuckAfter(Duration.ofSeconds(1));
    }
  }

  @Test
  void aStuckConsumerMakesItDown() {
    shop.with(Stuck.class);
    shop.run(context -> {
      try (ReliableProducer producer = context.getBean(Bowline.class).producer("test").open()) {
        producer.send(Message.to(Shop.TOPIC).text("100")).join();
      }
      Patience.until(
          "it is down", () -> report(context).level() == HealthLevel.DOWN, () -> report(context));
      context.getBean(Stuck.class).end.countDown();
      Patience.until(
          "it is up again", () -> report(context).level() == HealthLevel.UP, () -> report(context));
    });
  }
}
