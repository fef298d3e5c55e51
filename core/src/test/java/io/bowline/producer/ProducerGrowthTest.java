// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static io.bowline.producer.ProducerOutcomesTest.failureOf;
import static io.bowline.transport.Growth.State.DONE;
import static io.bowline.transport.Growth.State.MOVING;
import static io.bowline.transport.Growth.State.PLANNED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.Stamp;
import io.bowline.message.Watermark;
import io.bowline.message.engine.StampCodec;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.producer.engine.RelayProducer.NumberedMessage;
import io.bowline.retry.Retry;
import io.bowline.transport.Fence;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A key keeps its order while the number of lanes changes, at first from 2. In virtual time. */
class ProducerGrowthTest {
  private static final Duration CHECK_INTERVAL = ofSeconds(5);
  private static final Duration SETTLE_TIME = ofSeconds(30);

  /** It has lane 0 of 2, lane 2 of 4 and lane 6 of 8. */
  private static final String KEY =
      IntStream.iterate(0, i -> i + 1)
          .mapToObj(i -> "k" + i)
          .filter(key -> Lanes.of(key, 8) == 6)
          .findFirst()
          .orElseThrow();

  private static final String FENCES = "seal in 0, seal in 1, fence in 2 for 0, fence in 3 for 1, ";

  private final SlowLinkFixture fixture = new SlowLinkFixture();
  private @Nullable Growth growth;
  private @Nullable Verdict unreadable;

  @BeforeEach
  void makeGrowable() {
    fixture.broker.topic("orders", 2).growable(new GrowingBroker());
  }

  private final class GrowingBroker implements Growable {
    @Override
    public Duration checkInterval() {
      return CHECK_INTERVAL;
    }

    @Override
    public Duration settleTime() {
      return SETTLE_TIME;
    }

    @Override
    public int lanes(String topic) {
      return fixture.broker.lanes(topic);
    }

    @Override
    public Optional<Growth> growth(String topic) {
      if (unreadable != null) {
        throw new TransportException(unreadable, "the growth cannot be read");
      }
      return Optional.ofNullable(topic.equals("orders") ? growth : null);
    }

    @Override
    public void check(String topic, Growth planned) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void advance(String topic, Growth next) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Receipt> send(Outgoing message) {
      return fixture
          .broker
          .send(message)
          .thenApply(stored -> new Receipt(stored.messageId(), "orders", stored.lane(), "1"));
    }
  }

  private void grow(int from, int to, Growth.State state) {
    growth = new Growth(from, to, state);
    fixture.broker.topic("orders", to);
  }

  private void awaitCheck() {
    fixture.machine.pass(CHECK_INTERVAL.plusSeconds(1));
  }

  private static Message message(String text) {
    return Message.to("orders").key(KEY).text(text);
  }

  private CompletableFuture<Receipt> send(String text) {
    return fixture.producer().send(message(text));
  }

  /** Sends a message of the key, and returns the lane in which it was confirmed. */
  private int store(String text) {
    return finish(send(text)).join().lane();
  }

  private CompletableFuture<Receipt> finish(CompletableFuture<Receipt> send) {
    fixture.finish(List.of(send));
    return send;
  }

  /** Runs an action while the first move after the first send holds new messages. */
  private void duringMove(Runnable action) {
    fixture.machine.after(CHECK_INTERVAL.plusMillis(5).toNanos() - fixture.machine.nanos(), action);
  }

  private void refuseFences() {
    fixture.failure =
        record -> record.lane() == 3 ? new TransportException(Verdict.REFUSED, "offline") : null;
  }

  private static String text(Outgoing record) {
    return new String(record.body(), UTF_8);
  }

  private static String describe(Outgoing record) {
    String mark = record.headers().get(Watermark.HEADER);
    if (mark == null) {
      return text(record) + " in " + record.lane();
    }
    return Fence.read(mark, record.lane())
        .map(fence -> "fence in " + record.lane() + " for " + fence.parent())
        .orElse("seal in " + record.lane());
  }

