// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.ListenerRegistry;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Profile;

/** Settings of an id that no listener has belong to a bean that is turned off, or are misspelt. */
final class UnknownListenerIdTest {
  @AutoClose private final ConnectionLog log = new ConnectionLog();

  @Profile("worker")
  static class Worker {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void bill(String order) {}

    @BowlineListener(topic = Billing.TOPIC, group = "audit", id = "billed")
    void audit(String order) {}
  }

  private static Billing worker() {
    return new Billing(Worker.class).with("spring.profiles.active=worker");
  }

  private List<String> warnings() {
    return log.warnings().stream().filter(line -> line.contains("no listener has")).toList();
  }

  @Test
  void aServiceStartsWithoutTheListenerAndListsItsSettings() {
    new Billing(Worker.class)
        .with(
            "bowline.listeners.billing.retry.attempts=8",
            "bowline.listeners.billing.tags=eu.*,us.*",
            "bowline.listeners.billing.gap-store=true")
        .run(context -> {
          assertThat(context.getBean(ListenerRegistry.class).ids()).isEmpty();
          assertThat(warnings())
              .singleElement()
              .asString()
              .contains(
                  "[bowline.listeners.billing.gap-store,"
                      + " bowline.listeners.billing.retry.attempts,"
                      + " bowline.listeners.billing.tags]");
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"biling", "bliling", "billings", "xxbilling", "lling", "Bil-Lign"})
  void anIdWithinTwoEditsEndsTheStartAndNamesTheNearestListener(String id) {
    worker()
        .with("bowline.listeners." + id + ".concurrency=3")
        .isRefused("Did you mean bowline.listeners.billing?");
  }

  @Test
  void theRefusalSaysHowToTurnAListenerOff() {
    worker()
        .with("bowline.listeners.billed2.concurrency=3")
        .isRefused("bowline.listeners.billed2.auto-startup=false");
  }

  @ParameterizedTest
  @ValueSource(strings = {"xxxbilling", "ling", "shipping"})
  void anIdThatDiffersMoreIsOnlyReported(String id) {
    worker()
        .with("bowline.listeners." + id + ".concurrency=3", "bowline.listeners.billing.tags=eu")
        .run(_ ->
            assertThat(warnings())
                .singleElement()
                .asString()
                .contains("[bowline.listeners." + id + ".concurrency]", "[billed, billing]"));
  }

  @Test
  void aListenerWithoutAutoStartupIsNotReported() {
    worker()
        .with("bowline.listeners.billing.auto-startup=false")
        .run(_ -> assertThat(warnings()).isEmpty());
  }
}
