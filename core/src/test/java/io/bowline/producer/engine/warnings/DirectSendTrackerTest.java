// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.warnings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.LoggedLines;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class DirectSendTrackerTest {
  @AutoClose
  private final LoggedLines log = new LoggedLines("io.bowline.warnings.send-before-rollback");

  private final String topic = "topic-" + UUID.randomUUID();

  private void rollBackAfter(CompletableFuture<?>... sends) {
    DirectSendTracker tracker = new DirectSendTracker();
    List.of(sends).forEach(send -> tracker.recordSend(topic, send));
    tracker.warnOfConfirmedSend();
  }

  @Test
  void onlyAConfirmedSendIsReportedEvenIfItsConfirmIsLate() {
    CompletableFuture<String> late = new CompletableFuture<>();
    rollBackAfter(CompletableFuture.failedFuture(new IllegalStateException("too large")), late);
    assertEquals(List.of(), log.with(topic));
    late.complete("stored");
    assertEquals(1, log.with(topic).size());
  }

  @Test
  void aBurstOfRollbacksGivesAFewLinesWithItsCount() {
    for (int i = 0; i < 100_000; i++) {
      rollBackAfter(CompletableFuture.completedFuture("stored"));
    }
    assertEquals(1, log.with(topic + " (100000 so far)").size());
    assertTrue(log.with(topic).size() < 20);
  }
}
