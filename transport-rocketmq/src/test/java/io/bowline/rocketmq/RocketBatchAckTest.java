// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import apache.rocketmq.v2.AckMessageEntry;
import apache.rocketmq.v2.AckMessageRequest;
import apache.rocketmq.v2.Code;
import io.bowline.testkit.Patience;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The requests by which a subscription acknowledges a batch of an ordered group. */
final class RocketBatchAckTest {
  private static final List<String> HANDLES =
      IntStream.range(0, 4).mapToObj(at -> "0 1 30000 999 0 broker-a 0 " + at + " 4711").toList();

  private final FakeProxy fake = new FakeProxy();
  private final Transport transport =
      new RocketTransportProvider()
          .open(
              Patience.config("rocketmq://127.0.0.1:" + fake.port() + "?namesrv=none&receivers=1"));
  private final Subscription member =
      transport.subscribe(new SubscriptionSpec("topic", "group", 10), Reading.ANY_LANE);
  private final List<Delivery> batch = new ArrayList<>();

  RocketBatchAckTest() throws IOException {
    fake.deliversOnce(HANDLES);
    Patience.until(
        "the batch has arrived",
        () -> {
          batch.addAll(poll());
          return batch.size() == HANDLES.size();
        });
  }

  @AfterEach
  void close() {
    try (fake;
        transport) {
      member.close();
    }
  }

  private List<Delivery> poll() {
    return member.poll(10, Duration.ofMillis(20));
  }

  private void accept(int... places) {
    IntStream.of(places).forEach(at -> assertTrue(member.accept(batch.get(at))));
  }

  private void awaitRequests(int count) {
    Patience.until(
        count + " requests have arrived",
        () -> poll().isEmpty() && fake.acknowledgements().size() >= count,
        this::requested);
  }

  private List<List<String>> requested() {
    return fake.acknowledgements().stream()
        .map(one -> one.getEntriesList().stream().map(AckMessageEntry::getReceiptHandle).toList())
        .toList();
  }

  /** Waits for so many requests, then closes, which sends whatever is still to be acknowledged. */
  private List<List<String>> requestedInAll(int expected) {
    awaitRequests(expected);
    member.close();
    return requested();
  }

  @Test
  void oneRequestAcknowledgesAWholeBatchInOrder() {
    accept(3, 1, 0, 2);
    assertEquals(List.of(HANDLES), requestedInAll(1));
    AckMessageRequest request = fake.acknowledgements().getFirst();
    assertEquals("group", request.getGroup().getName());
    assertEquals("topic", request.getTopic().getName());
  }

  @Test
  void aPollAcknowledgesTheStartOfABatchUpToItsFirstOpenMessage() {
    accept(0, 1, 3);
    awaitRequests(1);
    accept(2);
    assertEquals(List.of(HANDLES.subList(0, 2), HANDLES.subList(2, 4)), requestedInAll(2));
  }

  @Test
  void aMessageThatTheAnswerDoesNotConfirmIsAcknowledgedAgainAlone() {
    AtomicBoolean first = new AtomicBoolean(true);
    fake.answersAcknowledgements(handle ->
        Optional.of(
            handle.equals(HANDLES.get(2)) && first.getAndSet(false)
                ? Code.INTERNAL_SERVER_ERROR
                : Code.OK));
    accept(0, 1, 2, 3);
    assertEquals(List.of(HANDLES, List.of(HANDLES.get(2))), requestedInAll(2));
  }

  @Test
  void aRequestThatFailsIsRepeatedForAllItsMessages() {
    AtomicBoolean first = new AtomicBoolean(true);
    fake.answersAcknowledgements(
        _ -> first.getAndSet(false) ? Optional.empty() : Optional.of(Code.OK));
    accept(0, 1, 2, 3);
    List<String> repeated =
        requestedInAll(2).stream().skip(1).flatMap(List::stream).sorted().toList();
    assertEquals(HANDLES, repeated);
  }

  @Test
  void aProxyThatForgotTheMemberStillGetsItsAcknowledgement() {
    fake.holdsReceivesOf("broker-a");
    Patience.until("its receive waits", () -> fake.heldReceives() > 0);
    fake.forgetsClients();
    accept(0);
    awaitRequests(1);
    fake.holdsReceivesOf("");
    assertEquals(List.of(HANDLES.subList(0, 1)), requested());
  }
}
