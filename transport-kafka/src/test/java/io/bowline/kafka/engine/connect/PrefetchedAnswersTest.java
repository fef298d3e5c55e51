// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.Test;

final class PrefetchedAnswersTest {
  private static final List<Integer> MANY = IntStream.range(0, 2_500).boxed().toList();

  private final List<Integer> requestSizes = new ArrayList<>();

  @Test
  void onlyAValueOrAMissingPermissionIsAnAnswer() {
    Future<Integer> alone = completedFuture(0);
    Map<String, Future<Integer>> answers =
        Map.of(
            "silent", new CompletableFuture<>(),
            "missing", failedFuture(new UnknownTopicOrPartitionException()),
            "forbidden", failedFuture(new TopicAuthorizationException("no")),
            "healthy", completedFuture(1));
    PrefetchedAnswers<String, Integer> fetched =
        PrefetchedAnswers.fetch(
            List.of("silent", "missing", "forbidden", "healthy"),
            Duration.ofMillis(4),
            _ -> key -> answers.getOrDefault(key, alone));
    assertSame(alone, fetched.getOrAsk("silent", () -> alone));
    assertSame(alone, fetched.getOrAsk("missing", () -> alone));
    assertSame(answers.get("forbidden"), fetched.getOrAsk("forbidden", () -> alone));
    assertEquals(Optional.of(Map.of("healthy", 1)), fetched.valuesOf(List.of("healthy")));
    assertEquals(Optional.empty(), fetched.valuesOf(List.of("healthy", "forbidden")));
  }

  @Test
  void manyKeysAreAskedForInSeveralRequests() {
    assertTrue(fetchMany(completedFuture(1)).valuesOf(MANY).isPresent());
    assertEquals(List.of(1_000, 1_000, 500), requestSizes);
  }

  @Test
  void aSilentBrokerGetsNoFurtherRequest() {
    assertEquals(Optional.empty(), fetchMany(new CompletableFuture<>()).valueOf(0));
    assertEquals(List.of(1_000), requestSizes);
  }

  private PrefetchedAnswers<Integer, Integer> fetchMany(Future<Integer> answer) {
    return PrefetchedAnswers.fetch(
        MANY,
        Duration.ofMillis(4),
        keys -> {
          requestSizes.add(keys.size());
          return _ -> answer;
        });
  }
}
