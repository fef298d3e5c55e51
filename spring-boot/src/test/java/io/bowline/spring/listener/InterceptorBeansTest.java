// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.HandlerInterceptor;
import io.bowline.message.Message;
import io.bowline.message.MessageInterceptor;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Interceptors that are beans apply to the sender, the outbox and the listeners. */
final class InterceptorBeansTest {
  @Configuration(proxyBeanMethods = false)
  static class Interceptors {
    @Bean
    @Order(2)
    MessageInterceptor region() {
      return message -> message.header("tenant", message.headers().get("tenant") + "-eu");
    }

    @Bean
    @Order(1)
    MessageInterceptor tenant() {
      return message -> message.header("tenant", "north");
    }

    @Bean
    HandlerInterceptor mdc() {
      return HandlerInterceptor.mdc("tenant");
    }
  }

  static class Beans extends Billing.Noting {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    void on(String body) {
      seen().add(body + " " + MDC.get("tenant"));
    }
  }

  @Test
  void aHeaderOfTheSendersInterceptorsReachesTheListenersMdc() {
    new Shop(false)
        .with(Interceptors.class)
        .with(Beans.class)
        .run(InterceptorBeansTest::sendBothWays);
  }

  private static void sendBothWays(ApplicationContext context) {
    Message message = Message.to(Shop.TOPIC).key("anna");
    context.getBean(BowlineSender.class).send(message.text("direct")).join();
    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
        .executeWithoutResult(
            _ -> context.getBean(TransactionalOutbox.class).append(message.text("stored")));
    List<Object> seen = context.getBean(Beans.class).seen();
    Patience.until("both are handled", () -> seen.size() == 2);
    assertEquals(List.of("direct north-eu", "stored north-eu"), seen);
  }
}
