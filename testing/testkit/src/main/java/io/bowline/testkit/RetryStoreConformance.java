// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.LaneKeys;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.retrystore.RetryQueues.Limits;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Tried;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredKeys.Summary;
import io.bowline.retrystore.StoredMessage;
import io.bowline.retrystore.StoredMessage.Content;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests for implementations of {@link RetryStore}. Each test uses a new topic. The store's clock
 * must run, and have milliseconds.
 *
 * <pre>{@code
 * final class MyRetryStoreIT extends RetryStoreConformance {
 *   @Override
 *   protected RetryStore open() {
 *     return new MyRetryStore(database);
 *   }
 * }
 * }</pre>
 */
public abstract class RetryStoreConformance {
  private static final String GROUP = "billing";
  private static final long LEASE_TOKEN = 7;
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration ONE_MILLISECOND = Duration.ofMillis(1);
  private static final Wait DUE_NOW = dueAfter(Duration.ZERO, "");
  private static final Wait DUE_LATER = dueAfter(HOUR, "failed");
  private static final Wait WAIT_FOR_OPERATOR = new Wait(Optional.empty(), "gave up");
  private static final Limits GENEROUS_LEASE_LIMITS = new Limits(10_000, 10_000, Long.MAX_VALUE);

  /** More rows than a store is likely to put into one statement. */
  private static final int MANY_ROWS = 1_100;

  private static final int RACE_ROUNDS = 20;

  /**
   * Texts that a database may wrongly treat as equal, or refuse, because of its collation,
   * character set or column length.
   */
  private static final List<String> CONFUSABLE_TEXTS =
      List.of(
          "",
          " ",
          "a",
          "A",
          "a ",
          "\u00e4",
          "a\0",
          "a?",
          "a\ud83d",
          "a\ud83d\ude00",
          "a\ud83d\ude01",
          "'; -- \\ % _ %s",
          "x".repeat(300) + "1",
          "x".repeat(300) + "2");

  private final String topic = "topic-" + UUID.randomUUID();
  private RetryQueues queues;
  private StoredKeys storedKeys;

  /** Lets a subclass run these tests against its retry store. */
  protected RetryStoreConformance() {}

  /**
   * Opens a store. Each call returns a new one on the same data, as for another process. The
   * subclass closes them.
   */
  protected abstract RetryStore open();

  @BeforeEach
  final void claimLaneZero() {
    queues = openQueues();
    storedKeys = open().keys(topic, GROUP);
    queues.claim(0);
  }

  // These tests cover taking ownership of a lane (a claim) and appending messages to its keys.

  @Test
  final void aClaimRisesAndReturnsTheKeysOfItsLane() {
    LaneKeys first = queues.claim(1);
    assertEquals(Set.of(), first.keys());
    appendToLane(0, newQueueAppend("other lane", DUE_NOW, "m"));
    appendToLane(
        1,
        newQueueAppend("due", DUE_NOW, "m"),
        newQueueAppend("later", DUE_LATER, "m"),
        newQueueAppend("parked", WAIT_FOR_OPERATOR, "m"));
    appendToLane(1, newQueueAppend(null, DUE_LATER, "m"));
    LaneKeys second = openQueues().claim(1);
    assertTrue(second.claim() > first.claim(), "the claim rises");
    assertTrue(second.version() > first.version(), "the version rises");
    assertEquals(Set.of("due", "later", "parked"), second.keys());
  }

  @Test
  final void anAppendUnderAnEarlierClaimChangesNothing() {
    OptionalLong earlier = OptionalLong.of(queues.claim(0).claim());
    queues.claim(1);
    assertEquals(
        Optional.of(Set.of()),
        queues.append(0, earlier, List.of(newQueueAppend("a", DUE_LATER, "1"))));
    OptionalLong last = OptionalLong.of(openQueues().claim(0).claim());
    // The second claims of another lane and of another group may equal the earlier one.
    queues.claim(1);
    RetryQueues ofOtherGroup = open().queues(topic, "other group");
    ofOtherGroup.claim(0);
    ofOtherGroup.claim(0);
    List<Append> appends =
        List.of(existingQueueAppend("a", "2"), newQueueAppend("b", DUE_LATER, "3"));
    assertEquals(Optional.empty(), queues.append(0, earlier, appends));
    assertEquals(Optional.empty(), queues.append(2, OptionalLong.empty(), appends), "not claimed");
    assertSummaryCounts(1, 0, 1);
    assertEquals(Optional.of(Set.of()), queues.append(0, last, appends));
    assertSummaryCounts(2, 0, 3);
  }

  @Test
  final void appendsToMissingQueuesAreReportedAndStoreNothing() {
    appendToLane(0, newQueueAppend("a", DUE_LATER, "1"), newQueueAppend("b", DUE_LATER, "2"));
    assertEquals(
        Set.of("c", "d"),
        appendToLane(
            0,
            existingQueueAppend("a", "3"),
            existingQueueAppend("b"),
            existingQueueAppend("c", "4"),
            existingQueueAppend("d")));
    assertSummaryCounts(2, 0, 3);
    assertEquals(Set.of("a", "b"), queues.claim(0).keys());
  }

  @Test
  final void messagesKeepTheirOrderAndTheirDuplicates() {
    appendToLane(0, newQueueAppend("a", DUE_NOW, "1", "2"));
    appendToLane(0, existingQueueAppend("a", "0", "1", "2"));
    List<StoredMessage> stored = storedKeys.messages("a", 10);
    assertEquals(List.of("1", "2", "0", "1", "2"), messageIds(stored));
    assertEquals(rowIds(stored).stream().distinct().sorted().toList(), rowIds(stored));
    assertEquals(List.of("1", "2"), messageIds(storedKeys.messages("a", 2)));
    assertEquals(rowIds(stored), rowIds(leaseSingleDueQueue().messages()));
    assertEquals(List.of(), storedKeys.messages("unknown", 10));
  }

