// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.outbox.TooManyPending;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

final class OutboxSizeLimitTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private long now = Long.MAX_VALUE - SECOND; // it wraps
  private long pending;
  private int counted;
  private long mostCounted;
  private LongFunction<CompletableFuture<Long>> apart =
      most -> CompletableFuture.completedFuture(Math.min(most, pending));

  private long count(long most) throws IOException {
    counted++;
    mostCounted = Math.max(mostCounted, Math.min(most, pending));
    if (pending < 0) {
      throw new IOException("away");
    }
    return Math.min(most, pending);
  }

  private OutboxSizeLimit bound(long most) {
    return new OutboxSizeLimit("o", most, true, () -> now);
  }

  private void append(OutboxSizeLimit bound, int messages) throws IOException {
    if (!bound.tryAdmit(this::count, apart, messages, true)) {
      throw new TooManyPending("trades", bound.maxPending());
    }
    pending += messages;
  }

  @Test
  void itIsCountedAtFirstAndThenWhenAPartOfTheRoomMayBeFilled() throws IOException {
    OutboxSizeLimit bound = bound(160_000);
    for (int i = 0; i < 10_001; i++) {
      append(bound, 1);
    }
    assertEquals(2, counted);
    append(bound, 9_000); // a sixteenth of what was left
    assertEquals(2, counted);
    append(bound, 1_000);
    assertEquals(3, counted);
  }

  @Test
  void itIsNotFilledMuchBeyondTheBound() {
    OutboxSizeLimit bound = bound(100_000);
    assertThrows(
        TooManyPending.class,
        () -> {
          while (pending < 200_000) {
            append(bound, 10);
          }
        });
    assertTrue(Math.abs(pending - 100_000) <= 1_000, () -> pending + " wait");
  }

  @Test
  void largeBatchesDoNotFillItMuchBeyondTheBound() {
    OutboxSizeLimit bound = bound(10_000);
    assertThrows(
        TooManyPending.class,
        () -> {
          while (pending < 200_000) {
            append(bound, 2_000);
          }
        });
    assertEquals(10_000, pending);
  }

  @Test
  void anOldCountIsMadeAnew() throws IOException {
    OutboxSizeLimit bound = bound(10_000);
    append(bound, 1);
    now += 5 * SECOND - 1;
    append(bound, 1);
    assertEquals(1, counted);
    now += 1;
    append(bound, 1);
    assertEquals(2, counted);
  }

  @Test
  void aLongBacklogIsCountedLessOften() throws IOException {
    OutboxSizeLimit bound = bound(1_000_000);
    pending = 50_000;
    append(bound, 1);
    now += 49 * SECOND;
    append(bound, 1);
    assertEquals(1, counted);
    now += SECOND;
    append(bound, 1);
    assertEquals(2, counted);
  }

  @Test
  void anInstanceThatAppendsRarelyNoticesWhenOthersFillTheLastRoom() throws IOException {
    OutboxSizeLimit bound = bound(1_000_000);
    pending = 997_000;
    append(bound, 1);
    pending = 1_000_000;
    now += 5 * SECOND;
    assertThrows(TooManyPending.class, () -> append(bound, 1));
  }

  @Test
  void aFullOutboxIsCountedOnceASecond() throws IOException {
    OutboxSizeLimit bound = bound(2);
    append(bound, 2);
    now += 5 * SECOND;
    for (int i = 0; i < 100; i++) {
      assertThrows(TooManyPending.class, () -> append(bound, 1));
    }
    assertEquals(2, counted);
    pending = 1;
    now += SECOND - 1;
    assertThrows(TooManyPending.class, () -> append(bound, 1));
    assertEquals(2, counted);
    now += 1;
    append(bound, 1);
    assertEquals(3, counted);
  }

  @Test
  void aCountThatFailsIsMadeAgainByTheNextButOneSecondLater() throws IOException {
    OutboxSizeLimit bound = bound(10_000);
    pending = -1;
    assertThrows(IOException.class, () -> append(bound, 1));
    pending = 0;
    now += SECOND;
    append(bound, 1);
    assertEquals(2, counted);
  }

  @Test
  void aLongBacklogIsCountedInTheBackground() throws IOException {
    CompletableFuture<Long> result = new CompletableFuture<>();
    apart = _ -> result;
    OutboxSizeLimit bound = bound(500_000);
    pending = 500_000;
    append(bound, 1);
    result.complete(pending);
    assertThrows(TooManyPending.class, () -> append(bound, 1));
    assertEquals(OutboxSizeLimit.MAX_ROWS_COUNTED_IN_APPEND, mostCounted);
    pending = 400_000;
    now += SECOND;
    append(bound, 1); // an outdated result refuses nothing
  }

  @Test
  void anAppendThatMayNotReadIsRefusedOneCountLater() throws IOException {
    CompletableFuture<Long> result = new CompletableFuture<>();
    OutboxSizeLimit bound = bound(2);
    assertTrue(bound.tryAdmit(this::count, _ -> result, 1, false));
    result.complete(2L);
    assertFalse(bound.tryAdmit(this::count, _ -> result, 1, false));
    assertEquals(0, counted);
  }

  @Test
  void theLimitHoldsThoughCountsInTheBackgroundFail() throws IOException {
    apart = _ -> CompletableFuture.failedFuture(new IOException("no connection"));
    OutboxSizeLimit bound = bound(500_000);
    pending = 500_000;
    append(bound, 1);
    now += SECOND;
    assertThrows(TooManyPending.class, () -> append(bound, 1));
  }
}
