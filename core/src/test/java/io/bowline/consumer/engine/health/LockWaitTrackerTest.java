// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class LockWaitTrackerTest {
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  private final LockWaitTracker waits = new LockWaitTracker(Duration.ofSeconds(30));

  @Test
  void aLockIsReportedWhileOtherMessagesSucceed() {
    waits.recordPostponement("locked", 0);
    waits.recordSuccess("other", MINUTE / 2);
    waits.recordPostponement("locked", MINUTE);

    assertEquals(1, waits.countBlockedMessages(MINUTE));
  }

  @Test
  void aLockIsReportedAlthoughNoMessageHasHadASecondCall() {
    for (int n = 0; n <= 4; n++) {
      waits.recordPostponement("m" + n, n * MINUTE / 4);
    }

    assertEquals(5, waits.countBlockedMessages(MINUTE));
  }

  @Test
  void aContestedRowThatMakesProgressIsNotReported() {
    for (int minute = 0; minute < 60; minute++) {
      waits.recordPostponement("m" + minute, minute * MINUTE);
      waits.recordPostponement("m" + (minute + 3), minute * MINUTE);
      waits.recordSuccess("m" + minute, minute * MINUTE);

      assertEquals(0, waits.countBlockedMessages(minute * MINUTE));
    }
  }

  @Test
  void aContestedRowHidesAnotherLockForOnlyTenMinutes() {
    for (int minute = 0; minute <= 10; minute++) {
      waits.recordPostponement("locked", minute * MINUTE);
      waits.recordPostponement("m" + minute, minute * MINUTE);
      waits.recordSuccess("m" + minute, minute * MINUTE);

      assertEquals(minute == 10 ? 1 : 0, waits.countBlockedMessages(minute * MINUTE));
    }
  }

  @Test
  void aMessageThatWentToAnotherMemberIsForgotten() {
    waits.recordPostponement("gone", 0);
    waits.recordPostponement("gone", MINUTE);

    assertEquals(0, waits.countBlockedMessages(4 * MINUTE));
    waits.recordSuccess("other", 4 * MINUTE);
    assertFalse(waits.hasWaits());
  }
}
