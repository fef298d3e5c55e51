// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class MessageLeaseTrackerTest {
  private final MessageLeaseTracker<String> leases =
      new MessageLeaseTracker<>(Duration.ofSeconds(30));

  private static long at(long seconds) {
    return TimeUnit.SECONDS.toNanos(seconds);
  }

  @Test
  void renewalsInFlightAreLimitedAndTheOldestComeFirst() {
    for (int i = 0; i < MessageLeaseTracker.MAX_RENEWALS_IN_FLIGHT; i++) {
      leases.startLease("old" + i, at(0));
    }
    leases.startLease("young", at(1));
    List<String> first = leases.beginDueRenewals(at(11));
    assertEquals(MessageLeaseTracker.MAX_RENEWALS_IN_FLIGHT, first.size());
    assertEquals(List.of(), leases.beginDueRenewals(at(12)));
    leases.onRenewed(first.getFirst(), at(11));
    assertEquals(List.of("young"), leases.beginDueRenewals(at(13)));
  }

  @Test
  void isRenewedAtAThirdAndOnlyOnce() {
    leases.startLease("a", at(0));
    assertEquals(List.of(), leases.beginDueRenewals(at(9)));
    assertEquals(List.of("a"), leases.beginDueRenewals(at(10)));
    assertEquals(List.of(), leases.beginDueRenewals(at(11)), "it is on its way");
    assertTrue(leases.isRenewing("a"));
  }

  @Test
  void aRenewalCountsFromWhenItWasAskedFor() {
    leases.startLease("a", at(0));
    assertEquals(List.of("a"), leases.beginDueRenewals(at(10)));
    leases.onRenewed("a", at(10));
    assertFalse(leases.isRenewing("a"));
    assertTrue(leases.isValid("a", at(39)));
    assertFalse(leases.isValid("a", at(40)));
    assertEquals(List.of(), leases.beginDueRenewals(at(19)));
    assertEquals(List.of("a"), leases.beginDueRenewals(at(20)));
  }

  @Test
  void aLeaseIsLostAfterAFailedRenewal() {
    leases.startLease("a", at(0));
    assertEquals(List.of("a"), leases.beginDueRenewals(at(10)));
    leases.onRenewalFailed("a");
    assertFalse(leases.isValid("a", at(11)));
    assertEquals(List.of(), leases.beginDueRenewals(at(20)));
    assertEquals(List.of("a"), leases.removeExpiredOrFailed(at(21)));
    assertEquals(List.of(), leases.removeExpiredOrFailed(at(29)), "reported once");
    leases.onRenewed("a", at(10));
    assertFalse(leases.isValid("a", at(22)));
  }

  @Test
  void anUnansweredRenewalDoesNotProlong() {
    leases.startLease("a", at(0));
    assertEquals(List.of("a"), leases.beginDueRenewals(at(10)));
    assertTrue(leases.isValid("a", at(29)));
    assertFalse(leases.isValid("a", at(30)));
    assertEquals(List.of("a"), leases.removeExpiredOrFailed(at(30)));
  }

  @Test
  void anExpiredLeaseIsLostAndNotRenewed() {
    leases.startLease("a", at(0));
    assertEquals(List.of(), leases.beginDueRenewals(at(31)));
    assertEquals(List.of("a"), leases.removeExpiredOrFailed(at(31)));
  }

  @Test
  void aNewHandleStartsAnew() {
    leases.startLease("a", at(0));
    leases.onRenewalFailed("a");
    leases.startLease("a", at(5));
    assertTrue(leases.isValid("a", at(34)));
    assertEquals(List.of("a"), leases.beginDueRenewals(at(15)));
  }

  @Test
  void aSettledMessageIsForgotten() {
    leases.startLease("a", at(0));
    leases.startLease("b", at(1));
    leases.endLease("a");
    assertEquals(List.of("b"), leases.beginDueRenewals(at(12)));
    assertEquals(List.of("b"), leases.removeExpiredOrFailed(at(40)));
  }

  @Test
  void reportsWhenSomethingIsDue() {
    assertEquals(Long.MAX_VALUE, leases.nanosUntilNextRenewal(at(0)));
    leases.startLease("a", at(0));
    assertEquals(at(10), leases.nanosUntilNextRenewal(at(0)));
    assertEquals(0, leases.nanosUntilNextRenewal(at(12)));
  }
}