  private void assertStored(String expected) {
    assertEquals(
        expected,
        String.join(", ", fixture.stored.stream().map(ProducerGrowthTest::describe).toList()));
  }

  private List<Stamp> stamps() {
    return fixture.stored.stream()
        .map(record -> record.headers().get(StampCodec.HEADER))
        .filter(Objects::nonNull)
        .map(header -> StampCodec.read(header).orElseThrow())
        .toList();
  }

  private List<Long> keyNumbers() {
    return stamps().stream().map(stamp -> stamp.keyNumber().orElseThrow().sequence()).toList();
  }

  @Test
  void newLanesAreUsedOnlyOnceTheGrowthIsMovingAndBehindFences() {
    grow(2, 4, PLANNED);
    store("a");
    awaitCheck();
    store("b");
    grow(2, 4, MOVING);
    awaitCheck();
    store("c");
    awaitCheck();
    store("d");

    assertStored("a in 0, b in 0, " + FENCES + "c in 2, d in 2");
    assertEquals(List.of(1L, 2L, 3L, 4L), keyNumbers());
    assertEquals(0, fixture.count("unprotected.moves"));
  }

  @Test
  void theNumbersOfABinaryKeyRiseThroughAMove() {
    List<Message> messages =
        IntStream.range(0, 16)
            .mapToObj(i -> Message.to("orders").binaryKey(new byte[] {-1, (byte) i}))
            .toList();
    fixture.finish(fixture.send(messages.size(), messages::get));
    grow(2, 4, MOVING);
    awaitCheck();
    fixture.stored.clear();
    fixture.finish(fixture.send(messages.size(), messages::get));
    assertEquals(Collections.nCopies(messages.size(), 2L), keyNumbers());
  }

  @Test
  void aMoveWaitsForEarlierMessagesAndHoldsLaterOnesInTheirOrder() {
    fixture.roundTrip = ofSeconds(3);
    var _ = List.of(send("a"), send("b"));
    fixture.machine.pass(ofSeconds(4));
    fixture.roundTrip = ofMillis(10);
    grow(2, 4, MOVING);
    duringMove(() -> {
      var _ = send("c");
      var _ = fixture.producer().sendAll(List.of(message("d"), message("e")));
    });
    awaitCheck();
    store("f");

    assertStored("a in 0, b in 0, " + FENCES + "c in 2, d in 2, e in 2, f in 2");
    assertEquals(List.of(1L, 2L, 3L, 4L, 5L, 6L), keyNumbers());
  }

  @Test
  void aMoveWaitsNeitherForOtherTopicsNorForMessagesWithoutAKey() {
    store("a");
    fixture.silent = record -> text(record).equals("unanswered");
    fixture.send(1, _ -> Message.to("orders").text("unanswered"));
    fixture.send(1, _ -> Message.to("one").key(KEY).text("unanswered"));
    grow(2, 4, MOVING);
    awaitCheck();
    assertEquals(2, store("b"));
  }

  @Test
  void aKeyStaysInItsLaneUntilItsEarlierMessagesHaveTheirOutcome() {
    fixture.roundTrip = ofSeconds(16);
    var _ = send("a");
    fixture.roundTrip = ofMillis(10);
    grow(2, 4, MOVING);
    duringMove(() -> fixture.send(1, _ -> message("b")));
    fixture.machine.pass(CHECK_INTERVAL.multipliedBy(4));
    store("c");

    assertStored("a in 0, b in 0, " + FENCES + "c in 2");
  }

  @Test
  void withoutAllFencesHeldMessagesAreSentToTheOldLanes() {
    store("a");
    grow(2, 4, MOVING);
    refuseFences();
    duringMove(() -> fixture.send(1, _ -> message("b")));
    awaitCheck();
    store("c");

    assertStored("a in 0, seal in 0, seal in 1, fence in 2 for 0, b in 0, c in 0");
  }