  @Test
  final void aMessageComesBackAsItWasStored() {
    byte[] large = new byte[1 << 20];
    for (int i = 0; i < large.length; i++) {
      large[i] = (byte) (i % 257);
    }
    List<Content> contents =
        List.of(
            new Content("large", Arrays.copyOf(large, 70_000), large, Integer.MAX_VALUE, 3),
            new Content("empty", new byte[0], new byte[0], 0, Integer.MAX_VALUE));
    appendToLane(0, new Append("a", contents, DUE_NOW));
    for (List<StoredMessage> read :
        List.of(storedKeys.messages("a", 2), leaseSingleDueQueue().messages())) {
      assertEquals(List.of("large", "empty"), messageIds(read));
      for (int i = 0; i < 2; i++) {
        Content content = read.get(i).content();
        assertArrayEquals(contents.get(i).envelope(), content.envelope());
        assertArrayEquals(contents.get(i).body(), content.body());
        assertEquals(contents.get(i).attempts(), content.attempts());
        assertEquals(contents.get(i).deferrals(), content.deferrals());
        assertFalse(read.get(i).skipped());
        assertEquals(Optional.empty(), read.get(i).editedBody());
      }
    }
  }

  @Test
  final void anAppendLeavesTheWaitOfAnExistingQueue() {
    appendToLane(
        0,
        newQueueAppend("parked", WAIT_FOR_OPERATOR, "1"),
        newQueueAppend("later", DUE_LATER, "1"),
        newQueueAppend("run", DUE_NOW, "1"));
    Leased running = leaseSingleDueQueue();
    Optional<Instant> due = findKey("later").due();
    appendToLane(
        0,
        newQueueAppend("parked", DUE_NOW, "2"),
        newQueueAppend("later", DUE_NOW, "2"),
        newQueueAppend("run", DUE_NOW, "2"));
    assertEquals(List.of(), leaseDueQueues(GENEROUS_LEASE_LIMITS));
    assertTrue(findKey("parked").isParked());
    assertEquals(due, findKey("later").due());
    assertEquals(DUE_LATER.reason(), findKey("later").reason());
    assertEquals(Set.of(), saveProgress(progressRemovingAll(running, DUE_NOW)));
    assertEquals(List.of("2"), messageIds(leaseSingleDueQueue().messages()));
  }

  @Test
  final void eachMessageWithoutAKeyWaitsAlone() {
    appendToLane(0, newQueueAppend(null, DUE_NOW, "1"), newQueueAppend(null, DUE_NOW, "2"));
    appendToLane(0, newQueueAppend(null, DUE_LATER, "3"));
    assertSummaryCounts(3, 0, 3);
    assertEquals(Optional.empty(), storedKeys.waiting(1).getFirst().key());
    assertEquals(Optional.empty(), storedKeys.find(""));
    List<Leased> leased = leaseDueQueues(GENEROUS_LEASE_LIMITS);
    assertEquals(List.of("1", "2"), firstMessageIdOfEach(leased).stream().sorted().toList());
    saveProgress(
        progressRemovingAll(leased.get(0), DUE_NOW), progressRemovingAll(leased.get(1), DUE_NOW));
    assertSummaryCounts(1, 0, 1);
  }

  @Test
  final void enteredReturnsTheNewKeysOfLanesWithANewerVersion() {
    long ofOne = queues.claim(1).version();
    appendToLane(0, newQueueAppend("old", DUE_LATER, "m"));
    LaneKeys known = queues.claim(0);
    appendToLane(0, newQueueAppend("old", DUE_LATER, "m"));
    Map<Integer, Long> versions = Map.of(0, known.version(), 1, ofOne, 2, RetryQueues.NO_VERSION);
    assertEquals(Map.of(), queues.entered(versions));
    appendToLane(
        0,
        newQueueAppend("new", DUE_LATER, "m"),
        newQueueAppend("gone", DUE_NOW, "m"),
        newQueueAppend(null, DUE_LATER, "m"));
    saveProgress(progressRemovingAll(leaseSingleDueQueue(), DUE_NOW));
    Map<Integer, LaneKeys> newer = openQueues().entered(versions);
    assertEquals(Set.of(0), newer.keySet());
    LaneKeys entered = Objects.requireNonNull(newer.get(0));
    assertEquals(new LaneKeys(known.claim(), entered.version(), Set.of("new")), entered);
    assertEquals(Map.of(), queues.entered(Map.of(0, entered.version())));
    assertEquals(Set.of("old", "new"), keysStoredSinceVersion(0, RetryQueues.NO_VERSION));
    assertEquals(Set.of(), keysStoredSinceVersion(1, RetryQueues.NO_VERSION));
    appendToLane(0, newQueueAppend("gone", DUE_NOW, "m"));
    assertEquals(Set.of("gone"), keysStoredSinceVersion(0, entered.version()));
  }

  @Test
  final void keysAndIdsAreComparedExactly() {
    List<String> texts = new ArrayList<>(CONFUSABLE_TEXTS);
    texts.add("k".repeat(1 << 20) + "1");
    texts.add("k".repeat(1 << 20) + "2");
    texts.forEach(text -> appendToLane(0, newQueueAppend(text, WAIT_FOR_OPERATOR, text)));
    assertTrue(Set.copyOf(texts).equals(queues.claim(0).keys()), "the keys of the claim");
    for (int i = 0; i < texts.size(); i++) {
      String text = texts.get(i);
      StoredKey found = findKey(text);
      assertTrue(found.key().equals(Optional.of(text)), "key " + i);
      assertTrue(found.messageId().equals(text), "id " + i);
    }
    appendToLane(0, newQueueAppend("ids", WAIT_FOR_OPERATOR, "a"));
    appendToLane(0, existingQueueAppend("ids", CONFUSABLE_TEXTS.toArray(String[]::new)));
    assertFalse(storedKeys.skip("ids", "A"));
    assertTrue(storedKeys.skip("ids", "a"));
    assertEquals(
        List.of("a", "a"),
        messageIds(
            storedKeys.messages("ids", 99).stream().filter(StoredMessage::skipped).toList()));
  }

