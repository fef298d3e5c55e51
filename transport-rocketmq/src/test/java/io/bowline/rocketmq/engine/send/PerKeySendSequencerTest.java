// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class PerKeySendSequencerTest {
  private final PerKeySendSequencer sends = new PerKeySendSequencer();
  private final List<String> started = new ArrayList<>();
  private final Map<String, CompletableFuture<Void>> answers = new HashMap<>();

  private static Outgoing message(int lane, @Nullable String key) {
    return new Outgoing("id", "topic", lane, key, Map.of(), new byte[0]);
  }

  private void add(int lane, @Nullable String key, String name) {
    CompletableFuture<Void> answer = new CompletableFuture<>();
    answers.put(name, answer);
    sends.startOrEnqueue(
        message(lane, key),
        ended -> {
          started.add(name);
          var _ = answer.whenComplete((_, _) -> ended.run());
        });
  }

  private CompletableFuture<Void> answerOf(String name) {
    return Objects.requireNonNull(answers.get(name));
  }

  @Test
  void oneAtATimeOfAKeyAndKeysInParallel() {
    add(0, "k", "a");
    add(0, "k", "b");
    add(0, "other", "of another key");
    assertEquals(List.of("a", "of another key"), started);
    answerOf("a").complete(null);
    assertEquals(List.of("a", "of another key", "b"), started);
    answerOf("b").complete(null);
    add(0, "k", "c");
    assertEquals(List.of("a", "of another key", "b", "c"), started);
  }

  @Test
  void oneAtATimeOfThoseWithoutKeyInALane() {
    add(0, null, "a");
    add(0, null, "b");
    add(1, null, "in another lane");
    assertEquals(List.of("a", "in another lane"), started);
    answerOf("a").complete(null);
    assertEquals(List.of("a", "in another lane", "b"), started);
  }

  @Test
  void aFailureDoesNotStopTheLine() {
    add(0, "k", "a");
    add(0, "k", "b");
    answerOf("a").completeExceptionally(new IllegalStateException("no"));
    assertEquals(List.of("a", "b"), started);
  }

  @Test
  void endedSendsLeaveNoState() {
    for (int i = 0; i < 100; i++) {
      add(0, "k" + i, "m" + i);
    }
    assertEquals(100, sends.activeKeyCount());
    answers.values().forEach(each -> each.complete(null));
    assertEquals(0, sends.activeKeyCount());
  }

  @Test
  void thousandsThatFailAtOnceDoNotOverflowTheStack() {
    add(0, "k", "first");
    int many = 50_000;
    for (int i = 0; i < many; i++) {
      sends.startOrEnqueue(message(0, "k"), Runnable::run);
    }
    answerOf("first").complete(null);
    add(0, "k", "last");
    assertEquals(List.of("first", "last"), started);
  }

  /** What a send writes here, the next one of its key sees without another lock. */
  private static final class OfKey {
    private final List<Integer> order = new ArrayList<>();
    private boolean busy;
    private int overlaps;
  }

  @Test
  void sendsThatEndOnOtherThreadsKeepTheOrderOfTheirKey() {
    int many = 20_000;
    List<OfKey> keys = Stream.generate(OfKey::new).limit(8).toList();
    AtomicInteger ended = new AtomicInteger();
    ExecutorService others = Executors.newFixedThreadPool(4);
    try {
      for (int i = 0; i < many; i++) {
        int number = i;
        OfKey key = keys.get(number % keys.size());
        sends.startOrEnqueue(
            message(0, "k" + number % keys.size()),
            next -> {
              key.overlaps += key.busy ? 1 : 0;
              key.busy = true;
              key.order.add(number);
              others.execute(() -> {
                key.busy = false;
                next.run();
                ended.incrementAndGet();
              });
            });
      }
      Patience.until("all sends ended", () -> ended.get() == many);
    } finally {
      others.shutdown();
    }
    for (OfKey key : keys) {
      assertEquals(0, key.overlaps);
      assertEquals(many / keys.size(), key.order.size());
      assertEquals(key.order.stream().sorted().toList(), key.order);
    }
    assertEquals(0, sends.activeKeyCount());
  }
}
