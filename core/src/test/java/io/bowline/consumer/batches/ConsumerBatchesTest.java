// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.batches;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Handlers of batches. */
class ConsumerBatchesTest {
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final List<List<String>> batches = new CopyOnWriteArrayList<>();
  private final List<Received> seen = new CopyOnWriteArrayList<>();

  /** The first batch of each setup waits here, so that what follows it gathers. */
  private final Semaphore gate = new Semaphore(0);

  private volatile Predicate<List<String>> poisoned = _ -> false;
  private volatile Exception failure = new Exception("made by the test");
  private @Nullable ReliableConsumer consumer;

  @AfterEach
  void close() {
    gate.release(1_000);
    if (consumer != null) {
      consumer.close(Duration.ofSeconds(5));
    }
  }

  private void handle(List<Received> messages) throws Exception {
    List<String> texts = messages.stream().map(Received::text).toList();
    batches.add(texts);
    seen.addAll(messages);
    if (batches.size() == 1) {
      gate.acquire();
    }
    if (poisoned.test(texts)) {
      throw failure;
    }
  }

  /** The first message is at work, alone, and the others have arrived behind it. */
  private ScriptedSubscription start(@Nullable String key, String... texts)
      throws InterruptedException {
    consumer = fixture.builder.concurrency(1).startBatches(4, this::handle);
    ScriptedSubscription member = fixture.broker.nextSubscription();
    member.deliver(key, texts[0]);
    Await.until("the first is at work", () -> batches.size() == 1);
    for (int i = 1; i < texts.length; i++) {
      member.deliver(key, texts[i]);
    }
    Await.until("all arrived", () -> member.handedOut() == texts.length);
    ConsumerFixture.turns(member, 1);
    return member;
  }

  @Test
  void aKeysMessagesComeTogetherInOrderUpToTheMost() throws InterruptedException {
    ScriptedSubscription member = start("k", "0", "1", "2", "3", "4", "5");
    gate.release();
    awaitAccepted(member, "0", "1", "2", "3", "4", "5");
    assertEquals(List.of(List.of("0"), List.of("1", "2", "3", "4"), List.of("5")), batches);
  }

  @Test
  void messagesWithoutKeyComeTogetherToo() throws InterruptedException {
    ScriptedSubscription member = start(null, "0", "1", "2");
    gate.release();
    awaitAccepted(member, "0", "1", "2");
    assertEquals(List.of(List.of("0"), List.of("1", "2")), batches);
  }

  @Test
  void noMessageOfABatchIsAcceptedBeforeAllAreDone() throws InterruptedException {
    consumer = fixture.builder.startBatches(4, this::handle);
    ScriptedSubscription member = fixture.broker.nextSubscription();
    deliverTogether(member, "0", "1", "2");
    Await.until("the batch is at work", () -> batches.equals(List.of(List.of("0", "1", "2"))));
    ConsumerFixture.turns(member, 3);
    assertEquals(List.of(), member.accepted());
    gate.release();
    awaitAccepted(member, "0", "1", "2");
  }

  private static void deliverTogether(ScriptedSubscription member, String... texts) {
    member.inPoll(() -> List.of(texts).forEach(text -> member.deliver("k", text))).join();
  }

  @Test
  void aBatchThatFailsIsTriedAgainWhole() throws InterruptedException {
    poisoned = batch -> batch.contains("2") && batches.size() < 4;
    ScriptedSubscription member = start("k", "0", "1", "2");
    gate.release();
    awaitAccepted(member, "0", "1", "2");
    assertEquals(
        List.of(List.of("0"), List.of("1", "2"), List.of("1", "2"), List.of("1", "2")), batches);
    assertEquals(
        List.of(1, 2, 3),
        seen.stream().filter(one -> one.text().equals("1")).map(Received::attempt).toList());
  }

