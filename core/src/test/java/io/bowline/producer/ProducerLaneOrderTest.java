// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.message.Message;
import io.bowline.retry.Retry;
import io.bowline.transport.Receipt;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With order per lane, no key passes another one. */
class ProducerLaneOrderTest {
  private final ScriptedTransport broker =
      new ScriptedTransport().topic("orders", 1).topic("other", 1);
  private ReliableProducer producer =
      new ProducerBuilder(broker.connected(), "shop").orderPerLane().open();

  @AfterEach
  void close() {
    producer.close(Duration.ZERO);
  }

  /** The first letter of a text is its key, and a dash stands for none. */
  private List<CompletableFuture<Receipt>> send(String... texts) {
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    for (String text : texts) {
      Message message = Message.to("orders").text(text);
      sends.add(producer.send(text.startsWith("-") ? message : message.key(text.substring(0, 1))));
    }
    return sends;
  }

  private Sent next(String text) throws InterruptedException {
    Sent sent = broker.nextSend();
    assertEquals(text, sent.text());
    return sent;
  }

  @Test
  void aMessageThatWaitsForItsKeyHoldsUpTheLaneAndTheRestIsPipelined() throws InterruptedException {
    pipeline();
    send("a1", "a2", "b1", "-");
    next("a1").confirm();
    next("a2");
    next("b1");
    next("-");
  }

  @Test
  void nothingNewIsSentDuringARetry() throws InterruptedException {
    send("a1");
    next("a1").fail(Verdict.NOT_STORED);
    Sent again = next("a1");
    send("b1");
    again.fail(Verdict.NOT_STORED);
    next("a1").confirm();
    next("b1");
  }

  @Test
  void aRefusedMessageFreesTheLane() throws InterruptedException {
    send("a1", "a2", "b1");
    next("a1").fail(Verdict.REFUSED);
    next("a2").confirm();
    next("b1");
  }

  @Test
  void theOrderHoldsBeyondTheLimitOfSendsInFlight() throws InterruptedException {
    String[] texts =
        IntStream.range(0, 5_000)
            .mapToObj(i -> (i < 3_000 ? "-" : "" + i * i % 7) + i)
            .toArray(String[]::new);
    List<CompletableFuture<Receipt>> sends = send(texts);
    for (String text : texts) {
      next(text).confirm();
    }
    sends.forEach(CompletableFuture::join);
  }

  @Test
  void closingRejectsTheMessagesThatWait() {
    CompletableFuture<Receipt> last = send("a1", "a2", "b1").get(2);
    producer.close(Duration.ZERO);
    Throwable failure = assertThrows(CompletionException.class, last::join).getCause();
    assertEquals(Outcome.REJECTED, assertInstanceOf(SendException.class, failure).outcome());
  }

  @Test
  void withStrictOrderNoKeyPassesAMessageThatTheBrokerTurnsAway() throws InterruptedException {
    send("a1", "b1", "-");
    next("a1").fail(Verdict.NOT_STORED);
    next("a1").confirm();
    next("b1").fail(Verdict.UNKNOWN);
    next("b1").confirm();
    next("-");
  }

  @Test
  void sendsThatFailTogetherAreRetriedInTheirOrder() throws InterruptedException {
    pipeline();
    send("a0", "b0", "c0");
    for (String text : List.of("a0", "b0", "c0")) {
      next(text).confirm();
    }
    String[] texts =
        IntStream.range(0, 8)
            .mapToObj(i -> "a-bc".substring(i % 4, i % 4 + 1) + i)
            .toArray(String[]::new);
    send(texts);
    List<Sent> inFlight = new ArrayList<>();
    for (String text : texts) {
      inFlight.addFirst(next(text));
    }
    inFlight.forEach(sent -> sent.fail(Verdict.UNKNOWN));
    send("d1");
    for (String text : texts) {
      next(text).confirm();
    }
    next("d1");
  }

  /** The retries of another topic show that the back-off of the first failure is over. */
  @Test
  void aRetryWaitsUntilAllSendsInFlightAreAnswered() throws InterruptedException {
    pipeline();
    send("-first", "-second");
    Sent first = next("-first");
    next("-second").fail(Verdict.UNKNOWN);
    CompletableFuture<Receipt> clock = producer.send(Message.to("other").text("clock"));
    for (int i = 0; i < 3; i++) {
      next("clock").fail(Verdict.UNKNOWN);
    }
    next("clock").confirm();
    clock.join();

    first.fail(Verdict.UNKNOWN);
    next("-first").confirm();
    next("-second");
  }

  /** The broker stores a prefix of what is in flight, as after a cut connection. */
  @Test
  void theOrderHoldsThroughRepeatedCuts() throws InterruptedException {
    pipeline();
    List<String> texts =
        IntStream.range(0, 2_000).mapToObj(i -> "-abcdef".charAt(i * i % 11 % 7) + "" + i).toList();
    List<CompletableFuture<Receipt>> sends = send(texts.toArray(String[]::new));
    for (int i = 0; i < texts.size(); i++) {
      if (i % 400 == 37) {
        Sent cut = next(texts.get(i));
        do {
          cut.fail(Verdict.UNKNOWN);
          cut = broker.nextSend();
        } while (!cut.text().equals(texts.get(i)));
        cut.confirm();
      } else {
        next(texts.get(i)).confirm();
      }
    }
    sends.forEach(CompletableFuture::join);
  }

  private void pipeline() {
    producer.close();
    producer =
        new ProducerBuilder(broker.pipelines().connected(), "shop")
            .retry(Retry.forever().backoff(Duration.ofMillis(1), Duration.ofMillis(5)))
            .order(Order.PIPELINED)
            .orderPerLane()
            .open();
  }
}
