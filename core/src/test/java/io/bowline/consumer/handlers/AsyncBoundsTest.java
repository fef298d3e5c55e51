// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.handlers;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Open stages: how many, how long, and what becomes of them at the end. */
class AsyncBoundsTest {
  private final AsyncConsumerFixture fixture = new AsyncConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void concurrencyBoundsTheStagesThatAreOpen() throws InterruptedException {
    fixture.builder.concurrency(2);
    ScriptedSubscription member = fixture.start();
    for (String text : List.of("a", "b", "c", "d")) {
      member.deliver(text, text);
    }
    Await.until("all arrived", () -> member.handedOut() == 4);
    Await.until("two began", () -> fixture.begun.size() == 2);
    ConsumerFixture.turns(member, 3);
    assertEquals(2, fixture.begun.size());
    for (int ended = 0; ended < 4; ended++) {
      fixture.stage(fixture.begun.get(ended)).complete("");
      int least = Math.min(4, ended + 3);
      Await.until("the next began", () -> fixture.begun.size() == least);
    }
    Await.until("all are accepted", () -> member.accepted().size() == 4);
  }

  /** A message that waits for its next try leaves its place to others. */
  @Test
  void aMessageBetweenItsTriesTakesNoPlace() throws InterruptedException {
    fixture
        .builder
        .concurrency(1)
        .retry(io.bowline.retry.Retry.forever().backoff(Duration.ofHours(1), Duration.ofHours(1)));
    ScriptedSubscription member = fixture.start();
    member.deliver("a", "a");
    fixture.stage("a").completeExceptionally(new Exception("made by the test"));
    member.deliver("b", "b");
    fixture.stage("b").complete("");
    awaitAccepted(member, "b");
  }

  @Test
  void moreStagesThanThreadsAreOpenAtOnce() throws InterruptedException {
    int many = ConsumerBuilder.MAX_CALLING_THREADS * 10;
    fixture.builder.concurrency(many);
    ScriptedSubscription member = fixture.start();
    for (int i = 0; i < many; i++) {
      member.deliver("k" + i, "m" + i);
    }
    Await.until("all are open", () -> fixture.begun.size() == many);
    fixture.stages.values().forEach(stage -> stage.complete(""));
    Await.until("all are accepted", () -> member.accepted().size() == many);
  }

  @Test
  void closingWaitsForOpenStages() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    CompletableFuture<String> stage = fixture.stage("a");
    ReliableConsumer closing = fixture.consumer();
    var report = CompletableFuture.supplyAsync(() -> closing.close(Await.limit()));
    Await.until("it drains", member::isFetchingSuspended);
    ConsumerFixture.turns(member, 3);
    assertFalse(report.isDone());
    stage.complete("");
    ConsumerFixture.assertLeft(1, 0, 0, report.join());
    awaitAccepted(member, "a");
  }

  @Test
  void aStageThatNeverCompletesHoldsItsKeyAloneAndIsReported() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a1");
    member.deliver("k", "a2");
    member.deliver("other", "b");
    fixture.stage("b").complete("");
    awaitAccepted(member, "b");
    ReliableConsumer closing = fixture.consumer();
    ConsumerFixture.assertLeft(1, 2, 1, closing.close(Duration.ofMillis(20)));
    fixture.stage("a1").complete("too late");
    assertEquals(List.of("b"), member.accepted());
    assertFalse(fixture.begun.contains("a2"));
  }

  /** As with threads: what began on a lane that was lost ends before its key continues here. */
  @Test
  void aLostLaneStartsNoSecondStageOfAKey() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    CompletableFuture<String> first = fixture.stage("a");
    member
        .inPoll(() -> {
          member.listener().lost(Set.of(0, 1));
          member.ours(delivery -> delivery.position().equals("1"));
        })
        .join();
    member.deliver("k", "a");
    ConsumerFixture.turns(member, 3);
    assertEquals(1, fixture.begun.size());
    first.complete("");
    fixture.awaitBegun(2, "a");
    fixture.stage("a").complete("");
    awaitAccepted(member, "a");
  }
}
