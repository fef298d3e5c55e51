// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.engine.version.EarlyDeliveryTracker.NumberedDelivery;
import io.bowline.jdbc.engine.version.VersionGuardPolicy.Decision;
import io.bowline.jdbc.engine.version.VersionGuardPolicy.Verdict;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.testkit.engine.Seed;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The rule for accepted holes, called in the order in which a consumer retries. */
@ExtendWith(Seed.class)
final class EarlyDeliveryTrackerTest {
  private final SplittableRandom random = new SplittableRandom(Seed.value());

  private static NumberedDelivery call(int key, long number, int position) {
    Origin origin = new Origin("orders", 0, "" + position, "id");
    return new NumberedDelivery(ByteBuffer.allocate(4).putInt(0, key), number, origin);
  }

  /** The messages of one key in a consumer. The handler fails for each seventh number. */
  private final class Member {
    final EarlyDeliveryTracker retries = new EarlyDeliveryTracker();
    final VersionGuardPolicy rule =
        new VersionGuardPolicy(
            VersionGuardPolicy.EpochMode.SEPARATE_COUNTERS, false, 50 * random.nextLong(3), true);
    final List<NumberedDelivery> waiting = new ArrayList<>();
    VersionGuardKeyState state = VersionGuardKeyState.NEW;
    long now = 1;

    /** Whether it has left the consumer. */
    boolean handles(NumberedDelivery call) {
      now += random.nextInt(4) == 0 ? random.nextLong(1_000) : 0;
      KeyNumber number = new KeyNumber(call.keyNumber(), 0, false);
      Decision step =
          rule.decide(
              state, number, 1, now, retries.hasLowestWaitingKeyNumber(call), NumberRanges.NONE);
      if (step.verdict() == Verdict.WAIT) {
        state = step.nextState();
        retries.recordDeferred(call);
        return false;
      }
      if (step.verdict().callsHandler()) {
        List<NumberedDelivery> passed =
            waiting.stream()
                .filter(other ->
                    state.lastNumber() < other.keyNumber() && other.keyNumber() < call.keyNumber())
                .toList();
        assertEquals(List.of(), passed, () -> call + " at " + state);
      }
      if (step.verdict().callsHandler() && call.keyNumber() % 7 == 0) {
        retries.recordFailed(call);
      } else {
        state = step.nextState();
        retries.recordCompleted(call);
      }
      return true;
    }

    void arrives(NumberedDelivery call) {
      if (handles(call)) {
        retry();
      } else {
        waiting.add(call);
      }
    }

    void retry() {
      int next = 0;
      while (next < waiting.size()) {
        if (handles(waiting.get(next))) {
          waiting.remove(next);
          next = 0;
        } else {
          next++;
        }
      }
    }
  }

  @Test
  void noMessagePassesALowerOneThatWaitsAndNoneWaitsForEver() {
    for (int stream = 0; stream < 200; stream++) {
      Member member = new Member();
      for (int position = 0; position < 100; position++) {
        member.arrives(call(0, 1 + position / 2 + random.nextInt(12), position));
        if (random.nextInt(20) == 0) {
          member.retry();
        }
      }
      for (int round = 0; round < 200; round++) {
        member.now += 100;
        member.retry();
      }
      assertEquals(List.of(), member.waiting);
    }
  }

  @Test
  void theLowestStaysSoWhileItsAttemptsFail() {
    EarlyDeliveryTracker retries = new EarlyDeliveryTracker();
    retries.recordDeferred(call(0, 6, 0));
    retries.recordFailed(call(0, 6, 0));
    assertTrue(retries.hasLowestWaitingKeyNumber(call(0, 6, 0)));
  }

  @Test
  void theLeastRecentKeyIsForgottenAtTheLimit() {
    EarlyDeliveryTracker retries = new EarlyDeliveryTracker();
    retries.recordDeferred(call(0, 2, 0));
    for (int number = 1; number <= EarlyDeliveryTracker.MAX_TRACKED_NUMBERS + 1; number++) {
      retries.recordDeferred(call(1, number, number));
    }
    assertFalse(retries.hasLowestWaitingKeyNumber(call(0, 2, 0)));
    assertTrue(retries.hasLowestWaitingKeyNumber(call(1, 1, 1)));
  }
}
