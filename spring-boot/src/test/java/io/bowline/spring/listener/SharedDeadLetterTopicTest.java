// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.Shop;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;

/** A listener whose inbox would skip the dead letters of a second group is logged. */
final class SharedDeadLetterTopicTest {
  static class Writers {
    @BowlineListener(topic = "orders", group = "billing", deadLetters = "orders.dead")
    void bill(String order) {}

    @BowlineListener(topic = "returns", group = "billing", deadLetters = "orders.dead")
    void refund(String order) {}

    @BowlineListener(topic = "orders", group = "stock", deadLetters = "orders.dead")
    void reserve(String order) {}
  }

  static class WithInbox {
    @BowlineListener(topic = "orders.dead", group = "failed-orders", inbox = true)
    void markFailed(String order) {}
  }

  static class WithPattern {
    @BowlineListener(topicPattern = ".*dead", group = "failed-orders", inbox = true)
    void markFailed(String order) {}
  }

  static class WithoutInbox {
    @BowlineListener(topic = "orders.dead", group = "failed-orders")
    void markFailed(String order) {}
  }

  static class WithFilter {
    @Bean
    Predicate<Received> ofBilling() {
      return letter -> "billing".equals(letter.headers().get(DeadLetterHeaders.GROUP));
    }

    @BowlineListener(
        topic = "orders.dead",
        group = "failed-orders",
        inbox = true,
        filter = "ofBilling")
    void markFailed(String order) {}
  }

  private static List<String> warningsAtStart(Class<?> reader, String deadLettersOfStock) {
    try (ConnectionLog log = new ConnectionLog()) {
      new Shop(false)
          .with(Writers.class)
          .with(reader)
          .property("bowline.create-topics", "always")
          .property("bowline.listeners.stock.dead-letters", deadLettersOfStock)
          .run(context -> {});
      return log.warnings().stream().filter(line -> line.contains("and no filter")).toList();
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {WithInbox.class, WithPattern.class})
  void anInboxWithoutAFilterIsLoggedOnce(Class<?> reader) {
    assertThat(warningsAtStart(reader, "orders.dead"))
        .singleElement()
        .asString()
        .contains("Group failed-orders", "orders.dead", "[billing, stock]", "bowline-dead-group");
  }

  @ParameterizedTest
  @ValueSource(classes = {WithoutInbox.class, WithFilter.class})
  void aListenerThatMissesNoLetterIsNotLogged(Class<?> reader) {
    assertThat(warningsAtStart(reader, "orders.dead")).isEmpty();
  }

  @Test
  void theLettersOfOneGroupNeedNoFilter() {
    assertThat(warningsAtStart(WithInbox.class, "stock.dead")).isEmpty();
  }
}
