// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.message.BowlineEvent;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConsumerCustomizer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A customizer recognizes a listener by the names that its consumer uses. */
final class ConsumerCustomizerTest {
  static class Recording implements ConsumerCustomizer {
    final List<BowlineListener> annotations = new CopyOnWriteArrayList<>();

    @Override
    public void customize(ConsumerBuilder consumer, BowlineListener listener) {
      annotations.add(listener);
    }
  }

  static class WithPlaceholders {
    @BowlineListener(
        topic = "${name:orders}",
        group = "${stage}.mailing",
        id = "#{'mail' + 's'}",
        deadLetters = "${name:orders}.dead",
        types = "${stage}.placed",
        tags = {"${stage}.north", "eu"},
        concurrency = 3)
    void confirm(String order) {}
  }

  static class WithSeveralTopics {
    @BowlineListener(topics = "#{'orders,refunds'.split(',')}", group = "ledger")
    void book(String order) {}
  }

  @BowlineEvent(topic = Billing.TOPIC, type = "placed", key = "id")
  record Placed(String id) {}

  static class WithDefaults {
    @BowlineListener
    void confirm(Placed order) {}
  }

  private static void assertEachAnnotation(Class<?> bean, Consumer<BowlineListener> check) {
    new Billing(bean, Recording.class)
        .with("stage=test", "spring.kafka.consumer.group-id=mailing")
        .run(context ->
            assertThat(context.getBean(Recording.class).annotations)
                .isNotEmpty()
                .allSatisfy(check));
  }

  @Test
  void placeholdersAndExpressionsAreResolved() {
    assertEachAnnotation(
        WithPlaceholders.class,
        listener -> {
          assertThat(listener.group()).isEqualTo("test.mailing");
          assertThat(listener.topic()).isEqualTo("orders");
          assertThat(listener.topics()).isEmpty();
          assertThat(listener.id()).isEqualTo("mails");
          assertThat(listener.deadLetters()).isEqualTo("orders.dead");
          assertThat(listener.types()).containsExactly("test.placed");
          assertThat(listener.tags()).containsExactly("test.north", "eu");
          assertThat(listener.concurrency()).isEqualTo(3);
        });
  }

  @Test
  void anExpressionGivesSeveralTopics() {
    assertEachAnnotation(
        WithSeveralTopics.class,
        listener -> {
          assertThat(listener.topics()).containsExactly("orders", "refunds");
          assertThat(listener.topic()).isEmpty();
        });
  }

  @Test
  void namesThatAreLeftOutAreFilledIn() {
    assertEachAnnotation(
        WithDefaults.class,
        listener -> {
          assertThat(listener.group()).isEqualTo("mailing");
          assertThat(listener.id()).isEqualTo("mailing");
          assertThat(listener.topic()).isEqualTo("orders");
        });
  }
}