  @Test
  void onePoisonMessageTakesNoNeighbourToTheDeadLetters() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    poisoned = batch -> batch.contains("2");
    ScriptedSubscription member = start("k", "0", "1", "2", "3");
    gate.release();
    var copy = fixture.broker.nextSend();
    assertEquals("2", copy.text());
    assertEquals("6", copy.message().headers().get("bowline-dead-attempts"));
    copy.confirm();
    awaitAccepted(member, "0", "1", "2", "3");
    assertEquals(0, fixture.broker.sendsWaiting());
    List<String> all = List.of("1", "2", "3");
    List<String> two = List.of("2");
    assertEquals(
        List.of(List.of("0"), all, all, all, List.of("1"), two, two, two, List.of("3")), batches);
  }

  @Test
  void aFatalFailureTakesTheBatchApartAtOnce() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    failure = new Unprocessable("no such bean");
    poisoned = batch -> batch.contains("2");
    ScriptedSubscription member = start("k", "0", "1", "2", "3");
    gate.release();
    fixture.broker.nextSend().confirm();
    awaitAccepted(member, "0", "1", "2", "3");
    assertEquals(
        List.of(List.of("0"), List.of("1", "2", "3"), List.of("1"), List.of("2"), List.of("3")),
        batches);
  }

  @Test
  void withoutDeadLettersThePoisonIsHeldAndWhatCameBeforeItIsAccepted()
      throws InterruptedException {
    poisoned = batch -> batch.contains("2");
    ScriptedSubscription member = start("k", "0", "1", "2", "3");
    gate.release();
    awaitAccepted(member, "0", "1");
    Await.until("it is tried on", () -> batches.stream().filter(List.of("2")::equals).count() > 4);
    assertEquals(List.of("0", "1"), member.accepted());
    poisoned = _ -> false;
    awaitAccepted(member, "0", "1", "2", "3");
  }

  @Test
  void aBatchOfALaneThatIsLostIsDroppedWhole() throws InterruptedException {
    fixture.builder.deadLetters("dead").retry(io.bowline.retry.Retry.attempts(1));
    consumer = fixture.builder.startBatches(4, this::handle);
    ScriptedSubscription member = fixture.broker.nextSubscription();
    poisoned = batch -> batch.contains("0");
    member.deliver("k", "0");
    Await.until("the first is at work", () -> batches.size() == 1);
    member.deliver("k", "1");
    ConsumerFixture.turns(member, 2);
    member.inPoll(() -> member.listener().lost(Set.of(0, 1))).join();
    member.deliver("k", "0 again");
    ConsumerFixture.turns(member, 2);
    poisoned = _ -> batches.size() == 1;
    gate.release();
    awaitAccepted(member, "0 again");
    assertEquals(List.of(List.of("0"), List.of("0 again")), batches);
    assertEquals(0, fixture.broker.sendsWaiting());
  }

  @Test
  void manyKeysKeepTheirOrderWhateverFails() throws InterruptedException {
    poisoned = _ -> batches.size() % 7 == 3 && batches.size() < 100;
    consumer = fixture.builder.concurrency(8).startBatches(10, this::handle);
    gate.release();
    ScriptedSubscription member = fixture.broker.nextSubscription();
    for (int i = 0; i < 500; i++) {
      for (String key : List.of("a", "b", "c")) {
        member.deliver(key, key + i);
      }
    }
    Await.until("all are accepted", () -> member.accepted().size() == 1_500);
    for (String key : List.of("a", "b", "c")) {
      assertEquals(
          IntStream.range(0, 500).mapToObj(i -> key + i).toList(),
          member.accepted().stream().filter(text -> text.startsWith(key)).toList());
    }
  }

  @Test
  void valuesAreDecodedTogether() throws InterruptedException {
    List<List<String>> values = new CopyOnWriteArrayList<>();
    consumer =
        fixture.builder.startBatches(
            4, BatchHandler.typed(Codec.text(), (texts, _) -> values.add(texts)));
    ScriptedSubscription member = fixture.broker.nextSubscription();
    deliverTogether(member, "a", "b");
    awaitAccepted(member, "a", "b");
    assertEquals(List.of(List.of("a", "b")), values);
  }

  @Test
  void theListCannotBeChangedAndHasAtLeastRoomForOne() throws InterruptedException {
    assertThrows(
        IllegalArgumentException.class, () -> fixture.builder.startBatches(0, this::handle));
    gate.release();
    ScriptedSubscription member = start("k", "a");
    awaitAccepted(member, "a");

    List<Received> batch =
        Arrivals.call(Arrivals.of(new AssignedLaneState(0), "k", 0)).messagesForHandler();
    assertThrows(UnsupportedOperationException.class, () -> batch.removeFirst());
  }
}