  @Test
  final void topicsAndGroupsAreKeptApart() {
    RetryStore store = open();
    List<List<String>> names = new ArrayList<>();
    for (String text : CONFUSABLE_TEXTS) {
      names.add(List.of(topic + "/", text));
      names.add(List.of(topic + "//" + text, ""));
    }
    for (List<String> name : names) {
      RetryQueues own = store.queues(name.get(0), name.get(1));
      assertEquals(Set.of(), own.claim(0).keys());
      assertEquals(List.of(), own.lease(LEASE_TOKEN, HOUR, GENEROUS_LEASE_LIMITS));
      own.append(0, OptionalLong.empty(), List.of(newQueueAppend("a", WAIT_FOR_OPERATOR, "m")));
      StoredKeys operator = store.keys(name.get(0), name.get(1));
      assertEquals(1, operator.summary().messages());
      assertTrue(operator.skip("a", "m"));
    }
    store.queues(topic + "/", "never claimed").lease(LEASE_TOKEN, HOUR, GENEROUS_LEASE_LIMITS);
    assertEquals(Set.copyOf(CONFUSABLE_TEXTS), open().groups(topic + "/"));
    assertEquals(Set.of(), store.groups(topic + "/ "));
  }

  // Tests of leases and progress

  @Test
  final void onlyDueQueuesAreLeasedTheLongestDueFirst() {
    appendToLane(
        0,
        newQueueAppend("later", DUE_LATER, "later"),
        newQueueAppend("parked", WAIT_FOR_OPERATOR, "parked"));
    for (String key : List.of("c", "a", "d", "b")) {
      appendToLane(0, newQueueAppend(key, dueAfter(ONE_MILLISECOND, ""), key));
      awaitStoreClockTick();
    }
    assertEquals(
        List.of("c", "a", "d"),
        firstMessageIdOfEach(leaseDueQueues(new Limits(3, 9, Long.MAX_VALUE))));
    assertEquals(List.of("b"), firstMessageIdOfEach(leaseDueQueues(GENEROUS_LEASE_LIMITS)));
    assertEquals(List.of(), leaseDueQueues(GENEROUS_LEASE_LIMITS));
  }

  @Test
  final void aQueueWithAReasonIsLeasedWithItsFirstMessageOnly() {
    String reason = "\u4e2d\ud83d\ude00".repeat(500);
    appendToLane(0, newQueueAppend("a", dueAfter(Duration.ZERO, reason), "1", "2", "3", "4"));
    Leased failing = leaseSingleDueQueue();
    assertEquals(reason, failing.reason());
    assertEquals(List.of("1"), messageIds(failing.messages()));
    saveProgress(progressRemovingAll(failing, DUE_NOW));
    Leased healthy = requireSingleLease(leaseDueQueues(new Limits(9, 2, Long.MAX_VALUE)));
    assertEquals("", healthy.reason());
    assertEquals(List.of("2", "3"), messageIds(healthy.messages()));
  }

  @Test
  final void aReasonComesBackAsItWasGiven() {
    appendToLane(0, newQueueAppend("a", DUE_NOW, "m"));
    Leased leased = leaseSingleDueQueue();
    for (String reason : CONFUSABLE_TEXTS) {
      saveProgress(progressRemovingNone(leased, dueAfter(Duration.ZERO, reason)));
      assertEquals(reason, findKey("a").reason());
      leased = leaseSingleDueQueue();
      assertEquals(reason, leased.reason());
    }
  }

  @Test
  final void aLeaseKeepsToItsBytesButHasOneMessage() {
    for (String key : List.of("a", "b", "c")) {
      appendToLane(0, newQueueAppend(key, DUE_NOW, key + 1, key + 2, key + 3));
      awaitStoreClockTick();
    }
    long size = storedKeys.messages("a", 1).getFirst().size();
    List<Leased> leased = leaseDueQueues(new Limits(9, 9, 5 * size - 1));
    assertEquals(
        List.of(List.of("a1", "a2", "a3"), List.of("b1")),
        leased.stream().map(one -> messageIds(one.messages())).toList());
    assertFalse(findKey("c").running());
    assertEquals(
        List.of("c1"),
        messageIds(requireSingleLease(leaseDueQueues(new Limits(9, 9, 1))).messages()));
  }

  @Test
  final void anEditedBodyCountsAgainstTheBytesOfALease() {
    appendToLane(0, newQueueAppend("a", new Wait(Optional.empty(), ""), "1", "2", "3"));
    storedKeys.edit("a", "1", new byte[10_000]);
    long two = storedKeys.messages("a", 2).stream().mapToLong(StoredMessage::size).sum();
    assertEquals(
        List.of("1", "2"),
        messageIds(requireSingleLease(leaseDueQueues(new Limits(9, 9, two))).messages()));
  }

  @Test
  final void anExpiredLeaseCountsUntilTheQueueIsLeasedAgain() {
    appendToLane(0, newQueueAppend("a", DUE_NOW, "1", "2"));
    Leased first =
        requireSingleLease(queues.lease(LEASE_TOKEN, ONE_MILLISECOND, new Limits(1, 1, 1)));
    awaitStoreClockTick();
    assertFalse(findKey("a").running());
    assertEquals(
        Set.of(), queues.update(ONE_MILLISECOND, List.of(progressRemovingAll(first, null))));
    awaitStoreClockTick();
    assertEquals(
        List.of("2"),
        messageIds(
            requireSingleLease(openQueues().lease(LEASE_TOKEN + 1, HOUR, GENEROUS_LEASE_LIMITS))
                .messages()));
  }

