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
  private static final long TOKEN = 7;
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration INSTANT = Duration.ofMillis(1);
  private static final Wait DUE = after(Duration.ZERO, "");
  private static final Wait LATER = after(HOUR, "failed");
  private static final Wait PARKED = new Wait(Optional.empty(), "gave up");
  private static final Limits ALL = new Limits(10_000, 10_000, Long.MAX_VALUE);

  /** More rows than a store is likely to put into one statement. */
  private static final int MANY = 1_100;

  private static final int ROUNDS = 20;

  /** Texts that some collation, character set or column takes for one another, or refuses. */
  private static final List<String> TEXTS =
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
  private StoredKeys keys;

  /** For subclasses. */
  protected RetryStoreConformance() {}

  /**
   * Opens a store. Each call returns a new one on the same data, as for another process. The
   * subclass closes them.
   */
  protected abstract RetryStore open();

  @BeforeEach
  final void claimLaneZero() {
    queues = member();
    keys = open().keys(topic, GROUP);
    queues.claim(0);
  }

  // Tests of claims and appends

  @Test
  final void aClaimRisesAndReturnsTheKeysOfItsLane() {
    LaneKeys first = queues.claim(1);
    assertEquals(Set.of(), first.keys());
    append(0, create("other lane", DUE, "m"));
    append(1, create("due", DUE, "m"), create("later", LATER, "m"), create("parked", PARKED, "m"));
    append(1, create(null, LATER, "m"));
    LaneKeys second = member().claim(1);
    assertTrue(second.claim() > first.claim(), "the claim rises");
    assertTrue(second.version() > first.version(), "the version rises");
    assertEquals(Set.of("due", "later", "parked"), second.keys());
  }

  @Test
  final void anAppendUnderAnEarlierClaimChangesNothing() {
    OptionalLong earlier = OptionalLong.of(queues.claim(0).claim());
    queues.claim(1);
    assertEquals(
        Optional.of(Set.of()), queues.append(0, earlier, List.of(create("a", LATER, "1"))));
    OptionalLong last = OptionalLong.of(member().claim(0).claim());
    List<Append> appends = List.of(follow("a", "2"), create("b", LATER, "3"));
    assertEquals(Optional.empty(), queues.append(0, earlier, appends));
    assertEquals(Optional.empty(), queues.append(2, OptionalLong.empty(), appends), "not claimed");
    assertCounts(1, 0, 1);
    assertEquals(Optional.of(Set.of()), queues.append(0, last, appends));
    assertCounts(2, 0, 3);
  }

  @Test
  final void appendsToMissingQueuesAreReportedAndStoreNothing() {
    append(0, create("a", LATER, "1"), create("b", LATER, "2"));
    assertEquals(
        Set.of("c", "d"), append(0, follow("a", "3"), follow("b"), follow("c", "4"), follow("d")));
    assertCounts(2, 0, 3);
    assertEquals(Set.of("a", "b"), queues.claim(0).keys());
  }

  @Test
  final void messagesKeepTheirOrderAndTheirDuplicates() {
    append(0, create("a", DUE, "1", "2"));
    append(0, follow("a", "0", "1", "2"));
    List<StoredMessage> stored = keys.messages("a", 10);
    assertEquals(List.of("1", "2", "0", "1", "2"), ids(stored));
    assertEquals(rows(stored).stream().distinct().sorted().toList(), rows(stored));
    assertEquals(List.of("1", "2"), ids(keys.messages("a", 2)));
    assertEquals(rows(stored), rows(leaseOne().messages()));
    assertEquals(List.of(), keys.messages("unknown", 10));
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
    append(0, new Append("a", contents, DUE));
    for (List<StoredMessage> read : List.of(keys.messages("a", 2), leaseOne().messages())) {
      assertEquals(List.of("large", "empty"), ids(read));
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
    append(0, create("parked", PARKED, "1"), create("later", LATER, "1"), create("run", DUE, "1"));
    Leased running = leaseOne();
    Optional<Instant> due = find("later").due();
    append(0, create("parked", DUE, "2"), create("later", DUE, "2"), create("run", DUE, "2"));
    assertEquals(List.of(), lease(ALL));
    assertTrue(find("parked").isParked());
    assertEquals(due, find("later").due());
    assertEquals(LATER.reason(), find("later").reason());
    assertEquals(Set.of(), update(done(running, DUE)));
    assertEquals(List.of("2"), ids(leaseOne().messages()));
  }

  @Test
  final void eachMessageWithoutAKeyWaitsAlone() {
    append(0, create(null, DUE, "1"), create(null, DUE, "2"));
    append(0, create(null, LATER, "3"));
    assertCounts(3, 0, 3);
    assertEquals(Optional.empty(), keys.waiting(1).get(0).key());
    assertEquals(Optional.empty(), keys.find(""));
    List<Leased> leased = lease(ALL);
    assertEquals(List.of("1", "2"), firstIds(leased).stream().sorted().toList());
    update(done(leased.get(0), DUE), done(leased.get(1), DUE));
    assertCounts(1, 0, 1);
  }

  @Test
  final void enteredReturnsTheNewKeysOfLanesWithANewerVersion() {
    long ofOne = queues.claim(1).version();
    append(0, create("old", LATER, "m"));
    LaneKeys known = queues.claim(0);
    append(0, create("old", LATER, "m"));
    Map<Integer, Long> versions = Map.of(0, known.version(), 1, ofOne, 2, RetryQueues.NO_VERSION);
    assertEquals(Map.of(), queues.entered(versions));
    append(0, create("new", LATER, "m"), create("gone", DUE, "m"), create(null, LATER, "m"));
    update(done(leaseOne(), DUE));
    Map<Integer, LaneKeys> newer = member().entered(versions);
    assertEquals(Set.of(0), newer.keySet());
    LaneKeys entered = Objects.requireNonNull(newer.get(0));
    assertEquals(new LaneKeys(known.claim(), entered.version(), Set.of("new")), entered);
    assertEquals(Map.of(), queues.entered(Map.of(0, entered.version())));
    assertEquals(Set.of("old", "new"), enteredAfter(0, RetryQueues.NO_VERSION));
    assertEquals(Set.of(), enteredAfter(1, RetryQueues.NO_VERSION));
    append(0, create("gone", DUE, "m"));
    assertEquals(Set.of("gone"), enteredAfter(0, entered.version()));
  }

  @Test
  final void keysAndIdsAreComparedExactly() {
    List<String> texts = new ArrayList<>(TEXTS);
    texts.add("k".repeat(1 << 20) + "1");
    texts.add("k".repeat(1 << 20) + "2");
    texts.forEach(text -> append(0, create(text, PARKED, text)));
    assertTrue(Set.copyOf(texts).equals(queues.claim(0).keys()), "the keys of the claim");
    for (int i = 0; i < texts.size(); i++) {
      String text = texts.get(i);
      StoredKey found = find(text);
      assertTrue(found.key().equals(Optional.of(text)), "key " + i);
      assertTrue(found.messageId().equals(text), "id " + i);
    }
    append(0, create("ids", PARKED, "a"));
    append(0, follow("ids", TEXTS.toArray(String[]::new)));
    assertFalse(keys.skip("ids", "A"));
    assertTrue(keys.skip("ids", "a"));
    assertEquals(
        List.of("a", "a"),
        ids(keys.messages("ids", 99).stream().filter(StoredMessage::skipped).toList()));
  }

  @Test
  final void topicsAndGroupsAreKeptApart() {
    RetryStore store = open();
    List<List<String>> names = new ArrayList<>();
    for (String text : TEXTS) {
      names.add(List.of(topic + "/", text));
      names.add(List.of(topic + "//" + text, ""));
    }
    for (List<String> name : names) {
      RetryQueues own = store.queues(name.get(0), name.get(1));
      assertEquals(Set.of(), own.claim(0).keys());
      assertEquals(List.of(), own.lease(TOKEN, HOUR, ALL));
      own.append(0, OptionalLong.empty(), List.of(create("a", PARKED, "m")));
      StoredKeys operator = store.keys(name.get(0), name.get(1));
      assertEquals(1, operator.summary().messages());
      assertTrue(operator.skip("a", "m"));
    }
    store.queues(topic + "/", "never claimed").lease(TOKEN, HOUR, ALL);
    assertEquals(Set.copyOf(TEXTS), open().groups(topic + "/"));
    assertEquals(Set.of(), store.groups(topic + "/ "));
  }

  // Tests of leases and progress

  @Test
  final void onlyDueQueuesAreLeasedTheLongestDueFirst() {
    append(0, create("later", LATER, "later"), create("parked", PARKED, "parked"));
    for (String key : List.of("c", "a", "d", "b")) {
      append(0, create(key, after(INSTANT, ""), key));
      letTimePass();
    }
    assertEquals(List.of("c", "a", "d"), firstIds(lease(new Limits(3, 9, Long.MAX_VALUE))));
    assertEquals(List.of("b"), firstIds(lease(ALL)));
    assertEquals(List.of(), lease(ALL));
  }

  @Test
  final void aQueueWithAReasonIsLeasedWithItsFirstMessageOnly() {
    String reason = "\u4e2d\ud83d\ude00".repeat(500);
    append(0, create("a", after(Duration.ZERO, reason), "1", "2", "3", "4"));
    Leased failing = leaseOne();
    assertEquals(reason, failing.reason());
    assertEquals(List.of("1"), ids(failing.messages()));
    update(done(failing, DUE));
    Leased healthy = only(lease(new Limits(9, 2, Long.MAX_VALUE)));
    assertEquals("", healthy.reason());
    assertEquals(List.of("2", "3"), ids(healthy.messages()));
  }

  @Test
  final void aReasonComesBackAsItWasGiven() {
    append(0, create("a", DUE, "m"));
    Leased leased = leaseOne();
    for (String reason : TEXTS) {
      update(untouched(leased, after(Duration.ZERO, reason)));
      assertEquals(reason, find("a").reason());
      leased = leaseOne();
      assertEquals(reason, leased.reason());
    }
  }

  @Test
  final void aLeaseKeepsToItsBytesButHasOneMessage() {
    for (String key : List.of("a", "b", "c")) {
      append(0, create(key, DUE, key + 1, key + 2, key + 3));
      letTimePass();
    }
    long size = keys.messages("a", 1).get(0).size();
    List<Leased> leased = lease(new Limits(9, 9, 5 * size - 1));
    assertEquals(
        List.of(List.of("a1", "a2", "a3"), List.of("b1")),
        leased.stream().map(one -> ids(one.messages())).toList());
    assertFalse(find("c").running());
    assertEquals(List.of("c1"), ids(only(lease(new Limits(9, 9, 1))).messages()));
  }

  @Test
  final void anEditedBodyCountsAgainstTheBytesOfALease() {
    append(0, create("a", new Wait(Optional.empty(), ""), "1", "2", "3"));
    keys.edit("a", "1", new byte[10_000]);
    long two = keys.messages("a", 2).stream().mapToLong(StoredMessage::size).sum();
    assertEquals(List.of("1", "2"), ids(only(lease(new Limits(9, 9, two))).messages()));
  }

  @Test
  final void anExpiredLeaseCountsUntilTheQueueIsLeasedAgain() {
    append(0, create("a", DUE, "1", "2"));
    Leased first = only(queues.lease(TOKEN, INSTANT, new Limits(1, 1, 1)));
    letTimePass();
    assertFalse(find("a").running());
    assertEquals(Set.of(), queues.update(INSTANT, List.of(done(first, null))));
    letTimePass();
    assertEquals(List.of("2"), ids(only(member().lease(TOKEN + 1, HOUR, ALL)).messages()));
  }

  @Test
  final void aRenewalKeepsTheQueueForAnotherTerm() {
    append(0, create("a", after(Duration.ZERO, "failed"), "1"));
    Leased leased = only(queues.lease(TOKEN, INSTANT, ALL));
    assertEquals(Set.of(), update(untouched(leased, null)));
    letTimePass();
    assertEquals(List.of(), member().lease(TOKEN + 1, HOUR, ALL));
    assertTrue(find("a").running());
    assertEquals("failed", find("a").reason());
    assertDueIn(HOUR, find("a"));
  }

  @Test
  final void progressWithAStaleTokenChangesNothing() {
    append(0, create("a", DUE, "1", "2"));
    Leased stale = only(queues.lease(TOKEN, INSTANT, ALL));
    letTimePass();
    only(member().lease(TOKEN + 1, HOUR, ALL));
    append(0, create("b", DUE, "3"));
    Leased valid = leaseOne();
    List<Long> rows = rows(stale.messages());
    List<Tried> tried = List.of(new Tried(rows.get(1), 5, 5));
    Progress late = new Progress(stale.id(), TOKEN, rows.subList(0, 1), tried, "2", PARKED);
    assertEquals(Set.of(stale.id()), update(late, done(valid, DUE)));
    assertCounts(1, 0, 2);
    StoredMessage second = keys.messages("a", 2).get(1);
    assertEquals(1, second.content().attempts());
    assertFalse(second.skipped());
    assertTrue(find("a").running());
  }

  @Test
  final void aReleaseEndsTheLeaseWithItsWaitAndItsCounts() {
    append(0, create("a", DUE, "1", "2"));
    Leased leased = leaseOne();
    Duration century = Duration.ofDays(36_525);
    List<Tried> tried = List.of(new Tried(rows(leased.messages()).get(0), 4, 9));
    update(new Progress(leased.id(), TOKEN, List.of(), tried, null, after(century, "again")));
    assertEquals(List.of(List.of(4, 9), List.of(1, 2)), counts("a"));
    assertEquals("again", find("a").reason());
    assertFalse(find("a").running());
    assertDueIn(century, find("a"));
    assertEquals(Set.of(leased.id()), update(untouched(leased, DUE)), "it was released");
    keys.retry("a");
    update(untouched(leaseOne(), PARKED));
    assertTrue(find("a").isParked());
  }

  @Test
  final void aQueueEndsWithItsLastMessage() {
    append(0, create("a", DUE, "1", "2", "3", "4"));
    Leased leased = leaseOne();
    List<Long> rows = rows(leased.messages());
    update(removed(leased, List.of(rows.get(1))));
    update(removed(leased, rows.subList(0, 2)));
    update(removed(leased, rows.subList(0, 2)));
    assertCounts(1, 0, 2);
    assertEquals("3", find("a").messageId());
    assertEquals(Set.of(), update(removed(leased, rows)));
    assertCounts(0, 0, 0);
    assertEquals(Set.of(), queues.claim(0).keys());
    assertEquals(Set.of("a"), append(0, follow("a", "5")));
    assertEquals(Set.of(leased.id()), update(removed(leased, rows)));
    append(0, create("a", DUE, "6"));
    assertEquals(Set.of(leased.id()), update(removed(leased, rows)), "a new queue has no token");
    assertEquals(List.of("6"), ids(leaseOne().messages()));
  }

  @Test
  final void theDuplicatesOfADeadLetterAreSkippedInItsQueueOnly() {
    append(0, create("a", DUE, "1", "2", "1"), create("b", LATER, "1"));
    Leased leased = only(lease(new Limits(1, 1, Long.MAX_VALUE)));
    update(new Progress(leased.id(), TOKEN, rows(leased.messages()), List.of(), "1", DUE));
    assertEquals(List.of(false, true), skipped(leaseOne().messages()));
    assertEquals(List.of(false), skipped(keys.messages("b", 9)));
  }

  @Test
  final void aMessageThatIsMovedToTheFrontIsShownAndLeasedFirst() {
    append(0, create("a", DUE, "1", "2", "3", "4", "5"));
    Leased leased = leaseOne();
    List<Long> rows = rows(leased.messages());
    Progress progress =
        new Progress(
            leased.id(),
            TOKEN,
            List.of(rows.get(1)),
            List.of(new Tried(rows.get(3), 7, 0)),
            null,
            DUE);
    queues.update(HOUR, List.of(progress), Map.of(leased.id(), rows.get(3)));
    assertEquals("4", find("a").messageId());
    assertEquals(7, find("a").attempts());
    assertEquals(List.of("4", "1", "3", "5"), ids(leaseOne().messages()));
  }

  @Test
  final void aLongQueueIsDrainedInOrder() {
    List<String> ids = numbered("m", 2 * MANY + 100);
    append(0, create("a", DUE, ids.toArray(String[]::new)));
    List<String> drained = new ArrayList<>();
    for (int part = 0; part < 3; part++) {
      assertEquals(ids.size() - drained.size(), find("a").messages());
      Leased leased = only(lease(new Limits(1, MANY, Long.MAX_VALUE)));
      drained.addAll(ids(leased.messages()));
      update(done(leased, DUE));
    }
    assertEquals(ids, drained);
    assertCounts(0, 0, 0);
  }

  // Tests of the calls that operators make

  @Test
  final void theSummaryCountsKeysAndAgesOfWhatIsStillStored() {
    assertEquals(new Summary(0, 0, 0, Duration.ZERO, Duration.ZERO), keys.summary());
    append(0, create("a", DUE, "1"));
    letTimePass();
    assertTrue(keys.summary().overdue().compareTo(INSTANT) >= 0, "a key is overdue");
    Instant first = find("a").since();
    Leased leased = leaseOne();
    append(0, follow("a", "2", "3"), create("b", PARKED, "4"), create(null, LATER, "5"));
    assertCounts(3, 1, 5);
    assertEquals(Duration.ZERO, keys.summary().overdue());
    assertOldestIsOf(first);
    update(done(leased, LATER));
    assertTrue(find("a").since().isAfter(first), "the second message is younger");
    assertOldestIsOf(find("a").since());
  }

  @Test
  final void keysAreListedInTheirOrderUpToALimit() {
    queues.claim(3);
    for (String key : List.of("p2", "p3", "p1")) {
      append(key.equals("p2") ? 3 : 0, create(key, PARKED, "first", "second"));
      letTimePass();
    }
    for (int hours : List.of(3, 1, 2)) {
      append(0, create("w" + hours, after(Duration.ofHours(hours), ""), "m"));
    }
    assertEquals(List.of("p2", "p3", "p1"), names(keys.parked(Integer.MAX_VALUE)));
    assertEquals(List.of("w1", "w2", "w3"), names(keys.waiting(Integer.MAX_VALUE)));
    assertEquals(List.of("w1", "w2"), names(keys.waiting(2)));
    Instant since = keys.messages("p2", 1).get(0).storedAt();
    StoredKey oldest =
        new StoredKey(
            Optional.of("p2"), 3, 2, "first", 1, since, Optional.empty(), false, "gave up");
    assertEquals(List.of(oldest), keys.parked(1));
    assertEquals(oldest, find("p2"));
    assertEquals(Optional.empty(), keys.find("unknown"));
  }

  @Test
  final void aLimitBelowOneIsRefused() {
    assertThrows(IllegalArgumentException.class, () -> keys.parked(0));
    assertThrows(IllegalArgumentException.class, () -> keys.waiting(-1));
    assertThrows(IllegalArgumentException.class, () -> keys.messages("a", 0));
  }

  @Test
  final void retryMakesAKeyDueWithAllAttemptsOfItsFirstMessage() {
    append(0, create("parked", PARKED, "1", "2"), create("later", LATER, "3", "4"));
    assertFalse(keys.retry("unknown"));
    for (String key : List.of("parked", "later")) {
      String reason = find(key).reason();
      assertTrue(keys.retry(key));
      assertEquals(List.of(List.of(0, 0), List.of(1, 2)), counts(key));
      assertEquals(reason, leaseOne().reason());
    }
  }

  @Test
  final void retryLeavesARunningKeyButEndsAnExpiredLease() {
    append(0, create("a", DUE, "1"));
    Leased leased = leaseOne();
    assertFalse(keys.retry("a"));
    assertEquals(1, find("a").attempts());
    assertEquals(Set.of(), queues.update(INSTANT, List.of(untouched(leased, null))));
    letTimePass();
    assertTrue(keys.retry("a"));
    assertEquals(Set.of(leased.id()), update(done(leased, DUE)));
  }

  @Test
  final void skipMarksTheFirstMessageAndItsDuplicates() {
    append(0, create("a", PARKED, "1", "2", "1"), create("b", PARKED, "1"));
    assertTrue(keys.skip("a", "1"));
    assertFalse(keys.skip("a", "1"), "it is not parked any more");
    assertEquals(List.of(true, false, true), skipped(keys.messages("a", 9)));
    assertEquals(List.of(false), skipped(keys.messages("b", 9)));
    assertEquals(1, find("a").attempts(), "for its dead letter");
    assertEquals(List.of(true), skipped(leaseOne().messages()));
  }

  @Test
  final void editGivesTheFirstMessageAndItsDuplicatesAnotherBody() {
    append(0, create("a", PARKED, "1", "2", "1"), create("b", PARKED, "1"));
    byte[] body = "new".getBytes(UTF_8);
    assertTrue(keys.edit("a", "1", body));
    Arrays.fill(body, (byte) 0);
    assertEquals(List.of("new", "-", "new"), edits(keys.messages("a", 9)));
    assertEquals(List.of("-"), edits(keys.messages("b", 9)));
    Leased leased = leaseOne();
    assertEquals(List.of("new"), edits(leased.messages()));
    Content first = leased.messages().get(0).content();
    assertEquals("1", first.id());
    assertArrayEquals(content("1").body(), first.body());
    assertEquals(0, first.attempts());
    update(untouched(leased, PARKED));
    assertTrue(keys.edit("a", "1", new byte[0]));
    assertEquals(List.of("", "-", ""), edits(keys.messages("a", 9)));
  }

  @Test
  final void skipAndEditNeedAParkedKeyAndItsFirstId() {
    append(0, create("parked", PARKED, "1", "2"), create("later", LATER, "2"));
    for (String key : List.of("parked", "later", "unknown")) {
      assertFalse(keys.skip(key, "2"), key);
      assertFalse(keys.edit(key, "2", new byte[1]), key);
      List<StoredMessage> stored = keys.messages(key, 9);
      assertTrue(stored.stream().noneMatch(one -> one.skipped() || one.editedBody().isPresent()));
    }
    assertEquals(List.of(), lease(ALL));
  }

  @Test
  final void aChangeAppliesToEachLaneOfAKey() {
    queues.claim(1);
    append(1, create("a", PARKED, "1", "2"));
    letTimePass();
    append(0, create("a", PARKED, "1", "3"));
    assertCounts(2, 2, 4);
    assertEquals(1, find("a").lane());
    assertEquals(List.of("1", "2", "1"), ids(keys.messages("a", 3)));
    assertTrue(keys.skip("a", "1"));
    List<Leased> leased = lease(ALL);
    assertEquals(List.of("1", "1"), firstIds(leased));
    update(done(leased.get(0), PARKED), done(leased.get(1), LATER));
    assertTrue(keys.retry("a"));
    assertEquals(Set.of("2", "3"), Set.copyOf(firstIds(lease(ALL))));
  }

  // Tests of concurrent calls

  @Test
  final void anAppendThatRacesAClaimIsIncludedOrRefused() throws Exception {
    RetryQueues next = member();
    for (int round = 1; round <= ROUNDS; round++) {
      int lane = round;
      OptionalLong claim = OptionalLong.of(queues.claim(lane).claim());
      Set<String> accepted = new HashSet<>();
      AtomicReference<Set<String>> known = new AtomicReference<>(Set.of());
      together(
          () -> {
            for (String key : numbered("k", 5)) {
              List<Append> appends = List.of(create(key, LATER, "m"));
              queues.append(lane, claim, appends).ifPresent(none -> accepted.add(key));
            }
          },
          () -> known.set(next.claim(lane).keys()));
      assertEquals(accepted, known.get());
    }
  }

  @Test
  final void anAppendThatRacesTheLastRemovalStaysOrIsReported() throws Exception {
    RetryQueues runner = member();
    for (int round = 0; round < ROUNDS; round++) {
      List<String> names = numbered("k", round == 0 ? MANY : 3);
      append(0, names.stream().map(key -> create(key, DUE, "old")).toArray(Append[]::new));
      List<Progress> last = lease(ALL).stream().map(one -> done(one, DUE)).toList();
      assertEquals(names.size(), last.size());
      List<Append> appends = new ArrayList<>(names.stream().map(key -> follow(key, key)).toList());
      Collections.reverse(appends);
      Set<String> staying = new HashSet<>(names);
      together(
          () -> staying.removeAll(append(0, appends.toArray(Append[]::new))),
          () -> assertEquals(Set.of(), runner.update(HOUR, last)));
      assertCounts(staying.size(), 0, staying.size());
      List<Leased> rest = lease(ALL);
      assertEquals(staying, Set.copyOf(firstIds(rest)));
      update(rest.stream().map(one -> done(one, DUE)).toArray(Progress[]::new));
    }
  }

  @Test
  final void concurrentLeasesGetDifferentQueues() throws Exception {
    List<String> names = numbered("k", MANY);
    append(0, names.stream().map(key -> create(key, DUE, key)).toArray(Append[]::new));
    List<String> leased = Collections.synchronizedList(new ArrayList<>());
    AtomicLong tokens = new AtomicLong();
    Runnable member =
        () -> {
          RetryQueues own = member();
          Limits some = new Limits(40, 1, Long.MAX_VALUE);
          for (int i = 0; i < 7; i++) {
            leased.addAll(firstIds(own.lease(tokens.incrementAndGet(), HOUR, some)));
          }
        };
    together(member, member, member, member);
    leased.addAll(firstIds(lease(ALL)));
    assertEquals(names.stream().sorted().toList(), leased.stream().sorted().toList());
  }

  @Test
  final void aRetryThatRacesALeaseDoesNotEndIt() throws Exception {
    for (String key : numbered("k", ROUNDS)) {
      append(0, create(key, DUE, "m"));
      List<Leased> leased = new ArrayList<>();
      together(() -> keys.retry(key), () -> leased.addAll(lease(ALL)));
      leased.addAll(lease(ALL));
      assertEquals(Set.of(), update(done(only(leased), DUE)));
    }
  }

  @Test
  final void ofTwoOperatorsOnlyOneChangesAParkedKey() throws Exception {
    StoredKeys other = open().keys(topic, GROUP);
    for (String key : numbered("k", ROUNDS)) {
      append(0, create(key, PARKED, "m"));
      AtomicInteger changes = new AtomicInteger();
      together(
          () -> changes.addAndGet(keys.skip(key, "m") ? 1 : 0),
          () -> changes.addAndGet(other.edit(key, "m", new byte[1]) ? 1 : 0));
      assertEquals(1, changes.get());
    }
  }

  @Test
  final void nothingIsLostOrReorderedWhileAllCallsRun() throws Exception {
    queues.claim(1);
    List<String> ids = numbered("m", 2 * ROUNDS);
    Map<String, List<String>> handled = new ConcurrentHashMap<>();
    AtomicLong tokens = new AtomicLong();
    Runnable runner =
        () ->
            ids.forEach(
                any -> runDue(tokens.incrementAndGet(), new Limits(5, 3, 1 << 20), handled));
    together(
        () -> ids.forEach(id -> appendToEach(0, id)),
        () -> ids.forEach(id -> appendToEach(1, id)),
        () ->
            ids.forEach(any -> keys.waiting(2).forEach(key -> keys.retry(key.key().orElseThrow()))),
        runner,
        runner);
    runDue(TOKEN, ALL, handled);
    Map<String, List<String>> expected = new HashMap<>();
    List.of(0, 1).forEach(lane -> keysOf(lane).forEach(key -> expected.put(key, ids)));
    assertEquals(expected, handled);
    assertCounts(0, 0, 0);
  }

  private static List<String> keysOf(int lane) {
    return numbered("lane " + lane + " key ", 4);
  }

  /** Appends a message with this id to each key of a lane. The body of each message is its key. */
  private void appendToEach(int lane, String id) {
    append(
        lane,
        keysOf(lane).stream()
            .map(
                key ->
                    new Append(
                        key, List.of(new Content(id, new byte[0], key.getBytes(UTF_8), 0, 0)), DUE))
            .toArray(Append[]::new));
  }

  private void runDue(long token, Limits limits, Map<String, List<String>> handled) {
    List<Progress> progress = new ArrayList<>();
    for (Leased leased : queues.lease(token, HOUR, limits)) {
      String key = new String(leased.messages().get(0).content().body(), UTF_8);
      handled.merge(key, ids(leased.messages()), RetryStoreConformance::joined);
      progress.add(new Progress(leased.id(), token, rows(leased.messages()), List.of(), null, DUE));
    }
    assertEquals(Set.of(), queues.update(HOUR, progress));
  }

  private static List<String> joined(List<String> first, List<String> second) {
    List<String> both = new ArrayList<>(first);
    both.addAll(second);
    return both;
  }

  /** Runs each step on a thread of its own, all from the same moment. */
  private static void together(Runnable... steps) throws Exception {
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

  private RetryQueues member() {
    return open().queues(topic, GROUP);
  }

  private Set<String> append(int lane, Append... appends) {
    return queues.append(lane, OptionalLong.empty(), List.of(appends)).orElseThrow();
  }

  private Set<String> enteredAfter(int lane, long version) {
    return Objects.requireNonNull(queues.entered(Map.of(lane, version)).get(lane)).keys();
  }

  private List<Leased> lease(Limits limits) {
    return queues.lease(TOKEN, HOUR, limits);
  }

  private Leased leaseOne() {
    return only(lease(ALL));
  }

  private Set<String> update(Progress... progress) {
    return queues.update(HOUR, List.of(progress));
  }

  private StoredKey find(String key) {
    return keys.find(key).orElseThrow();
  }

  /** The attempts and deferrals of each message of a key. */
  private List<List<Integer>> counts(String key) {
    return keys.messages(key, 9).stream()
        .map(one -> List.of(one.content().attempts(), one.content().deferrals()))
        .toList();
  }

  /** The time by the store's clock: that of a message which is stored for another topic. */
  private Instant now() {
    String key = UUID.randomUUID().toString();
    RetryStore store = open();
    RetryQueues clock = store.queues(topic + " clock", GROUP);
    clock.claim(0);
    clock.append(0, OptionalLong.empty(), List.of(create(key, PARKED, "m")));
    return store.keys(topic + " clock", GROUP).find(key).orElseThrow().since();
  }

  /** Waits until more than {@link #INSTANT} has passed by the store's clock. */
  private void letTimePass() {
    Instant end = now().plus(INSTANT);
    Patience.until("the store's clock has advanced", () -> now().isAfter(end));
  }

  private void assertCounts(long stored, long parked, long messages) {
    Summary summary = keys.summary();
    assertEquals(
        List.of(stored, parked, messages),
        List.of(summary.keys(), summary.parked(), summary.messages()),
        "keys, parked keys and messages");
  }

  /**
   * Checks that a key's wait has this length, and began between the storing of its first message
   * and now.
   */
  private void assertDueIn(Duration delay, StoredKey key) {
    Instant begun = key.due().orElseThrow().minus(delay);
    assertTrue(!begun.isBefore(key.since()) && !begun.isAfter(now()), key::toString);
  }

  private void assertOldestIsOf(Instant stored) {
    Instant before = now();
    Instant counted = stored.plus(keys.summary().oldest());
    assertTrue(!counted.isBefore(before) && !counted.isAfter(now()), "the age of the oldest");
  }

  // Factories and conversions of test values

  private static Wait after(Duration delay, String reason) {
    return new Wait(Optional.of(delay), reason);
  }

  private static Content content(String id) {
    return new Content(id, new byte[] {1}, "body".getBytes(UTF_8), 1, 2);
  }

  private static Append create(@Nullable String key, @Nullable Wait wait, String... ids) {
    return new Append(key, Arrays.stream(ids).map(RetryStoreConformance::content).toList(), wait);
  }

  private static Append follow(String key, String... ids) {
    return create(key, null, ids);
  }

  private static Progress done(Leased leased, @Nullable Wait release) {
    return new Progress(leased.id(), TOKEN, rows(leased.messages()), List.of(), null, release);
  }

  private static Progress removed(Leased leased, List<Long> rows) {
    return new Progress(leased.id(), TOKEN, rows, List.of(), null, null);
  }

  private static Progress untouched(Leased leased, @Nullable Wait release) {
    return new Progress(leased.id(), TOKEN, List.of(), List.of(), null, release);
  }

  private static Leased only(List<Leased> leased) {
    assertEquals(1, leased.size(), "leased queues");
    return leased.get(0);
  }

  private static List<String> numbered(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
  }

  private static List<String> names(List<StoredKey> keys) {
    return keys.stream().map(key -> key.key().orElseThrow()).toList();
  }

  private static List<String> ids(List<StoredMessage> messages) {
    return messages.stream().map(message -> message.content().id()).toList();
  }

  private static List<String> firstIds(List<Leased> leased) {
    return leased.stream().map(one -> one.messages().get(0).content().id()).toList();
  }

  private static List<Long> rows(List<StoredMessage> messages) {
    return messages.stream().map(StoredMessage::row).toList();
  }

  private static List<Boolean> skipped(List<StoredMessage> messages) {
    return messages.stream().map(StoredMessage::skipped).toList();
  }

  private static List<String> edits(List<StoredMessage> messages) {
    return messages.stream()
        .map(message -> message.editedBody().map(body -> new String(body, UTF_8)).orElse("-"))
        .toList();
  }
}