  @Test
  void aHeldMessageIsSentOnceThoughTheMoveIsRepeated() {
    store("a");
    grow(2, 4, MOVING);
    refuseFences();
    fixture.silent = record -> text(record).equals("held");
    duringMove(() -> fixture.send(1, _ -> Message.to("orders").text("held")));
    fixture.machine.pass(CHECK_INTERVAL.multipliedBy(3));
    assertEquals(1, fixture.attempts.stream().filter(fixture.silent).count());
  }

  @Test
  void fencesWithoutAnAnswerHoldMessagesForTwoSeconds() {
    store("a");
    grow(2, 4, MOVING);
    fixture.silent = record -> record.lane() == 3;
    duringMove(() -> fixture.send(1, _ -> message("b")));
    fixture.machine.after(
        CHECK_INTERVAL.plusMillis(2_100).toNanos(),
        () -> assertStored("a in 0, seal in 0, seal in 1, fence in 2 for 0, b in 0"));
    fixture.machine.pass(CHECK_INTERVAL.plusSeconds(3));
  }

  @Test
  void aHeldMessageThatFailsInItsNewLaneIsRetriedThereAheadOfItsKey() {
    store("a");
    grow(2, 4, MOVING);
    fixture.failure =
        record ->
            text(record).equals("b") && fixture.machine.nanos() < ofSeconds(7).toNanos()
                ? new TransportException(Verdict.NOT_STORED, "no leader")
                : null;
    duringMove(() -> fixture.send(1, _ -> message("b")));
    awaitCheck();
    store("c");

    assertStored("a in 0, " + FENCES + "b in 2, c in 2");
    assertEquals(1, stamps().get(2).laneNumber().orElseThrow().promised());
  }

  @Test
  void aMessageThatWasRoutedBeforeAMoveAndArrivesAfterItGoesToTheNewLane() {
    CountedKeys numbers = new CountedKeys();
    fixture.builder.keySequences((source, keys, longest) -> {
      awaitCheck();
      return numbers.next(source, keys, longest);
    });
    store("a");
    grow(2, 4, MOVING);
    store("b");
    assertStored("a in 0, " + FENCES + "b in 2");
  }

  @Test
  void aProducerThatStartsDuringAGrowthFirstWritesTheFencesOfItsPredecessor() {
    grow(2, 4, MOVING);
    store("a");
    assertStored(FENCES + "a in 2");
  }

  @Test
  void aProducerThatStartsDuringAGrowthSendsNothingWithoutItsFences() {
    grow(2, 4, MOVING);
    refuseFences();
    assertEquals(Outcome.REJECTED, failureOf(finish(send("a"))).outcome());
    fixture.failure = _ -> null;
    fixture.stored.clear();
    store("b");
    assertStored(FENCES + "b in 2");
  }

  @Test
  void aProducerThatStartsAfterAGrowthWritesNoFences() {
    grow(2, 4, DONE);
    store("a");
    assertStored("a in 2");
  }

  @Test
  void aProducerThatNoticesAGrowthAfterItsEndWritesItsOwnFences() {
    store("a");
    grow(2, 4, DONE);
    awaitCheck();
    store("b");
    assertStored("a in 0, " + FENCES + "b in 2");
  }

  @Test
  void afterAMissedGrowthANewLaneWaitsForBothEarlierLanesOfItsKeys() {
    store("a");
    grow(4, 8, MOVING);
    awaitCheck();
    store("b");
    fixture.stored.removeIf(record -> record.lane() != 6);
    assertStored("fence in 6 for 0, fence in 6 for 2, b in 6");
  }

  @Test
  void aGrowthThatCannotBeReadForNowDelaysTheMove() {
    store("a");
    grow(2, 4, PLANNED);
    unreadable = Verdict.UNKNOWN;
    awaitCheck();
    store("b");
    assertStored("a in 0, b in 0");
  }

