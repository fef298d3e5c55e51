// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

/** When the policy of a topic is read. */
final class CompactionDetectorTest {
  private CompletableFuture<Optional<String>> policy = policy("delete");
  private int requests;
  private final CompactionDetector compaction =
      new CompactionDetector(this::request, _ -> completedFuture(false), "prices");
  private long now;
  private long offset;

  private CompletableFuture<Optional<String>> request() {
    requests++;
    return policy;
  }

  private static CompletableFuture<Optional<String>> policy(String text) {
    return completedFuture(Optional.of(text));
  }

  private void begin() {
    compaction.resetAndReadPolicy(now);
    compaction.setPosition(0, offset);
  }

  /** Fetches 10 records; returns whether the topic counts as compacted then. */
  private boolean fetch(long afterNanos, int holes) {
    now += afterNanos;
    offset += 10 + holes;
    compaction.onFetched(0, 10, offset, now);
    return compaction.isCompacted();
  }

  @Test
  void aTopicWithoutHolesCostsOneRequest() {
    begin();
    assertFalse(fetch(CompactionDetector.RECHECK_DELAY_NANOS, 0));
    assertEquals(1, requests);
  }

  @Test
  void holesInEveryFetchCostOneRequestASecond() {
    begin();
    for (int i = 0; i < 100; i++) {
      assertFalse(fetch(CompactionDetector.NOT_COMPACTED_CACHE_NANOS / 10, 1));
    }
    assertEquals(1 + 10, requests);
  }

  @Test
  void compactionEndsWhenThePolicyIsChangedAndItsHolesArePassed() {
    policy = policy("compact");
    begin();
    policy = policy("delete");
    assertTrue(fetch(CompactionDetector.RECHECK_DELAY_NANOS, 1));
    assertTrue(fetch(CompactionDetector.RECHECK_DELAY_NANOS - 1, 0));
    assertFalse(fetch(1, 0));
  }

  @Test
  void aPolicyThatWasNotAnsweredIsReadAtTheFirstHole() {
    policy = failedFuture(new TimeoutException("no answer"));
    begin();
    policy = policy("compact");
    assertTrue(fetch(0, 1));
  }

  @Test
  void aRefusedRequestIsNotRepeated() {
    policy = failedFuture(new TopicAuthorizationException("refused"));
    begin();
    assertFalse(fetch(0, 0));
    assertTrue(fetch(0, 1));
    assertTrue(fetch(CompactionDetector.RECHECK_DELAY_NANOS, 0));
    assertEquals(1, requests);
  }
}