  @Test
  final void aRenewalKeepsTheQueueForAnotherTerm() {
    appendToLane(0, newQueueAppend("a", dueAfter(Duration.ZERO, "failed"), "1"));
    Leased leased =
        requireSingleLease(queues.lease(LEASE_TOKEN, ONE_MILLISECOND, GENEROUS_LEASE_LIMITS));
    assertEquals(Set.of(), saveProgress(progressRemovingNone(leased, null)));
    awaitStoreClockTick();
    assertEquals(List.of(), openQueues().lease(LEASE_TOKEN + 1, HOUR, GENEROUS_LEASE_LIMITS));
    assertTrue(findKey("a").running());
    assertEquals("failed", findKey("a").reason());
    assertDueIn(HOUR, findKey("a"));
  }

  @Test
  final void progressWithAStaleTokenChangesNothing() {
    appendToLane(0, newQueueAppend("a", DUE_NOW, "1", "2"));
    Leased stale =
        requireSingleLease(queues.lease(LEASE_TOKEN, ONE_MILLISECOND, GENEROUS_LEASE_LIMITS));
    awaitStoreClockTick();
    requireSingleLease(openQueues().lease(LEASE_TOKEN + 1, HOUR, GENEROUS_LEASE_LIMITS));
    appendToLane(0, newQueueAppend("b", DUE_NOW, "3"));
    Leased valid = leaseSingleDueQueue();
    List<Long> rows = rowIds(stale.messages());
    List<Tried> tried = List.of(new Tried(rows.get(1), 5, 5));
    Progress late =
        new Progress(stale.id(), LEASE_TOKEN, rows.subList(0, 1), tried, "2", WAIT_FOR_OPERATOR);
    assertEquals(Set.of(stale.id()), saveProgress(late, progressRemovingAll(valid, DUE_NOW)));
    assertSummaryCounts(1, 0, 2);
    StoredMessage second = storedKeys.messages("a", 2).get(1);
    assertEquals(1, second.content().attempts());
    assertFalse(second.skipped());
    assertTrue(findKey("a").running());
  }

  @Test
  final void aReleaseEndsTheLeaseWithItsWaitAndItsCounts() {
    appendToLane(0, newQueueAppend("a", DUE_NOW, "1", "2"));
    Leased leased = leaseSingleDueQueue();
    Duration century = Duration.ofDays(36_525);
    List<Tried> tried = List.of(new Tried(rowIds(leased.messages()).getFirst(), 4, 9));
    saveProgress(
        new Progress(leased.id(), LEASE_TOKEN, List.of(), tried, null, dueAfter(century, "again")));
    assertEquals(List.of(List.of(4, 9), List.of(1, 2)), attemptsAndDeferrals("a"));
    assertEquals("again", findKey("a").reason());
    assertFalse(findKey("a").running());
    assertDueIn(century, findKey("a"));
    assertEquals(
        Set.of(leased.id()),
        saveProgress(progressRemovingNone(leased, DUE_NOW)),
        "it was released");
    storedKeys.retry("a");
    saveProgress(progressRemovingNone(leaseSingleDueQueue(), WAIT_FOR_OPERATOR));
    assertTrue(findKey("a").isParked());
  }

  @Test
  final void aQueueEndsWithItsLastMessage() {
    appendToLane(0, newQueueAppend("a", DUE_NOW, "1", "2", "3", "4"));
    Leased leased = leaseSingleDueQueue();
    List<Long> rows = rowIds(leased.messages());
    saveProgress(progressRemovingRows(leased, List.of(rows.get(1))));
    saveProgress(progressRemovingRows(leased, rows.subList(0, 2)));
    saveProgress(progressRemovingRows(leased, rows.subList(0, 2)));
    assertSummaryCounts(1, 0, 2);
    assertEquals("3", findKey("a").messageId());
    assertEquals(Set.of(), saveProgress(progressRemovingRows(leased, rows)));
    assertSummaryCounts(0, 0, 0);
    assertEquals(Set.of(), queues.claim(0).keys());
    assertEquals(Set.of("a"), appendToLane(0, existingQueueAppend("a", "5")));
    assertEquals(Set.of(leased.id()), saveProgress(progressRemovingRows(leased, rows)));
    appendToLane(0, newQueueAppend("a", DUE_NOW, "6"));
    assertEquals(
        Set.of(leased.id()),
        saveProgress(progressRemovingRows(leased, rows)),
        "a new queue has no token");
    assertEquals(List.of("6"), messageIds(leaseSingleDueQueue().messages()));
  }

  @Test
  final void theDuplicatesOfADeadLetterAreSkippedInItsQueueOnly() {
    appendToLane(
        0, newQueueAppend("a", DUE_NOW, "1", "2", "1"), newQueueAppend("b", DUE_LATER, "1"));
    Leased leased = requireSingleLease(leaseDueQueues(new Limits(1, 1, Long.MAX_VALUE)));
    saveProgress(
        new Progress(leased.id(), LEASE_TOKEN, rowIds(leased.messages()), List.of(), "1", DUE_NOW));
    assertEquals(List.of(false, true), skippedFlags(leaseSingleDueQueue().messages()));
    assertEquals(List.of(false), skippedFlags(storedKeys.messages("b", 9)));
  }

