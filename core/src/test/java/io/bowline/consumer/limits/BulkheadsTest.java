// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.limits;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A consumer whose concurrency applies to each resource, here the first letter of a message. */
final class BulkheadsTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Starts with a call that hangs, and with more keys of its resource than there are handlers. */
  private ScriptedSubscription startWithHangingResource() throws InterruptedException {
    fixture.builder.concurrency(1);
    ScriptedSubscription member = fixture.startWithBulkheads(2);
    for (String text : List.of("a1", "a2", "a3")) {
      fixture.hold(text);
      member.deliver(text, text);
      fixture.awaitBegun("a1");
    }
    return member;
  }

  @Test
  void aHangingResourceHoldsOnlyItsOwnMessages() throws InterruptedException {
    ScriptedSubscription member = startWithHangingResource();
    member.deliver("mixed", "b1");
    member.deliver("mixed", "a4");
    awaitAccepted(member, "b1");
    member.deliver("other", "b2");
    awaitAccepted(member, "b1", "b2");
    assertEquals(List.of("a1", "b1", "b2"), fixture.begun);

    List.of("a1", "a2", "a3").forEach(fixture::release);
    Await.until("all are accepted", () -> member.accepted().size() == 6);
  }

  @Test
  void waitingMessagesOfALostLaneKeepNoPermit() throws InterruptedException {
    ScriptedSubscription member = startWithHangingResource();
    member.deliver("other", "b1");
    awaitAccepted(member, "b1");
    member.inPoll(() -> member.listener().lost(Set.of(0, 1))).join();
    member.deliver("later", "a4");

    fixture.release("a1");
    fixture.awaitBegun("a4");
    assertEquals(List.of("a1", "b1", "a4"), fixture.begun);
  }

  @Test
  void aCircuitBreakerIsRefused() {
    fixture.builder.circuitBreaker(CircuitBreaker.after(3));
    assertThrows(IllegalStateException.class, () -> fixture.startWithBulkheads(2));
  }
}
