// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.outbox.EmptyOutbox;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DueMessageReleaserTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private long now;
  private long scheduled;
  private int counts;
  private boolean fails;
  private Duration overdue = Duration.ZERO;

  private final DueMessageReleaser releases =
      new DueMessageReleaser(
          "shop",
          new EmptyOutbox() {
            @Override
            public Duration overdue() {
              return overdue;
            }

            @Override
            public int releaseDue() {
              if (fails) {
                throw new IllegalStateException("a test");
              }
              return 1;
            }

            @Override
            public long countScheduled(long most) {
              counts++;
              return Math.min(most, scheduled);
            }
          },
          () -> now);

  private int countsInTenMinutes() {
    counts = 0;
    for (int second = 0; second < 600; second++) {
      assertFalse(releases.releaseDueScheduledBatch());
      now += Duration.ofSeconds(1).toNanos();
    }
    return counts;
  }

  @Test
  void scheduledMessagesAreCountedEveryTenSecondsUpToALimit() {
    scheduled = 5_000_000;
    assertEquals(60, countsInTenMinutes());
    assertEquals(100_000, releases.scheduledCount());
  }

  @Test
  void gaugesAreUnknownWhileTheStoreDoesNotAnswer() {
    assertEquals(Double.NaN, releases.scheduledCount());
    assertFalse(releases.releaseDueScheduledBatch());
    assertEquals(0, releases.scheduledCount());
    assertEquals(0, releases.overdueSeconds());
    now += MINUTE.toNanos();
    assertEquals(Double.NaN, releases.scheduledCount());
    assertEquals(Double.NaN, releases.overdueSeconds());
  }

  @Test
  void aFailedReleaseIsReportedUntilOneSucceeds() {
    overdue = MINUTE;
    fails = true;
    assertFalse(releases.releaseDueScheduledBatch());
    assertTrue(releases.healthProblems(MINUTE).getFirst().contains("IllegalStateException"));
    fails = false;
    assertTrue(releases.releaseDueScheduledBatch());
    assertEquals(List.of(), releases.healthProblems(MINUTE));
    assertEquals(1, releases.healthProblems(MINUTE.minusMillis(1)).size());
  }
}
