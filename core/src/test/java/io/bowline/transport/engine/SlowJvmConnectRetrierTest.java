// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class SlowJvmConnectRetrierTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private int attempts;

  private static SlowJvmConnectRetrier loading(int classesPerSecond) {
    return new SlowJvmConnectRetrier(
        delay -> CompletableFuture.completedFuture(delay.toSeconds() * classesPerSecond));
  }

  private int attemptsUntilGivenUp(SlowJvmConnectRetrier start, Verdict verdict) {
    attempts = 0;
    assertThrows(
        TransportException.class,
        () -> start.connectRetryingWhileJvmStarts("some", TIMEOUT, () -> fail(verdict)));
    return attempts;
  }

  private String fail(Verdict verdict) {
    attempts++;
    throw new TransportException(verdict, "no answer");
  }

  @Test
  void aTimeoutThatWasSpentOnLoadingClassesDoesNotCount() {
    assertEquals(
        "connected",
        loading(80)
            .connectRetryingWhileJvmStarts(
                "some", TIMEOUT, () -> attempts == 0 ? fail(Verdict.UNKNOWN) : "connected"));
  }

  @Test
  void aBrokerThatIsAwayOrRefusesIsTriedOnce() {
    assertEquals(1, attemptsUntilGivenUp(loading(1), Verdict.UNKNOWN));
    assertEquals(1, attemptsUntilGivenUp(loading(80), Verdict.REFUSED));
    SlowJvmConnectRetrier failsEarly = new SlowJvmConnectRetrier(_ -> new CompletableFuture<>());
    assertEquals(1, attemptsUntilGivenUp(failsEarly, Verdict.UNKNOWN));
  }

  @Test
  void onlyTheFirstConnectionOfAClientIsRepeatedAndAtMostTwice() {
    SlowJvmConnectRetrier start = loading(80);
    assertEquals(3, attemptsUntilGivenUp(start, Verdict.UNKNOWN));
    assertEquals(1, attemptsUntilGivenUp(start, Verdict.UNKNOWN));
  }

  @Test
  void aConnectionThatBeginsDuringTheFirstIsRepeatedToo() {
    SlowJvmConnectRetrier start = loading(80);
    int ofSecond =
        start.connectRetryingWhileJvmStarts(
            "some", TIMEOUT, () -> attemptsUntilGivenUp(start, Verdict.UNKNOWN));
    assertEquals(3, ofSecond);
  }
}
