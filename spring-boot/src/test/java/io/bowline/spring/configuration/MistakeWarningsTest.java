// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.BowlineEvent;
import io.bowline.spring.Billing;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.engine.codec.EventClassRegistry;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Each mistake is logged, and the nearest right program is not. */
final class MistakeWarningsTest {
  @AutoClose private final ConnectionLog log = new ConnectionLog();

  @BowlineEvent(topic = "mistakes.twice", type = "placed", key = "number")
  record Placed(int number) {}

  @BowlineEvent(topic = "mistakes.keys", type = "paid", key = "number")
  record Paid(int number) {}

  @BowlineEvent(topic = "mistakes.keys", type = "cancelled")
  record Cancelled(int number) {}

  @BowlineEvent(topic = "mistakes.no-keys", type = "viewed")
  record Viewed(int number) {}

  private List<String> warningsWith(String text) {
    return log.warnings().stream().filter(line -> line.contains(text)).toList();
  }

  @Test
  void anEventWithoutAKeyIsLoggedOnlyBesideOneWithAKey() {
    new Billing()
        .run(context -> {
          EventClassRegistry events = context.getBean(EventClassRegistry.class);
          List.of(Cancelled.class, Viewed.class, Placed.class).forEach(events::register);
          assertEquals(List.of(), warningsWith("has no key"));
          events.register(Paid.class);
        });
    assertThat(warningsWith("has no key"))
        .singleElement()
        .asString()
        .contains("$Cancelled has no key", "$Paid");
  }
}
