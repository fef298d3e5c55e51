// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.Billing.Noting;
import io.bowline.spring.BowlineListener;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

/** A predicate in front of a listener. */
final class ListenerFilterTest {
  record Order(int cents) {}

  static class Filters {
    @Bean
    Predicate<Order> large() {
      return order -> order.cents > 10;
    }

    @Bean
    Predicate<Received> json() {
      return message -> message.text().startsWith("{");
    }
  }

  static class Single extends Noting {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        filter = "${filter}")
    void on(Order order) {
      seen().add(order.cents);
    }
  }

  static class Batches extends Noting {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        filter = "json")
    void on(List<Order> orders) {
      orders.forEach(order -> seen().add(order.cents));
    }
  }

  static class Later extends Noting {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        filter = "json")
    CompletableFuture<?> on(Order order) {
      return CompletableFuture.completedFuture(seen().add(order.cents));
    }
  }

  private static void assertHandles(
      Class<?> listener, String filter, List<Integer> cents, int dead) {
    Billing billing = new Billing(Filters.class, listener).with("filter=" + filter);
    billing.run(_ -> {
      assertEquals(
          cents,
          billing.handle(
              Billing.order("{\"cents\":5}"),
              Billing.order("<order/>"),
              Billing.order("{\"cents\":50}")));
      assertThat(billing.deadLetters()).hasSize(dead);
    });
  }

  @Test
  void aFilterOfMessagesRunsBeforeTheValueIsRead() {
    List.of(Single.class, Batches.class, Later.class)
        .forEach(listener -> assertHandles(listener, "json", List.of(5, 50), 0));
  }

  @Test
  void aFilterOfValuesDoesNotDropWhatItCannotRead() {
    assertHandles(Single.class, "large", List.of(50), 1);
  }

  @Test
  void mistakesEndTheStart() {
    new Billing(Single.class).with("filter=large").isRefused("no bean of type Predicate");
    new Billing(Filters.class, Single.class, Later.class)
        .with("filter=large")
        .isRefused("whose filter differs");
  }
}