  @Test
  final void aMessageThatIsMovedToTheFrontIsShownAndLeasedFirst() {
    String[] ids = {"1", "2", "3", "4", "5", "6"};
    appendToLane(0, newQueueAppend("a", DUE_NOW, ids), newQueueAppend("other", DUE_LATER, ids));
    List<List<Integer>> countsOfOther = attemptsAndDeferrals("other");
    Leased leased = leaseSingleDueQueue();
    List<Long> rows = rowIds(leased.messages());
    Progress progress =
        new Progress(
            leased.id(),
            LEASE_TOKEN,
            List.of(rows.get(1), rows.get(4)),
            List.of(new Tried(rows.get(3), 7, 0)),
            null,
            DUE_NOW);
    queues.update(HOUR, List.of(progress), Map.of(leased.id(), rows.get(3)));
    assertEquals("4", findKey("a").messageId());
    assertEquals(7, findKey("a").attempts());
    assertEquals(List.of("4", "1", "3", "6"), messageIds(leaseSingleDueQueue().messages()));
    assertEquals(List.of(ids), messageIds(storedKeys.messages("other", 9)));
    assertEquals(countsOfOther, attemptsAndDeferrals("other"));
  }

  @Test
  final void aLongQueueIsDrainedInOrder() {
    List<String> ids = numberedNames("m", 2 * MANY_ROWS + 100);
    appendToLane(0, newQueueAppend("a", DUE_NOW, ids.toArray(String[]::new)));
    List<String> drained = new ArrayList<>();
    for (int part = 0; part < 3; part++) {
      assertEquals(ids.size() - drained.size(), findKey("a").messages());
      Leased leased = requireSingleLease(leaseDueQueues(new Limits(1, MANY_ROWS, Long.MAX_VALUE)));
      drained.addAll(messageIds(leased.messages()));
      saveProgress(progressRemovingAll(leased, DUE_NOW));
    }
    assertEquals(ids, drained);
    assertSummaryCounts(0, 0, 0);
  }

  // Tests of the calls that operators make

  @Test
  final void theSummaryCountsKeysAndAgesOfWhatIsStillStored() {
    assertEquals(new Summary(0, 0, 0, Duration.ZERO, Duration.ZERO), storedKeys.summary());
    appendToLane(0, newQueueAppend("a", DUE_NOW, "1"));
    awaitStoreClockTick();
    assertTrue(storedKeys.summary().overdue().compareTo(ONE_MILLISECOND) >= 0, "a key is overdue");
    Instant first = findKey("a").since();
    Leased leased = leaseSingleDueQueue();
    appendToLane(
        0,
        existingQueueAppend("a", "2", "3"),
        newQueueAppend("b", WAIT_FOR_OPERATOR, "4"),
        newQueueAppend(null, DUE_LATER, "5"));
    assertSummaryCounts(3, 1, 5);
    assertEquals(Duration.ZERO, storedKeys.summary().overdue());
    assertOldestStoredAt(first);
    saveProgress(progressRemovingAll(leased, DUE_LATER));
    assertTrue(findKey("a").since().isAfter(first), "the second message is younger");
    assertOldestStoredAt(findKey("a").since());
  }

  @Test
  final void keysAreListedInTheirOrderUpToALimit() {
    queues.claim(3);
    for (String key : List.of("p2", "p3", "p1")) {
      appendToLane(
          key.equals("p2") ? 3 : 0, newQueueAppend(key, WAIT_FOR_OPERATOR, "first", "second"));
      awaitStoreClockTick();
    }
    for (int hours : List.of(3, 1, 2)) {
      appendToLane(0, newQueueAppend("w" + hours, dueAfter(Duration.ofHours(hours), ""), "m"));
    }
    assertEquals(List.of("p2", "p3", "p1"), keyNames(storedKeys.parked(Integer.MAX_VALUE)));
    assertEquals(List.of("w1", "w2", "w3"), keyNames(storedKeys.waiting(Integer.MAX_VALUE)));
    assertEquals(List.of("w1", "w2"), keyNames(storedKeys.waiting(2)));
    Instant since = storedKeys.messages("p2", 1).getFirst().storedAt();
    StoredKey oldest =
        new StoredKey(
            Optional.of("p2"), 3, 2, "first", 1, since, Optional.empty(), false, "gave up");
    assertEquals(List.of(oldest), storedKeys.parked(1));
    assertEquals(oldest, findKey("p2"));
    assertEquals(Optional.empty(), storedKeys.find("unknown"));
  }

  @Test
  final void aLimitBelowOneIsRefused() {
    assertThrows(IllegalArgumentException.class, () -> storedKeys.parked(0));
    assertThrows(IllegalArgumentException.class, () -> storedKeys.waiting(-1));
    assertThrows(IllegalArgumentException.class, () -> storedKeys.messages("a", 0));
  }

  @Test
  final void retryMakesAKeyDueWithAllAttemptsOfItsFirstMessage() {
    appendToLane(
        0,
        newQueueAppend("parked", WAIT_FOR_OPERATOR, "1", "2"),
        newQueueAppend("later", DUE_LATER, "3", "4"));
    assertFalse(storedKeys.retry("unknown"));
    for (String key : List.of("parked", "later")) {
      String reason = findKey(key).reason();
      assertEquals(1, findKey(key).attempts(), "the retry of another key has not changed it");
      assertTrue(storedKeys.retry(key));
      assertEquals(List.of(List.of(0, 0), List.of(1, 2)), attemptsAndDeferrals(key));
      assertEquals(reason, leaseSingleDueQueue().reason());
    }
  }

  @Test
  final void retryLeavesARunningKeyButEndsAnExpiredLease() {
    appendToLane(0, newQueueAppend("a", DUE_NOW, "1"));
    Leased leased = leaseSingleDueQueue();
    assertFalse(storedKeys.retry("a"));
    assertEquals(1, findKey("a").attempts());
    assertEquals(
        Set.of(), queues.update(ONE_MILLISECOND, List.of(progressRemovingNone(leased, null))));
    awaitStoreClockTick();
    assertTrue(storedKeys.retry("a"));
    assertEquals(Set.of(leased.id()), saveProgress(progressRemovingAll(leased, DUE_NOW)));
  }

