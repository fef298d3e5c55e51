// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import static io.bowline.kafka.engine.send.SenderFixture.await;
import static io.bowline.kafka.engine.send.SenderFixture.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.Receipt;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A full buffer of the client, as producers see it. */
final class FullBufferTrackerTest {
  private final SenderFixture fixture = new SenderFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private void fillBuffer() {
    fixture.openLane();
    fixture.producer().roomInBuffer = 10;
    fixture.producer().answer =
        callback -> callback.onCompletion(null, new BufferExhaustedException("full"));
    assertEquals(Verdict.NOT_STORED, failure(fixture.send("a")).verdict());
  }

  @Test
  void isNotStoredAndReportedOnce() {
    fillBuffer();
    assertEquals(Verdict.NOT_STORED, failure(fixture.send("b")).verdict());
    assertEquals(List.of("blocked buffer"), fixture.reported);
    assertEquals(List.of(), fixture.unreachable, "the topic is as reachable as before");
    assertEquals(1, fixture.opened.size());
  }

  @Test
  void holdsOnlyOneSendInAWhile() {
    fillBuffer();
    AtomicInteger tries = new AtomicInteger();
    fixture.producer().answer =
        callback -> {
          tries.incrementAndGet();
          callback.onCompletion(null, new BufferExhaustedException("full"));
        };
    long start = System.nanoTime();
    for (int i = 0; i < 1000; i++) {
      assertEquals(Verdict.NOT_STORED, failure(fixture.send("b")).verdict());
    }
    long tenths = (System.nanoTime() - start) / 100_000_000;
    assertTrue(tries.get() <= tenths + 1, "tried " + tries + " times in " + tenths + " tenths");
  }

  @Test
  void isOverOnceThereIsRoom() {
    fillBuffer();
    fixture.producer().answer = null;
    fixture.producer().roomInBuffer = 300;
    await(() -> fixture.reported.size() == 2);
    assertEquals(List.of("blocked buffer", "unblocked buffer"), fixture.reported);
    CompletableFuture<Receipt> next = fixture.send("b");
    assertFalse(next.isDone());
    assertTrue(fixture.producer().completeNext());
    assertEquals("b", next.join().messageId());
  }
}
