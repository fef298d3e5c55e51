// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Stamp;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Which messages are skipped, because a version without proofs may have applied them. */
final class LegacyAppliedNumbersTest {
  private static final long APPLIED = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();
  private static final long RESENT_MILLIS = 60_000;

  private final LegacyAppliedNumbers numbers =
      LegacyAppliedNumbers.NONE.withUntrackedNumbersOf(
          new VersionGuardKeyState(epoch(APPLIED), 2, NumberRanges.NONE, 0, 0, 0), APPLIED);

  private static long epoch(long opened) {
    return opened << 20;
  }

  private boolean isSkipped(String id, long opened) {
    return numbers.mayHaveBeenApplied(
        id, new Stamp(id, "shop", epoch(opened), null), 2, RESENT_MILLIS);
  }

  @Test
  void aProducerThatWasOpenedTooLateToResendItHasAnotherMessage() {
    assertTrue(isSkipped("m2", APPLIED + RESENT_MILLIS));
    assertFalse(isSkipped("m2", APPLIED + RESENT_MILLIS + 1));
  }

  @Test
  void anIdThatIsMoreThanFiveSecondsYoungerIsOfAnotherMessage() {
    assertTrue(isSkipped(idCreatedAt(APPLIED + 5_000), APPLIED));
    assertFalse(isSkipped(idCreatedAt(APPLIED + 5_001), APPLIED));
  }

  private static String idCreatedAt(long millis) {
    return "%08x-%04x-7000-8000-000000000000".formatted(millis >> 16, millis & 0xffff);
  }
}
