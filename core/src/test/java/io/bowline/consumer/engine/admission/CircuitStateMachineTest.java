// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Seed;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.failure.HandlerFailureClassifier;
import io.bowline.retry.Retry;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A circuit breaker's states, at a given time. */
@ExtendWith(Seed.class)
class CircuitStateMachineTest {
  private static final long SECOND = 1_000_000_000;
  private static final Duration FIRST = Duration.ofSeconds(1);
  private static final Duration LONGEST = Duration.ofSeconds(4);

  /** Without jitter, since chance is none. */
  private final CircuitStateMachine circuit =
      new CircuitStateMachine(
          CircuitBreaker.after(3).backoff(FIRST, LONGEST),
          null,
          Retry.attempts(5),
          HandlerFailureClassifier.DEFAULT,
          () -> 0);

  private void opens(long now) {
    for (int i = 0; i < 3; i++) {
      assertTrue(circuit.isClosed());
      assertTrue(circuit.onCallFailed(false, new IOException("down"), now));
    }
    assertFalse(circuit.isClosed());
  }

  @Test
  void itOpensAfterSoManyFailuresInARow() {
    assertEquals(0, circuit.nanosUntilNextCall(7, true));
    opens(7);
    assertEquals(SECOND, circuit.nanosUntilNextCall(7, true));
    assertFalse(circuit.isClosedWithoutFailures());
  }

  @Test
  void aSuccessResetsTheCount() {
    assertTrue(circuit.onCallFailed(false, new IOException("down"), 0));
    assertTrue(circuit.onCallFailed(false, new IOException("down"), 0));
    assertFalse(circuit.isClosedWithoutFailures());
    circuit.onCallSucceeded(false, 0);
    assertTrue(circuit.isClosedWithoutFailures());
    opens(0);
  }

  @Test
  void afterTheWaitOneCallProbesAndNoOther() {
    opens(0);
    assertEquals(1, circuit.nanosUntilNextCall(SECOND - 1, true));
    assertEquals(0, circuit.nanosUntilNextCall(SECOND, true));
    assertTrue(circuit.beginProbeIfOpen(true));
    assertEquals(CircuitStateMachine.UNKNOWN_WAIT, circuit.nanosUntilNextCall(100 * SECOND, true));
  }

  @Test
  void aSuccessfulProbeClosesTheCircuitAndResetsTheWaits() {
    opens(0);
    assertTrue(circuit.beginProbeIfOpen(true));
    circuit.onCallSucceeded(true, 0);
    assertTrue(circuit.isClosedWithoutFailures());
    assertFalse(circuit.beginProbeIfOpen(true));
    opens(0);
    assertEquals(SECOND, circuit.nanosUntilNextCall(0, true));
  }

  @Test
  void aProbeThatFailsOpensItForTwiceAsLongUpToTheLongest() {
    opens(0);
    long now = 0;
    for (long wait : List.of(1, 2, 4, 4, 4)) {
      assertEquals(wait * SECOND, circuit.nanosUntilNextCall(now, true));
      now += wait * SECOND;
      assertTrue(circuit.beginProbeIfOpen(true));
      assertFalse(
          circuit.onCallFailed(true, new IOException("down"), now), "not held against its message");
    }
  }

  @Test
  void aLimitThatIsSetReplacesThirtyOfTheLongestWaits() {
    CircuitStateMachine patient =
        new CircuitStateMachine(
            CircuitBreaker.after(1),
            Duration.ofHours(4),
            Retry.attempts(5),
            HandlerFailureClassifier.DEFAULT,
            () -> 0);
    patient.onCallFailed(false, new IOException("down"), 0);
    assertTrue(patient.beginProbeIfOpen(false));
    assertFalse(patient.onCallFailed(true, new IOException("down"), 14_399 * SECOND));
    assertTrue(patient.beginProbeIfOpen(false));
    assertTrue(patient.onCallFailed(true, new IOException("down"), 14_400 * SECOND));
    assertTrue(patient.isClosed());
  }

