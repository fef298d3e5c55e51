// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.batches;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Seed;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.DrainReport;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.dedupe.MemoryDedupe;
import io.bowline.consumer.engine.framework.FailedInBatch;
import io.bowline.consumer.retries.MemoryAttempts;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Batches of many keys. A message's key is the first letter of its text; "-" stands for none. */
@ExtendWith(Seed.class)
class BatchesAcrossKeysTest {
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final ConsumerBuilder builder = fixture.builder.concurrency(1);
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final List<Received> done = new CopyOnWriteArrayList<>();
  private final Semaphore held = new Semaphore(0);
  private volatile BatchHandler work = _ -> {};
  private @Nullable ReliableConsumer consumer;

  @AfterEach
  void close() {
    held.release(1_000);
    if (consumer != null) {
      consumer.close(Duration.ofSeconds(5));
    }
  }

  private ReliableConsumer consumer() {
    return Objects.requireNonNull(consumer);
  }

  private ScriptedSubscription start(int most) throws InterruptedException {
    consumer =
        builder.startBatchesAcrossKeys(
            most,
            messages -> {
              calls.add(String.join(" ", texts(messages)));
              work.handle(messages);
              done.addAll(messages);
            });
    return fixture.broker.nextSubscription();
  }

  private static List<String> texts(List<Received> messages) {
    return messages.stream().map(Received::text).toList();
  }

  /** They arrive in one poll. */
  private static void deliver(ScriptedSubscription member, String texts) {
    Runnable all =
        () -> {
          for (String text : texts.split(" ", -1)) {
            member.deliver(text.startsWith("-") ? null : text.substring(0, 1), text);
          }
        };
    member.inPoll(all).join();
  }

  private static String keys(int count) {
    return IntStream.range(0, count)
        .mapToObj(at -> Character.toString(0x100 + at))
        .collect(Collectors.joining(" "));
  }

  private void failWith(String text, Exception failure) {
    work =
        messages -> {
          if (texts(messages).contains(text)) {
            throw failure;
          }
        };
  }

  private void confirmCopies() {
    fixture.broker.sending(sent -> {
      sent.confirm();
      return sent.answer();
    });
  }

  private static void awaitCount(ScriptedSubscription member, int count) {
    Await.until(count + " are accepted", () -> member.accepted().size() == count);
  }

  @Test
  void aBatchHasTheMessagesOfManyKeysInOrderUpToTheMost() throws InterruptedException {
    ScriptedSubscription member = start(5);
    deliver(member, "a1 b1 -1 a2 c1 c2 d1");
    awaitCount(member, 7);
    assertEquals(List.of("a1 a2 b1 -1 c1", "d1 c2"), calls);
  }

  @Test
  void lanesAreNotMixed() throws InterruptedException {
    ScriptedSubscription member = start(10);
    member
        .inPoll(() ->
            IntStream.range(0, 4).forEach(i -> member.deliver(i % 2, "k" + i, "" + i, Map.of())))
        .join();
    awaitCount(member, 4);
    assertEquals(List.of("0 2", "1 3"), calls);
  }

  @Test
  void aHotKeyFillsItsBatches() throws InterruptedException {
    ScriptedSubscription member = start(3);
    deliver(member, "a1 h1 h2 h3 h4 h5 h6 h7");
    awaitCount(member, 8);
    assertEquals(List.of("a1", "h1 h2 h3", "h4 h5 h6", "h7"), calls);
  }

  @Test
  void aFailedBatchIsHalvedUntilTheBadMessageIsAlone() throws InterruptedException {
    builder.deadLetters("dead");
    failWith("c1", new Exception("made by the test"));
    ScriptedSubscription member = start(8);
    deliver(member, "a1 b1 c1 c2 d1 e1 f1 g1");
    var copy = fixture.broker.nextSend();
    awaitCount(member, 6);
    assertEquals("c1", copy.text());
    assertEquals("3", copy.message().headers().get("bowline-dead-attempts"));
    assertEquals(
        List.of(
            "a1 b1 c1 c2 d1 e1 f1 g1",
            "a1 b1 c1 c2",
            "d1 e1 f1 g1",
            "a1 b1",
            "c1 c2",
            "c1",
            "c1",
            "c1"),
        calls);

    copy.confirm();
    awaitCount(member, 8);
    assertEquals(List.of("d1", "e1", "f1", "g1", "a1", "b1", "c2"), texts(done));
    assertTrue(done.stream().allMatch(message -> message.attempt() == 1));
  }

  @Test
  void oneBadMessageAmongThousandsCostsFewCallsAndNoAttemptsOfOthers() throws InterruptedException {
    MemoryAttempts attempts = new MemoryAttempts();
    builder.concurrency(4).retry(Retry.attempts(1)).deadLetters("dead").attempts(attempts);
    confirmCopies();
    String bad = Character.toString(0x100 + 1_234);
    failWith(bad, new Exception("made by the test"));
    ScriptedSubscription member = start(100);
    deliver(member, keys(3_000));
    awaitCount(member, 3_000);

    assertEquals(bad, fixture.broker.nextSend().text());
    assertEquals(2_999, Set.copyOf(texts(done)).size());
    assertEquals(2_999, done.size());
    assertTrue(calls.stream().filter(call -> call.contains(bad)).count() <= 8);
    assertEquals(Map.of(), attempts.counts);
  }

