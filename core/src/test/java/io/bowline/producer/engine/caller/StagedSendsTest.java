// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.message.Message;
import io.bowline.producer.SendResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StagedSendsTest {
  private static final Duration SEND_TIME = Duration.ofMillis(50);

  private final List<Duration> timeouts = new ArrayList<>();

  private final class SlowSender implements CommitSender {
    @Override
    public List<SendResult> sendAndAwait(List<Message> messages, Duration timeout) {
      timeouts.add(timeout);
      long began = System.nanoTime();
      while (System.nanoTime() - began < SEND_TIME.toNanos()) {
        Thread.onSpinWait();
      }
      return List.of(SendResult.of(StagedSends.receiptAwaitingCommit("id", "orders")));
    }
  }

  @Test
  void theSendersOfOneCommitShareItsTime() throws Exception {
    UnitOfWork unit = new UnitOfWork();
    for (int sender = 0; sender < 2; sender++) {
      List<Message> order = List.of(Message.to("orders").text("tea"));
      var _ = StagedSends.stage(unit, new SlowSender(), order, same -> same, () -> "id");
    }

    unit.prepareCommit();

    assertTrue(
        timeouts.getLast().plus(SEND_TIME).compareTo(timeouts.getFirst()) <= 0, timeouts::toString);
  }
}