  @Test
  final void skipMarksTheFirstMessageAndItsDuplicates() {
    appendToLane(
        0,
        newQueueAppend("a", WAIT_FOR_OPERATOR, "1", "2", "1"),
        newQueueAppend("b", WAIT_FOR_OPERATOR, "1"));
    assertTrue(storedKeys.skip("a", "1"));
    assertFalse(storedKeys.skip("a", "1"), "it is not parked any more");
    assertEquals(List.of(true, false, true), skippedFlags(storedKeys.messages("a", 9)));
    assertEquals(List.of(false), skippedFlags(storedKeys.messages("b", 9)));
    assertEquals(1, findKey("a").attempts(), "for its dead letter");
    assertEquals(List.of(true), skippedFlags(leaseSingleDueQueue().messages()));
  }

  @Test
  final void editGivesTheFirstMessageAndItsDuplicatesAnotherBody() {
    appendToLane(
        0,
        newQueueAppend("a", WAIT_FOR_OPERATOR, "1", "2", "1"),
        newQueueAppend("b", WAIT_FOR_OPERATOR, "1"));
    byte[] body = "new".getBytes(UTF_8);
    assertTrue(storedKeys.edit("a", "1", body));
    Arrays.fill(body, (byte) 0);
    assertEquals(List.of("new", "-", "new"), editedBodies(storedKeys.messages("a", 9)));
    assertEquals(List.of("-"), editedBodies(storedKeys.messages("b", 9)));
    Leased leased = leaseSingleDueQueue();
    assertEquals(List.of("new"), editedBodies(leased.messages()));
    Content first = leased.messages().getFirst().content();
    assertEquals("1", first.id());
    assertArrayEquals(contentWithId("1").body(), first.body());
    assertEquals(0, first.attempts());
    saveProgress(progressRemovingNone(leased, WAIT_FOR_OPERATOR));
    assertTrue(storedKeys.edit("a", "1", new byte[0]));
    assertEquals(List.of("", "-", ""), editedBodies(storedKeys.messages("a", 9)));
  }

  @Test
  final void skipAndEditNeedAParkedKeyAndItsFirstId() {
    appendToLane(
        0,
        newQueueAppend("parked", WAIT_FOR_OPERATOR, "1", "2"),
        newQueueAppend("later", DUE_LATER, "2"));
    for (String key : List.of("parked", "later", "unknown")) {
      assertFalse(storedKeys.skip(key, "2"), key);
      assertFalse(storedKeys.edit(key, "2", new byte[1]), key);
      List<StoredMessage> stored = storedKeys.messages(key, 9);
      assertTrue(stored.stream().noneMatch(one -> one.skipped() || one.editedBody().isPresent()));
    }
    assertEquals(List.of(), leaseDueQueues(GENEROUS_LEASE_LIMITS));
  }

  @Test
  final void aChangeAppliesToEachLaneOfAKey() {
    queues.claim(1);
    appendToLane(1, newQueueAppend("a", WAIT_FOR_OPERATOR, "1", "2"));
    awaitStoreClockTick();
    appendToLane(0, newQueueAppend("a", WAIT_FOR_OPERATOR, "1", "3"));
    assertSummaryCounts(2, 2, 4);
    assertEquals(1, findKey("a").lane());
    assertEquals(List.of("1", "2", "1"), messageIds(storedKeys.messages("a", 3)));
    assertTrue(storedKeys.skip("a", "1"));
    List<Leased> leased = leaseDueQueues(GENEROUS_LEASE_LIMITS);
    assertEquals(List.of("1", "1"), firstMessageIdOfEach(leased));
    saveProgress(
        progressRemovingAll(leased.get(0), WAIT_FOR_OPERATOR),
        progressRemovingAll(leased.get(1), DUE_LATER));
    assertTrue(storedKeys.retry("a"));
    assertEquals(
        Set.of("2", "3"), Set.copyOf(firstMessageIdOfEach(leaseDueQueues(GENEROUS_LEASE_LIMITS))));
  }

  // Tests of concurrent calls

  @Test
  final void anAppendThatRacesAClaimIsIncludedOrRefused() throws Exception {
    RetryQueues next = openQueues();
    for (int round = 1; round <= RACE_ROUNDS; round++) {
      int lane = round;
      OptionalLong claim = OptionalLong.of(queues.claim(lane).claim());
      Set<String> accepted = new HashSet<>();
      AtomicReference<Set<String>> known = new AtomicReference<>(Set.of());
      runConcurrently(
          () -> {
            for (String key : numberedNames("k", 5)) {
              List<Append> appends = List.of(newQueueAppend(key, DUE_LATER, "m"));
              queues.append(lane, claim, appends).ifPresent(_ -> accepted.add(key));
            }
          },
          () -> known.set(next.claim(lane).keys()));
      assertEquals(accepted, known.get());
    }
  }

  @Test
  final void anAppendThatRacesTheLastRemovalStaysOrIsReported() throws Exception {
    RetryQueues runner = openQueues();
    for (int round = 0; round < RACE_ROUNDS; round++) {
      List<String> names = numberedNames("k", round == 0 ? MANY_ROWS : 3);
      appendToLane(
          0, names.stream().map(key -> newQueueAppend(key, DUE_NOW, "old")).toArray(Append[]::new));
      List<Progress> last =
          leaseDueQueues(GENEROUS_LEASE_LIMITS).stream()
              .map(one -> progressRemovingAll(one, DUE_NOW))
              .toList();
      assertEquals(names.size(), last.size());
      List<Append> appends =
          new ArrayList<>(names.stream().map(key -> existingQueueAppend(key, key)).toList());
      Collections.reverse(appends);
      Set<String> staying = new HashSet<>(names);
      runConcurrently(
          () -> staying.removeAll(appendToLane(0, appends.toArray(Append[]::new))),
          () -> assertEquals(Set.of(), runner.update(HOUR, last)));
      assertSummaryCounts(staying.size(), 0, staying.size());
      List<Leased> rest = leaseDueQueues(GENEROUS_LEASE_LIMITS);
      assertEquals(staying, Set.copyOf(firstMessageIdOfEach(rest)));
      saveProgress(
          rest.stream().map(one -> progressRemovingAll(one, DUE_NOW)).toArray(Progress[]::new));
    }
  }