  @Test
  void aPostponedMessageDelaysOnlyItsKey() throws InterruptedException {
    failWith("b1", new Postponed("made by the test"));
    ScriptedSubscription member = start(8);
    deliver(member, "a1 b1 b2 c1");
    awaitCount(member, 2);
    assertEquals(Set.of("a1", "c1"), Set.copyOf(member.accepted()));
    work = _ -> {};
    awaitCount(member, 4);
    assertEquals(List.of("b1", "b2"), member.accepted().subList(2, 4));
  }

  @Test
  void aMessageOutOfTurnIsPassedByALaterOneOfItsKey() throws InterruptedException {
    work =
        messages -> {
          if (texts(messages).contains("a2") && !texts(done).contains("a1")) {
            throw new OutOfTurn("made by the test");
          }
        };
    ScriptedSubscription member = start(8);
    deliver(member, "a2 a1 b1");
    awaitCount(member, 3);
    assertEquals(List.of("a1", "a2"), texts(done).stream().filter(t -> !t.equals("b1")).toList());
  }

  @Test
  void laterMessagesOfAParkedKeyJoinNoBatch() throws InterruptedException {
    builder.deadLetters("dead").parkKey();
    confirmCopies();
    failWith("b1", new Unprocessable("made by the test"));
    ScriptedSubscription member = start(8);
    deliver(member, "b1");
    awaitCount(member, 1);
    deliver(member, "a1 b2 b3 c1");
    awaitCount(member, 5);
    assertEquals(List.of("b1", "a1 c1"), calls);
  }

  @Test
  void aBatchThatMayHaveCrashedAProcessIsHandledOneByOne() throws InterruptedException {
    MemoryAttempts attempts = new MemoryAttempts();
    builder.deadLetters("dead").attempts(attempts);
    ScriptedSubscription member = start(8);
    deliver(member, "a1");
    awaitCount(member, 1);
    attempts.counts.put(done.getFirst().id().replaceFirst("0$", "2"), 1);
    deliver(member, "a2 b1 c1 d1");
    awaitCount(member, 5);
    assertEquals(List.of("a1", "a2", "b1", "c1", "d1"), calls);
  }

  @Test
  void keysThatWaitForTheRateLimitShareACall() throws InterruptedException {
    builder.rateLimit(5);
    ScriptedSubscription member = start(10);
    deliver(member, keys(40));
    awaitCount(member, 40);
    assertEquals(4, calls.size(), calls::toString);
  }

  @Test
  void theHalvesOfOneBadMessageDoNotOpenTheCircuit() throws InterruptedException {
    Duration never = Duration.ofDays(1);
    builder.deadLetters("dead").circuitBreaker(CircuitBreaker.after(5).backoff(never, never));
    confirmCopies();
    failWith("h0", new IllegalStateException("made by the test"));
    ScriptedSubscription member = start(64);
    deliver(member, IntStream.range(0, 64).mapToObj(i -> "h" + i).collect(Collectors.joining(" ")));
    awaitCount(member, 64);
    assertEquals(63, done.size());
  }

  @Test
  void anOutageOpensTheCircuitAndUsesUpNoAttempts() throws InterruptedException {
    Duration soon = Duration.ofMillis(1);
    builder.retry(Retry.attempts(1)).deadLetters("dead");
    builder.circuitBreaker(CircuitBreaker.after(3).backoff(soon, soon));
    work =
        _ -> {
          throw new Exception("made by the test");
        };
    ScriptedSubscription member = start(16);
    deliver(member, keys(32));
    Await.until("it probes", () -> calls.size() > 40);
    work = _ -> {};
    awaitCount(member, 32);
    assertEquals(32, done.size());
  }

  @Test
  void theBatchOfALostLaneIsNotSplitAndItsKeysWaitForItsEnd() throws InterruptedException {
    builder.concurrency(2);
    work =
        _ -> {
          if (calls.size() == 1) {
            held.acquire();
            throw new Exception("made by the test");
          }
        };
    ScriptedSubscription member = start(8);
    deliver(member, "a1 a2");
    Await.until("it is running", () -> calls.size() == 1);
    member.inPoll(() -> member.listener().lost(Set.of(0, 1))).join();
    deliver(member, "c1 a3");
    awaitAccepted(member, "c1");
    held.release();
    awaitAccepted(member, "c1", "a3");
    assertEquals(List.of("a1 a2", "c1", "a3"), calls);
  }

