// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.message.Lanes;
import io.bowline.message.Received;
import io.bowline.spring.Billing.Noting;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Keys that are no strings. */
public final class TypedKeysTest {
  public static final String LONG = "org.apache.kafka.common.serialization.Long";

  /** The bytes of some are UTF-8, and those of others are not. */
  public static final List<Long> KEYS =
      List.of(0L, 1L, 49L, 128L, 200L, 255L, 1000L, 12594L, 70000L, -1L);

  static class Numbered extends Noting {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    void on(@Header(BowlineListener.KEY) long key, Received message) {
      seen().add(key + " in " + message.origin().lane());
    }
  }

  private static void inTransaction(ApplicationContext context, Runnable work) {
    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
        .executeWithoutResult(_ -> work.run());
  }

  @Test
  void theSerializedKeyChoosesTheLaneAlsoThroughTheOutbox() {
    new Shop(false)
        .with(Numbered.class)
        .property("bowline.topics[0].lanes", "7")
        .property("bowline.keys.serializer", LONG + "Serializer")
        .property("bowline.keys.deserializer", LONG + "Deserializer")
        .run(context -> {
          List<Object> expected = new ArrayList<>();
          for (long key : KEYS) {
            inTransaction(
                context,
                () -> context.getBean(TransactionalOutbox.class).append(Shop.TOPIC, key, "x"));
            context.getBean(BowlineSender.class).send(Shop.TOPIC, "" + key, "x").join();
            String place = key + " in " + Lanes.of(ByteBuffer.allocate(8).putLong(key).array(), 7);
            expected.addAll(List.of(place, place));
          }
          List<Object> seen = context.getBean(Numbered.class).seen();
          Patience.until("all arrive", () -> seen.size() == expected.size(), () -> seen);
          assertThat(seen).containsExactlyInAnyOrderElementsOf(expected);
        });
  }

  @Test
  void aNumberWithoutASerializerFailsTheCommitAlsoIfThatIsCaught() {
    new Shop(false)
        .run(context -> {
          TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
          Runnable caught =
              () ->
                  assertThatThrownBy(() -> outbox.append(Shop.TOPIC, 7L, "x"))
                      .hasMessageContaining("bowline.keys.serializer");
          assertThatThrownBy(() -> inTransaction(context, caught))
              .isInstanceOf(RuntimeException.class);
        });
  }
}