  @Test
  void withoutThePermissionToReadTheGrowthAMoveIsFencedAndReported() {
    unreadable = Verdict.REFUSED;
    store("a");
    grow(2, 4, MOVING);
    awaitCheck();
    store("b");
    assertStored("a in 0, " + FENCES + "b in 2");
    assertEquals(1, fixture.count("unprotected.moves"));
  }

  @Test
  void lanesThatWereAddedByHandAfterAGrowthAreUsedAndReported() {
    grow(1, 2, DONE);
    store("a");
    fixture.broker.topic("orders", 4);
    awaitCheck();
    store("b");
    assertStored("a in 0, b in 2");
    assertEquals(1, fixture.count("unprotected.moves"));
  }

  @Test
  void aGrowthThatIsNoMultipleOfTheLanesInUseIsReported() {
    store("a");
    grow(3, 9, DONE);
    awaitCheck();
    store("b");
    assertStored("a in 0, b in " + Lanes.of(KEY, 9));
    assertEquals(1, fixture.count("unprotected.moves"));
  }

  /** Has a send fail while the broker reports 2 lanes; returns the lane of the key after that. */
  private int laneAfterRecount() {
    fixture.broker.topic("orders", 2);
    fixture.failure = _ -> new TransportException(Verdict.REFUSED, "no such lane");
    failureOf(finish(send("refused")));
    fixture.failure = _ -> null;
    fixture.machine.pass(ofSeconds(2));
    return store("later");
  }

  @Test
  void theOldNumberOfLanesUndoesAMoveOnlyAfterTheSettleTime() {
    store("a");
    fixture.machine.pass(SETTLE_TIME);
    fixture.broker.topic("orders", 4);
    awaitCheck();
    assertEquals(2, laneAfterRecount());
    fixture.machine.pass(SETTLE_TIME);
    assertEquals(0, laneAfterRecount());
  }

  @Test
  void fewerLanesAreUsedOnlyOnceTheGrowthIsKnownToBeGone() {
    grow(2, 4, DONE);
    store("a");
    assertEquals(2, laneAfterRecount());
    growth = null;
    unreadable = Verdict.UNKNOWN;
    assertEquals(2, laneAfterRecount());
    unreadable = null;
    assertEquals(0, laneAfterRecount());
  }

  private CompletableFuture<Receipt> relay(RelayProducer relay, String text) {
    return finish(relay.send(new NumberedMessage(message(text).id(text), 0, false, null)).result());
  }

  @Test
  void aRelayThatTakesOverKeysMovesBeforeItSendsThem() {
    RelayProducer relay =
        ProducerInternals.of(fixture.builder).openForRelay(Retry.forever(), false);
    relay(relay, "a").join();
    grow(2, 4, DONE);
    relay.lookUpLanesAgain();
    relay(relay, "b").join();
    assertStored("a in 0, " + FENCES + "b in 2");
  }

  @Test
  void aRelayThatTakesOverKeysAndCannotMoveSendsNothingToTheOldLanes() {
    RelayProducer relay =
        ProducerInternals.of(fixture.builder).openForRelay(Retry.forever(), false);
    relay(relay, "a").join();
    grow(2, 4, MOVING);
    refuseFences();
    relay.lookUpLanesAgain();
    assertEquals(Outcome.REJECTED, failureOf(relay(relay, "b")).outcome());
    assertStored("a in 0, seal in 0, seal in 1, fence in 2 for 0");
  }

  @Test
  void aRelayThatHasMovedWritesFencesAgainForTheKeysThatItTakesOver() {
    RelayProducer relay =
        ProducerInternals.of(fixture.builder).openForRelay(Retry.forever(), false);
    grow(2, 4, MOVING);
    relay(relay, "a").join();
    relay.lookUpLanesAgain();
    relay(relay, "b").join();
    assertStored(FENCES + "a in 2, " + FENCES + "b in 2");
  }
}
