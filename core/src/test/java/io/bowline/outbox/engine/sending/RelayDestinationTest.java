// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import static io.bowline.outbox.engine.sending.TestDestinations.key;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When a destination is paused, probed and reported. */
final class RelayDestinationTest {
  private static final long SECOND = 1_000_000_000;
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final RelayDestination destination = TestDestinations.one();

  private void fails(String key, long now) {
    assertTrue(destination.tryAdmitSend(key(key), now));
    destination.recordFailure(key(key), "no right", now);
  }

  private void sends(int count) {
    for (int i = 0; i < count; i++) {
      assertTrue(destination.tryAdmitSend(key("k" + i), 0));
    }
  }

  private List<String> reasons(long now) {
    return RelaySendStall.healthProblems(List.of(destination.toStall()), MINUTE, now);
  }

  @Test
  void failuresOfOneKeyPauseNothing() {
    for (int i = 0; i < 10; i++) {
      fails("a", i);
    }
    assertFalse(destination.pauseIfStalled(10));
  }

  @Test
  void afterFailuresOfTwoKeysOneMessageProbesWithBackOffUntilAConfirm() {
    fails("a", 0);
    fails("b", 0);
    assertFalse(destination.tryAdmitSend(key("c"), SECOND - 1));
    fails("c", SECOND);
    assertFalse(destination.tryAdmitSend(key("d"), 3 * SECOND - 1));
    assertTrue(destination.tryAdmitSend(key("d"), 3 * SECOND));
    assertFalse(destination.tryAdmitSend(key("e"), 4 * SECOND));
    assertTrue(reasons(4 * SECOND).getFirst().endsWith("no right"));
    destination.recordConfirm(4 * SECOND);
    assertTrue(
        destination.tryAdmitSend(key("e"), 4 * SECOND)
            && destination.tryAdmitSend(key("f"), 4 * SECOND));
  }

  @Test
  void aSlowDestinationIsNotPausedWhileAnswersArrive() {
    sends(1_000);
    for (long now = SECOND; now < 500 * SECOND; now += SECOND) {
      assertFalse(destination.pauseIfStalled(now));
      destination.recordConfirm(now);
    }
  }

  @Test
  void aSilentDestinationIsPausedSoonAndReportedLater() {
    sends(1_000);
    assertTrue(destination.pauseIfStalled(3 * SECOND));
    assertEquals(List.of(), reasons(3 * SECOND));
    assertTrue(reasons(11 * SECOND).getFirst().contains("topic t have waited for 11 s"));
  }

  @Test
  void aFewUnansweredMessagesPauseNothing() {
    sends(3);
    assertFalse(destination.pauseIfStalled(100 * SECOND));
  }

  private void pause() {
    fails("a", 0);
    fails("b", 0);
  }

  @Test
  void whileItIsPausedOnlyTheProbeIsStillSent() {
    assertTrue(destination.tryAdmitSend(key("earlier"), 0));
    pause();
    assertTrue(destination.tryAdmitSend(key("probe"), SECOND));
    assertTrue(destination.canStillSend(key("probe")));
    assertFalse(destination.canStillSend(key("earlier")));
  }

  @Test
  void aProbeThatSaysNothingIsFollowedByTheNextAtOnce() {
    assertTrue(destination.tryAdmitSend(key("earlier"), 0));
    pause();
    assertTrue(destination.tryAdmitSend(key("probe"), SECOND));
    destination.releaseInFlight(key("earlier"), SECOND);
    assertFalse(destination.tryAdmitSend(key("next"), SECOND));
    destination.releaseInFlight(key("probe"), SECOND);
    assertTrue(destination.tryAdmitSend(key("next"), SECOND));
  }

  @Test
  void aRetryOnRequestEndsTheBackOff() {
    pause();
    destination.retryNow(1);
    assertTrue(destination.tryAdmitSend(key("probe"), 1));
  }

  @Test
  void messagesThatHaveEndedDoNotCountAsUnanswered() {
    sends(3);
    destination.recordConfirmedSize(10);
    destination.recordConfirm(0);
    assertTrue(destination.tryAdmitPipelinedSend(10));
    destination.releaseInFlight(key("k1"), 0);
    destination.recordFailure(key("k2"), "no right", 0);
    assertEquals(SECOND, destination.nanosWithoutConfirm(SECOND));
    destination.recordConfirm(0);
    assertEquals(0, destination.nanosWithoutConfirm(SECOND));
  }

  @Test
  void newMessagesDoNotHideThatItIsSilent() {
    assertTrue(destination.tryAdmitSend(key("a"), SECOND));
    assertTrue(destination.tryAdmitSend(key("b"), 5 * SECOND));
    assertEquals(5 * SECOND, destination.nanosWithoutConfirm(6 * SECOND));
  }

  @Test
  void aFailingDestinationIsReportedFromItsFirstPause() {
    fails("a", 100 * SECOND);
    fails("b", 100 * SECOND);
    assertEquals(List.of(), reasons(101 * SECOND));
    fails("c", 103 * SECOND);
    assertTrue(reasons(103 * SECOND).getFirst().contains("have waited for 3 s"));
  }
}
