// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.lifecycle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.engine.lifecycle.ShutdownTimeBudget;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.core.env.StandardEnvironment;

/** How long the end of an application waits for a running listener. */
final class ShutdownTest {
  /** Longer than the default time of calls, and that for leaving the group. */
  private static final Duration SLOW = Duration.ofSeconds(19);

  static class Report {
    final CountDownLatch begun = new CountDownLatch(1);

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void write(String order) {
      begun.countDown();
      var _ = Patience.holdsWithin(SLOW, () -> false);
    }
  }

  private static Billing stopDuringACall(String setting) {
    Billing billing = new Billing(Report.class).with(setting);
    billing.run(context -> {
      billing.send(Billing.order("one"));
      Patience.until("it runs", () -> context.getBean(Report.class).begun.getCount() == 0);
    });
    return billing;
  }

  @Test
  void aCallFinishesWithinTheConfiguredTime() {
    List<CompletableFuture<Billing>> together =
        Stream.of(
                "spring.lifecycle.timeout-per-shutdown-phase=10m",
                "bowline.listener.leave-within=2m")
            .map(setting ->
                CompletableFuture.supplyAsync(
                    () -> stopDuringACall(setting), task -> new Thread(task).start()))
            .toList();
    assertEquals(
        List.of(0L, 0L), together.stream().map(one -> one.join().unacknowledged()).toList());
  }

  @Test
  void aRelayThatMakesProgressHasMostOfTheShutdownsTime() {
    CompletableFuture<List<Long>> seconds = new CompletableFuture<>();
    new ShutdownTimeBudget(new StandardEnvironment())
        .closeRelays(
            "relay",
            (timeout, limit) -> seconds.complete(List.of(timeout.toSeconds(), limit.toSeconds())));
    assertEquals(List.of(10L, 22L), seconds.join());
  }

  @Test
  void aPartThatCannotCloseDoesNotHoldUpTheShutdown() {
    CompletableFuture<Boolean> serverIsBack = new CompletableFuture<>();
    CompletableFuture<Boolean> closed = new CompletableFuture<>();
    new ShutdownTimeBudget(new StandardEnvironment())
        .stopListeners(Duration.ZERO, () -> closed.complete(serverIsBack.join()));
    assertFalse(closed.isDone());
    serverIsBack.complete(true);
    assertTrue(closed.join());
  }
}