  @Test
  void aFailedBatchOfALostLaneFreesAllItsKeys() throws InterruptedException {
    work =
        _ -> {
          if (calls.size() == 1) {
            held.acquire();
            throw new Exception("made by the test");
          }
        };
    ScriptedSubscription member = start(8);
    deliver(member, "a1 b1");
    Await.until("it is running", () -> calls.size() == 1);
    member.inPoll(() -> member.listener().lost(Set.of(0, 1))).join();
    deliver(member, "b2");
    held.release();
    awaitAccepted(member, "b2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a1", "c1"})
  void aBatchThatNamesItsFailedMessageRepeatsNoEarlierOneAndSkipsNoLaterOne(String failing)
      throws InterruptedException {
    List<String> handled = new CopyOnWriteArrayList<>();
    work =
        messages -> {
          for (Received one : messages) {
            if (calls.size() == 1 && one.text().equals(failing)) {
              throw new FailedInBatch(one.id(), one.origin().position(), new Exception("once"));
            }
            handled.add(one.text());
          }
        };
    ScriptedSubscription member = start(8);
    deliver(member, "a1 b1 c1 c2 d1");
    awaitCount(member, 5);

    assertEquals(List.of("a1", "b1", "c1", "c2", "d1"), handled.stream().sorted().toList());
    assertTrue(handled.indexOf("c1") < handled.indexOf("c2"), handled::toString);
    ConsumerFixture.assertLeft(5, 0, 0, consumer().close(Await.limit()));
  }

  @Test
  void aMessageThatItsBatchesAlwaysNameUsesUpItsAttemptsAlone() throws InterruptedException {
    builder.deadLetters("dead");
    confirmCopies();
    work =
        messages -> {
          for (Received one : messages) {
            if (one.text().equals("b1")) {
              throw new FailedInBatch(one.id(), one.origin().position(), new Exception("always"));
            }
          }
        };
    ScriptedSubscription member = start(8);
    deliver(member, "a1 b1 b2");
    awaitCount(member, 3);

    assertEquals(List.of("a1 b1 b2", "b1", "b1", "b2"), calls);
  }

  @Test
  void aBatchThatNamesAMessageThatItDoesNotHaveFailsAsAWhole() throws InterruptedException {
    work =
        _ -> {
          if (calls.size() == 1) {
            throw new FailedInBatch("unknown", "99", new Exception("once"));
          }
        };
    ScriptedSubscription member = start(8);
    deliver(member, "a1 b1");
    awaitCount(member, 2);
    assertEquals(List.of("a1 b1", "a1", "b1"), calls);
  }

  @Test
  void closingNamesAllMessagesOfARunningBatch() throws InterruptedException {
    work = _ -> held.acquire();
    ScriptedSubscription member = start(3);
    deliver(member, "a1 b1 c1 d1");
    Await.until("it is running", () -> calls.size() == 1);
    DrainReport report = consumer().close(Duration.ofMillis(1));
    ConsumerFixture.assertLeft(0, 4, 1, report);
    assertEquals(Map.of(0, 4), report.returnedByLane());
    assertEquals(3, report.left().stream().filter(DrainReport.Left::running).count());
    assertEquals(List.of(), member.accepted());
  }

  @Test
  void aDedupeStoreIsRefused() {
    builder.dedupe(new MemoryDedupe());
    var refused = assertThrows(IllegalStateException.class, () -> start(2));
    assertTrue(String.valueOf(refused.getMessage()).contains("Take an inbox for batches"));
  }

  @Test
  void keysKeepTheirOrderAndAreInOneRunningBatchWhateverFails() throws InterruptedException {
    Random random = new Random(Seed.value());
    Set<String> running = ConcurrentHashMap.newKeySet();
    AtomicBoolean overlapped = new AtomicBoolean();
    work =
        messages -> {
          List<String> keys = messages.stream().flatMap(m -> m.key().stream()).distinct().toList();
          keys.forEach(key -> overlapped.compareAndSet(false, !running.add(key)));
          LockSupport.parkNanos(1_000);
          keys.forEach(running::remove);
          if (messages.size() > 20 || random.nextInt(10) == 0) {
            overlapped.compareAndSet(false, messages.size() > 20);
            throw random.nextBoolean() ? new Exception("by chance") : new Postponed("by chance");
          }
        };
    builder.concurrency(8).maxInMemory(600, 1 << 20);
    ScriptedSubscription member = start(20);
    List<List<String>> sent = new ArrayList<>();
    IntStream.range(0, 200).forEach(_ -> sent.add(new ArrayList<>()));
    for (int i = 0; i < 3_000; i++) {
      int key = random.nextBoolean() ? 0 : random.nextInt(200);
      sent.get(key).add("" + i);
      member.deliver(key % 2, "k" + key, "" + i, Map.of());
    }
    awaitCount(member, 3_000);
    assertFalse(overlapped.get());
    for (int key = 0; key < 200; key++) {
      String name = "k" + key;
      assertEquals(
          sent.get(key),
          texts(done.stream().filter(one -> one.key().orElseThrow().equals(name)).toList()));
    }
  }
}
