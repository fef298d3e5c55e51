// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.engine.connect.LookupBatcher.RequestPace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.junit.jupiter.api.Test;

/** Look-ups on a virtual clock. The answer for a key is the number of the request that had it. */
final class LookupBatcherTest {
  private record Task(long at, Runnable work) {}

  private final PriorityQueue<Task> tasks = new PriorityQueue<>(Comparator.comparingLong(Task::at));
  private final List<Set<String>> requests = new ArrayList<>();
  private long roundTrip = millis(60);
  private long now;
  private boolean closed;

  private static long millis(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private LookupBatcher<String, Integer> batched(RequestPace pace) {
    return new LookupBatcher<>(this::request, pace, () -> now, this::schedule);
  }

  private void schedule(Runnable work, long nanos) {
    if (closed) {
      throw new RejectedExecutionException();
    }
    tasks.add(new Task(now + nanos, work));
  }

  private Function<String, KafkaFuture<Integer>> request(Set<String> keys) {
    requests.add(Set.copyOf(keys));
    int number = requests.size();
    return key -> {
      KafkaFutureImpl<Integer> answer = new KafkaFutureImpl<>();
      if (key.equals("denied")) {
        schedule(() -> answer.completeExceptionally(new KafkaException(key)), roundTrip);
      } else if (!key.equals("silent")) {
        schedule(() -> answer.complete(number), roundTrip);
      }
      return answer;
    };
  }

  private void pass(long nanos) {
    long end = now + nanos;
    while (!tasks.isEmpty() && tasks.element().at <= end) {
      Task next = tasks.remove();
      now = next.at;
      next.work.run();
    }
    now = end;
  }

  /** The requests for so many consumers that each ask once, evenly spread over 5 s. */
  private int requestsFor(int consumers, RequestPace pace) {
    requests.clear();
    LookupBatcher<String, Integer> topics = batched(pace);
    List<CompletableFuture<Integer>> answers = new ArrayList<>();
    for (int i = 0; i < consumers; i++) {
      answers.add(topics.lookUp("topic-" + i));
      pass(millis(5_000) / consumers);
    }
    pass(pace.maxInterval.toNanos());
    assertTrue(answers.stream().allMatch(CompletableFuture::isDone));
    return requests.size();
  }

  @Test
  void periodicRequestsDoNotMultiplyWithConsumers() {
    assertEquals(11, requestsFor(50, RequestPace.PERIODIC));
    assertEquals(11, requestsFor(5_000, RequestPace.PERIODIC));
    roundTrip = millis(1);
    assertEquals(11, requestsFor(5_000, RequestPace.PERIODIC));
  }

  @Test
  void backgroundRequestsUseAnEighthOfTheConnection() {
    roundTrip = millis(25);
    assertEquals(26, requestsFor(5_000, RequestPace.BACKGROUND));
  }

  @Test
  void anAnswerIsNeverFromARequestThatWasSentBeforeItsLookUp() {
    LookupBatcher<String, Integer> topics = batched(RequestPace.PROMPT);
    var answers =
        List.of(topics.lookUp("a"), topics.lookUp("a"), topics.lookUp("a"), topics.lookUp("b"));
    pass(2 * roundTrip);
    assertEquals(List.of(1, 2, 2, 2), answers.stream().map(one -> one.getNow(0)).toList());
    assertEquals(List.of(Set.of("a"), Set.of("a", "b")), requests);
  }

  @Test
  void keysThatFailOrHangDoNotAffectOthers() {
    LookupBatcher<String, Integer> topics = batched(RequestPace.PROMPT);
    var answers = topics.lookUpAll(List.of("silent", "denied", "a"));
    CompletableFuture<Integer> next = topics.lookUp("b");
    pass(2 * roundTrip);
    assertTrue(answers.apply("denied").isCompletedExceptionally());
    assertEquals(1, answers.apply("a").getNow(0));
    assertEquals(2, next.getNow(0));
  }

  @Test
  void aRequestWithoutAnyAnswerDelaysTheNextByOneSecond() {
    LookupBatcher<String, Integer> topics = batched(RequestPace.PROMPT);
    var answers = List.of(topics.lookUp("silent"), topics.lookUp("a"));
    pass(millis(1_000) + roundTrip);
    assertEquals(List.of(0, 2), answers.stream().map(one -> one.getNow(0)).toList());
  }

  @Test
  void aLookUpAfterCloseFails() {
    LookupBatcher<String, Integer> topics = batched(RequestPace.PERIODIC);
    assertFalse(topics.lookUp("a").isDone());
    closed = true;
    assertTrue(topics.lookUp("b").isCompletedExceptionally());
  }
}
