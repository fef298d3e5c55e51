// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static io.bowline.kafka.engine.send.SenderFixture.await;
import static io.bowline.kafka.engine.send.SenderFixture.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.engine.send.SenderFixture;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What becomes of a send, on Kafka's own stand-in for a producer. */
final class KafkaSenderTest {
  private final SenderFixture fixture = new SenderFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void theReceiptNamesTheOffset() {
    CompletableFuture<Receipt> send = fixture.send("a");
    assertFalse(send.isDone());
    assertTrue(fixture.producer().completeNext());
    assertEquals(new Receipt("a", "orders", 2, "0"), send.join());
  }

  @Test
  void aRepetitionThatTheBrokerRecognisedIsConfirmedWithoutOffset() {
    fixture.producer().answer =
        callback ->
            callback.onCompletion(
                new RecordMetadata(new TopicPartition("orders", 2), -1, -1, 0, 0, 0), null);
    assertEquals("", fixture.send("a").join().position());
  }

  @Test
  void aTimeoutBeforeAnyBatchIsNotStored() {
    fixture.producer().answer =
        callback -> callback.onCompletion(null, new TimeoutException("1 s"));
    assertEquals(Verdict.NOT_STORED, failure(fixture.send("a")).verdict());
    assertEquals(List.of("orders"), fixture.unreachable);
  }

  @Test
  void theSameTimeoutFromTheBatchIsUnknown() {
    CompletableFuture<Receipt> send = fixture.send("a");
    fixture.producer().errorNext(new TimeoutException("Expiring 1 record(s)"));
    assertEquals(Verdict.UNKNOWN, failure(send).verdict());
    assertEquals(List.of(), fixture.unreachable);
  }

  @Test
  void aTimeoutReportedByAnotherThreadDuringTheSendIsUnknown() {
    fixture.producer().answer =
        callback ->
            CompletableFuture.runAsync(
                    () -> callback.onCompletion(null, new TimeoutException("Expiring")))
                .join();
    assertEquals(Verdict.UNKNOWN, failure(fixture.send("a")).verdict());
  }

  @Test
  void aRefusalLeavesTheProducerInPlace() {
    CompletableFuture<Receipt> send = fixture.send("a");
    fixture.producer().errorNext(new RecordTooLargeException("2 MB"));
    assertEquals(Verdict.REFUSED, failure(send).verdict());
    CompletableFuture<Receipt> next = fixture.send("b");
    fixture.producer().completeNext();
    assertEquals("b", next.join().messageId());
    assertEquals(1, fixture.opened.size());
  }

  @Test
  void aRefusalAfterARetryIsUnknown() {
    CompletableFuture<Receipt> send = fixture.send("a");
    fixture.producer().retries = 1;
    fixture.producer().errorNext(new RecordTooLargeException("2 MB"));
    assertEquals(Verdict.UNKNOWN, failure(send).verdict());
  }

  @Test
  void aRetryForAnotherTopicProvesNothingAgainstARefusal() {
    fixture.producer().retriesOf("orders", 0);
    fixture.producer().retriesOf("reports", 1);
    CompletableFuture<Receipt> send = fixture.send("a");
    fixture.producer().retries = 1;
    fixture.producer().errorNext(new RecordTooLargeException("2 MB"));
    assertTrue(failure(send).isOfMessage());
  }

  @Test
  void aRetryLongBeforeTheSendProvesNothingAgainstIt() {
    fixture.producer().retries = 1;
    await(() -> {
      CompletableFuture<Receipt> send = fixture.send("a");
      fixture.producer().errorNext(new RecordTooLargeException("2 MB"));
      return failure(send).verdict() == Verdict.REFUSED;
    });
  }

  @Test
  void aBadLaneIsRefused() {
    assertEquals(Verdict.REFUSED, failure(fixture.send("a", -1)).verdict());
    assertEquals(Verdict.REFUSED, failure(fixture.send("a", Integer.MAX_VALUE)).verdict());
    assertFalse(fixture.producer().closed());
  }

  @Test
  void aProducerThatNeverAnswersEndsUnknownInTime() {
    try (SenderFixture impatient =
        new SenderFixture(Duration.ofMillis(200), LoginRefusalDetector.NONE)) {
      CompletableFuture<Receipt> send = impatient.send("a");
      await(send::isDone);
      TransportException failure = failure(send);
      assertEquals(Verdict.UNKNOWN, failure.verdict());
      assertTrue(String.valueOf(failure.getMessage()).contains("PT0.2S"), failure.getMessage());
    }
  }

  @Test
  void aLateAnswerChangesNothing() {
    try (SenderFixture impatient =
        new SenderFixture(Duration.ofMillis(200), LoginRefusalDetector.NONE)) {
      CompletableFuture<Receipt> send = impatient.send("a");
      await(send::isDone);
      assertTrue(impatient.producer().completeNext());
      assertEquals(Verdict.UNKNOWN, failure(send).verdict());
    }
  }

  @Test
  void aSendAfterCloseIsRefused() {
    fixture.close();
    assertEquals(Verdict.REFUSED, failure(fixture.send("a")).verdict());
    assertTrue(fixture.producer().closed());
  }

  @Test
  void aSendInFlightAtCloseIsUnknown() {
    CompletableFuture<Receipt> send = fixture.send("a");
    fixture.close();
    assertEquals(Verdict.UNKNOWN, failure(send).verdict());
  }

  @Test
  void anInterruptedThreadCanClose() {
    Thread.currentThread().interrupt();
    fixture.close();
    assertTrue(Thread.interrupted());
    assertTrue(fixture.producer().closed());
  }

  @Test
  void theMessageSaysWhatWasTriedAndWhere() {
    CompletableFuture<Receipt> send = fixture.send("a");
    fixture.producer().errorNext(new RecordTooLargeException("2 MB"));
    assertEquals(
        "Sending message a to topic orders lane 2 failed: RecordTooLargeException: 2 MB. Send a"
            + " smaller body, or raise the topic's max.message.bytes and the property"
            + " max.request.size.",
        failure(send).getMessage());
  }
}