  @Test
  final void concurrentLeasesGetDifferentQueues() throws Exception {
    List<String> names = numberedNames("k", MANY_ROWS);
    appendToLane(
        0, names.stream().map(key -> newQueueAppend(key, DUE_NOW, key)).toArray(Append[]::new));
    List<String> leased = Collections.synchronizedList(new ArrayList<>());
    AtomicLong tokens = new AtomicLong();
    Runnable member =
        () -> {
          RetryQueues own = openQueues();
          Limits some = new Limits(40, 1, Long.MAX_VALUE);
          for (int i = 0; i < 7; i++) {
            leased.addAll(firstMessageIdOfEach(own.lease(tokens.incrementAndGet(), HOUR, some)));
          }
        };
    runConcurrently(member, member, member, member);
    leased.addAll(firstMessageIdOfEach(leaseDueQueues(GENEROUS_LEASE_LIMITS)));
    assertEquals(names.stream().sorted().toList(), leased.stream().sorted().toList());
  }

  @Test
  final void aRetryThatRacesALeaseDoesNotEndIt() throws Exception {
    for (String key : numberedNames("k", RACE_ROUNDS)) {
      appendToLane(0, newQueueAppend(key, DUE_NOW, "m"));
      List<Leased> leased = new ArrayList<>();
      runConcurrently(
          () -> storedKeys.retry(key), () -> leased.addAll(leaseDueQueues(GENEROUS_LEASE_LIMITS)));
      leased.addAll(leaseDueQueues(GENEROUS_LEASE_LIMITS));
      assertEquals(
          Set.of(), saveProgress(progressRemovingAll(requireSingleLease(leased), DUE_NOW)));
    }
  }

  @Test
  final void ofTwoOperatorsOnlyOneChangesAParkedKey() throws Exception {
    StoredKeys other = open().keys(topic, GROUP);
    for (String key : numberedNames("k", RACE_ROUNDS)) {
      appendToLane(0, newQueueAppend(key, WAIT_FOR_OPERATOR, "m"));
      AtomicInteger changes = new AtomicInteger();
      runConcurrently(
          () -> changes.addAndGet(storedKeys.skip(key, "m") ? 1 : 0),
          () -> changes.addAndGet(other.edit(key, "m", new byte[1]) ? 1 : 0));
      assertEquals(1, changes.get());
    }
  }

  @Test
  final void nothingIsLostOrReorderedWhileAllCallsRun() throws Exception {
    queues.claim(1);
    List<String> ids = numberedNames("m", 2 * RACE_ROUNDS);
    Map<String, List<String>> handled = new ConcurrentHashMap<>();
    AtomicLong tokens = new AtomicLong();
    Runnable runner =
        () ->
            ids.forEach(
                _ -> handleDueQueues(tokens.incrementAndGet(), new Limits(5, 3, 1 << 20), handled));
    runConcurrently(
        () -> ids.forEach(id -> appendToEachKey(0, id)),
        () -> ids.forEach(id -> appendToEachKey(1, id)),
        () ->
            ids.forEach(_ ->
                storedKeys.waiting(2).forEach(key -> storedKeys.retry(key.key().orElseThrow()))),
        runner,
        runner);
    handleDueQueues(LEASE_TOKEN, GENEROUS_LEASE_LIMITS, handled);
    Map<String, List<String>> expected = new HashMap<>();
    List.of(0, 1).forEach(lane -> keysOf(lane).forEach(key -> expected.put(key, ids)));
    assertEquals(expected, handled);
    assertSummaryCounts(0, 0, 0);
  }

  private static List<String> keysOf(int lane) {
    return numberedNames("lane " + lane + " key ", 4);
  }

  /** Appends a message with this id to each key of a lane. The body of each message is its key. */
  private void appendToEachKey(int lane, String id) {
    appendToLane(
        lane,
        keysOf(lane).stream()
            .map(key ->
                new Append(
                    key, List.of(new Content(id, new byte[0], key.getBytes(UTF_8), 0, 0)), DUE_NOW))
            .toArray(Append[]::new));
  }

  private void handleDueQueues(
      long leaseToken, Limits limits, Map<String, List<String>> handledIdsByKey) {
    List<Progress> progress = new ArrayList<>();
    for (Leased leased : queues.lease(leaseToken, HOUR, limits)) {
      String key = new String(leased.messages().getFirst().content().body(), UTF_8);
      handledIdsByKey.merge(key, messageIds(leased.messages()), RetryStoreConformance::concatLists);
      progress.add(
          new Progress(
              leased.id(), leaseToken, rowIds(leased.messages()), List.of(), null, DUE_NOW));
    }
    assertEquals(Set.of(), queues.update(HOUR, progress));
  }

  private static List<String> concatLists(List<String> first, List<String> second) {
    List<String> both = new ArrayList<>(first);
    both.addAll(second);
    return both;
  }

  /** Runs each step on a thread of its own, all from the same moment. */
  private static void runConcurrently(Runnable... steps) throws Exception {
    CountDownLatch started = new CountDownLatch(steps.length);
    ExecutorService threads = Executors.newFixedThreadPool(steps.length);
    try {
      List<Future<Boolean>> running = new ArrayList<>();
      for (Runnable step : steps) {
        Callable<Boolean> task =
            () -> {
              started.countDown();
              started.await();
              step.run();
              return true;
            };
        running.add(threads.submit(task));
      }
      for (Future<Boolean> one : running) {
        one.get(Patience.limit().toSeconds(), TimeUnit.SECONDS);
      }
    } finally {
      threads.shutdownNow();
    }
  }