  @Test
  void anEarlierCallNeitherClosesNorProlongsAnOpenCircuit() {
    opens(0);
    assertFalse(circuit.onCallFailed(false, new IOException("down"), SECOND / 2));
    circuit.onCallSucceeded(false, 0);
    assertFalse(circuit.isClosed());
    assertEquals(SECOND / 2, circuit.nanosUntilNextCall(SECOND / 2, true));
  }

  @Test
  void aProbeWithoutAResultIsFollowedAtOnce() {
    opens(0);
    assertTrue(circuit.beginProbeIfOpen(true));
    circuit.onInconclusiveProbe();
    assertEquals(0, circuit.nanosUntilNextCall(2 * SECOND, true));
    assertTrue(circuit.beginProbeIfOpen(true));
  }

  @Test
  void waitsAreShortenedByChanceByAFifthAtMost() {
    long seed = Seed.value();
    CircuitStateMachine random =
        new CircuitStateMachine(
            CircuitBreaker.after(1).backoff(FIRST, LONGEST),
            null,
            Retry.attempts(5),
            HandlerFailureClassifier.DEFAULT,
            new Random(seed));
    assertTrue(random.onCallFailed(false, new IOException("down"), 0));
    long wait = random.nanosUntilNextCall(0, true);
    assertTrue(wait > SECOND * 79 / 100 && wait <= SECOND, "seed " + seed + ": " + wait);
  }

  @Test
  void whichFailuresCountIsByClassAndCause() {
    CircuitBreaker any = CircuitBreaker.after(1);
    assertTrue(counts(any, new IllegalStateException()));
    assertTrue(counts(any, new StackOverflowError()));
    assertFalse(counts(any, new Unprocessable("bad")));
    CircuitBreaker some = any.on(IOException.class).on(IllegalStateException.class);
    assertTrue(counts(some, new EOFException()));
    assertTrue(counts(some, new UncheckedIOException(new IOException())));
    assertTrue(counts(some, new IllegalStateException()));
    assertFalse(counts(some, new IllegalArgumentException()));
  }

  @Test
  void aFatalFailureNeverCounts() {
    HandlerFailureClassifier fatal =
        HandlerFailureClassifier.DEFAULT.withClasses(true, List.of(IOException.class));
    CircuitBreaker rule = CircuitBreaker.after(1).on(IOException.class);
    assertFalse(
        new CircuitStateMachine(rule, null, Retry.attempts(5), fatal, () -> 0)
            .countsTowardsOpening(new EOFException()));
    assertTrue(counts(rule, new EOFException()));
  }

  private static boolean counts(CircuitBreaker rule, Throwable failure) {
    return new CircuitStateMachine(
            rule, null, Retry.attempts(5), HandlerFailureClassifier.DEFAULT, () -> 0)
        .countsTowardsOpening(failure);
  }

  @Test
  void aRingOfCausesEnds() {
    Exception one = new Exception("one");
    Exception two = new Exception("two", one);
    assertEquals(one, one.initCause(two));
    assertFalse(counts(CircuitBreaker.after(1).on(IOException.class), two));
  }

  @Test
  void nonsenseIsRefused() {
    assertThrows(IllegalArgumentException.class, () -> CircuitBreaker.after(0));
    CircuitBreaker one = CircuitBreaker.after(1);
    assertThrows(IllegalArgumentException.class, () -> one.backoff(Duration.ZERO, LONGEST));
    assertThrows(IllegalArgumentException.class, () -> one.backoff(LONGEST, FIRST));
  }

  @Test
  void aProbeThatHadFailedBeforeDoesNotDelayAFreshOne() {
    opens(0);
    assertTrue(circuit.beginProbeIfOpen(false));
    assertFalse(circuit.onCallFailed(true, new IOException("down"), SECOND));
    assertEquals(2 * SECOND, circuit.nanosUntilNextCall(SECOND, false));
    assertEquals(0, circuit.nanosUntilNextCall(SECOND, true));
  }
}
