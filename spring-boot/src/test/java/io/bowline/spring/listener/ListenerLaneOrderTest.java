// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Order per lane, by the annotation and by a property. */
final class ListenerLaneOrderTest {
  static class Annotated extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, orderPerLane = true)
    void on(Received message) {
      failTheFirstOnce(message, seen());
    }
  }

  static class Plain extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void on(Received message) {
      failTheFirstOnce(message, seen());
    }
  }

  private static void failTheFirstOnce(Received message, List<Object> seen) {
    if (message.text().equals("first") && message.attempt() == 1) {
      throw new IllegalStateException("made by the test");
    }
    seen.add(message.text());
  }

  @Test
  void anotherKeyWaitsForARetry() {
    for (Billing billing :
        List.of(
            new Billing(Annotated.class),
            new Billing(Plain.class).with("bowline.listener.order-per-lane=true"))) {
      billing
          .with("bowline.topics[0].lanes=1")
          .run(_ -> {
            billing.send(Billing.order("first"));
            assertEquals(
                List.of("first", "second"), billing.handle(Billing.order("second").key("ben")));
          });
    }
  }
}