  // Shorthands for calls of the store

  private RetryQueues openQueues() {
    return open().queues(topic, GROUP);
  }

  private Set<String> appendToLane(int lane, Append... appends) {
    return queues.append(lane, OptionalLong.empty(), List.of(appends)).orElseThrow();
  }

  private Set<String> keysStoredSinceVersion(int lane, long version) {
    return Objects.requireNonNull(queues.entered(Map.of(lane, version)).get(lane)).keys();
  }

  private List<Leased> leaseDueQueues(Limits limits) {
    return queues.lease(LEASE_TOKEN, HOUR, limits);
  }

  private Leased leaseSingleDueQueue() {
    return requireSingleLease(leaseDueQueues(GENEROUS_LEASE_LIMITS));
  }

  private Set<String> saveProgress(Progress... progress) {
    return queues.update(HOUR, List.of(progress));
  }

  private StoredKey findKey(String key) {
    return storedKeys.find(key).orElseThrow();
  }

  /**
   * Returns two counts for each stored message of a key: its attempts, and how often it was
   * deferred.
   */
  private List<List<Integer>> attemptsAndDeferrals(String key) {
    return storedKeys.messages(key, 9).stream()
        .map(one -> List.of(one.content().attempts(), one.content().deferrals()))
        .toList();
  }

  /**
   * Reads the store's clock by storing a message for another topic and returning the time at which
   * it was stored.
   */
  private Instant readStoreClock() {
    String key = UUID.randomUUID().toString();
    RetryStore store = open();
    RetryQueues clock = store.queues(topic + " clock", GROUP);
    clock.claim(0);
    clock.append(0, OptionalLong.empty(), List.of(newQueueAppend(key, WAIT_FOR_OPERATOR, "m")));
    return store.keys(topic + " clock", GROUP).find(key).orElseThrow().since();
  }

  /** Waits until more than {@link #ONE_MILLISECOND} has passed by the store's clock. */
  private void awaitStoreClockTick() {
    Instant end = readStoreClock().plus(ONE_MILLISECOND);
    Patience.until("the store's clock has advanced", () -> readStoreClock().isAfter(end));
  }

  private void assertSummaryCounts(long storedKeyCount, long parkedKeyCount, long messageCount) {
    Summary summary = storedKeys.summary();
    assertEquals(
        List.of(storedKeyCount, parkedKeyCount, messageCount),
        List.of(summary.keys(), summary.parked(), summary.messages()),
        "keys, parked keys and messages");
  }

  /**
   * Checks that a key becomes due the given delay after some moment between the storing of its
   * first message and now.
   */
  private void assertDueIn(Duration delay, StoredKey key) {
    Instant begun = key.due().orElseThrow().minus(delay);
    assertTrue(!begun.isBefore(key.since()) && !begun.isAfter(readStoreClock()), key::toString);
  }

  private void assertOldestStoredAt(Instant storedAt) {
    Instant before = readStoreClock();
    Instant counted = storedAt.plus(storedKeys.summary().oldest());
    assertTrue(
        !counted.isBefore(before) && !counted.isAfter(readStoreClock()), "the age of the oldest");
  }

  // Factories and conversions of test values

  private static Wait dueAfter(Duration delay, String reason) {
    return new Wait(Optional.of(delay), reason);
  }

  private static Content contentWithId(String id) {
    return new Content(id, new byte[] {1}, "body".getBytes(UTF_8), 1, 2);
  }

  private static Append newQueueAppend(
      @Nullable String key, @Nullable Wait wait, String... messageIds) {
    return new Append(
        key, Arrays.stream(messageIds).map(RetryStoreConformance::contentWithId).toList(), wait);
  }

  private static Append existingQueueAppend(String key, String... messageIds) {
    return newQueueAppend(key, null, messageIds);
  }

  private static Progress progressRemovingAll(Leased leased, @Nullable Wait waitAfterRelease) {
    return new Progress(
        leased.id(), LEASE_TOKEN, rowIds(leased.messages()), List.of(), null, waitAfterRelease);
  }

  private static Progress progressRemovingRows(Leased leased, List<Long> rows) {
    return new Progress(leased.id(), LEASE_TOKEN, rows, List.of(), null, null);
  }

  private static Progress progressRemovingNone(Leased leased, @Nullable Wait waitAfterRelease) {
    return new Progress(leased.id(), LEASE_TOKEN, List.of(), List.of(), null, waitAfterRelease);
  }

  private static Leased requireSingleLease(List<Leased> leased) {
    assertEquals(1, leased.size(), "leased queues");
    return leased.getFirst();
  }

  private static List<String> numberedNames(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
  }

  private static List<String> keyNames(List<StoredKey> keys) {
    return keys.stream().map(key -> key.key().orElseThrow()).toList();
  }

  private static List<String> messageIds(List<StoredMessage> messages) {
    return messages.stream().map(message -> message.content().id()).toList();
  }

  private static List<String> firstMessageIdOfEach(List<Leased> leased) {
    return leased.stream().map(one -> one.messages().getFirst().content().id()).toList();
  }

  private static List<Long> rowIds(List<StoredMessage> messages) {
    return messages.stream().map(StoredMessage::row).toList();
  }

  private static List<Boolean> skippedFlags(List<StoredMessage> messages) {
    return messages.stream().map(StoredMessage::skipped).toList();
  }

  private static List<String> editedBodies(List<StoredMessage> messages) {
    return messages.stream()
        .map(message -> message.editedBody().map(body -> new String(body, UTF_8)).orElse("-"))
        .toList();
  }
}
