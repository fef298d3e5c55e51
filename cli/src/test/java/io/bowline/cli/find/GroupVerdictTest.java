// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.find.Place.State;
import io.bowline.message.Received;
import io.bowline.repair.engine.MessageVerdict;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class GroupVerdictTest {
  private static final Instant SENT = Instant.parse("2030-01-31T14:00:00Z");
  private static final Place.StoreName STORE = new Place.StoreName(0, "the store");
  private static final Place.Topic COPY = copy("7", 0, false);
  private static final Set<Evidence> ALL = Set.of(Evidence.values());
  private static final Sighting READ =
      seen(new Place.Group(COPY, "billing", State.ACKNOWLEDGED), 0);

  private static Place.Topic copy(String position, int replays, boolean reusesId) {
    Received.Origin origin = new Received.Origin("orders", 0, position, "a");
    return new Place.Topic(origin, null, replays, reusesId, "", Set.of());
  }

  private static Sighting seen(Place place, long secondsAfterSending) {
    return new Sighting(
        place, "a", Optional.empty(), SENT.plusSeconds(secondsAfterSending), Sighting.Content.NONE);
  }

  private static Sighting recorded(long secondsAfterSending) {
    return seen(new Place.Processed(STORE, "inbox", "billing", ""), secondsAfterSending);
  }

  private static Sighting letter(String group, int replays) {
    return seen(new Place.DeadLetter("dead", null, group, replays, State.DEAD_LETTER, "bad"), 1);
  }

  private static Set<Evidence> allBut(Evidence missing) {
    return EnumSet.complementOf(EnumSet.of(missing));
  }

  /** Judges the first sighting. */
  private static GroupVerdict judge(Set<Evidence> searched, Sighting... sameId) {
    return GroupVerdict.of(sameId[0], List.of(sameId), searched).orElseThrow();
  }

  @Test
  void aMessageThatHasReachedNoGroupHasNoVerdict() {
    Sighting stored = seen(COPY, 0);
    assertEquals(Optional.empty(), GroupVerdict.of(stored, List.of(stored), ALL));
  }

  @Test
  void anUnacknowledgedMessageWaitsUntilItIsRecorded() {
    Sighting unread = seen(new Place.Group(COPY, "billing", State.WAITING), 0);
    assertEquals(GroupVerdict.WAITING, judge(Set.of(), unread));
    assertEquals(GroupVerdict.APPLIED, judge(Set.of(), unread, recorded(1)));
    assertEquals(GroupVerdict.WAITING, judge(ALL, unread, recorded(-3_600)));
  }

  @Test
  void acknowledgedNeedsEveryPlaceThatCouldSayMore() {
    assertEquals(GroupVerdict.ACKNOWLEDGED, judge(allBut(Evidence.EARLIER_MESSAGES), READ));
    for (Evidence missing :
        List.of(Evidence.DEAD_LETTERS, Evidence.RETRY_STORES, Evidence.PROCESSED_IDS)) {
      assertEquals(GroupVerdict.UNKNOWN, judge(allBut(missing), READ), missing::name);
    }
  }

  @Test
  void aFailureCountsWhateverElseWasSearched() {
    Sighting retry =
        seen(new Place.RetryStore(STORE, "orders", "billing", State.RETRY_PARKED, null, "down"), 1);
    assertEquals(GroupVerdict.FAILED, judge(Set.of(), READ, retry));
    assertEquals(GroupVerdict.FAILED, judge(Set.of(), READ, letter("billing", 0)));
    assertEquals(GroupVerdict.FAILED, judge(Set.of(), letter("billing", 0)));
  }

  @Test
  void aLetterOfAnotherGroupOrOfAReplayIsNoFailureOfThisCopy() {
    assertEquals(
        GroupVerdict.ACKNOWLEDGED, judge(ALL, READ, letter("ledger", 0), letter("billing", 1)));
  }

  @Test
  void aFailedMessageIsAppliedByItsReplay() {
    Sighting replay =
        seen(new Place.Group(copy("9", 1, false), "billing", State.ACKNOWLEDGED), 900);
    assertEquals(
        GroupVerdict.FAILED, judge(ALL, READ, letter("billing", 0), replay, recorded(901)));
    assertEquals(
        GroupVerdict.APPLIED, judge(ALL, replay, READ, letter("billing", 0), recorded(901)));
  }

  @Test
  void aReusedIdIsPossiblySkippedWhateverTheClocksSay() {
    Sighting reusing = seen(new Place.Group(copy("8", 0, true), "billing", State.ACKNOWLEDGED), 0);
    assertEquals(GroupVerdict.POSSIBLY_SKIPPED, judge(ALL, reusing, READ, recorded(60)));
    assertEquals(GroupVerdict.POSSIBLY_SKIPPED, judge(ALL, recorded(60), reusing));
    assertEquals(GroupVerdict.APPLIED, judge(ALL, READ, reusing, recorded(60)));
  }

  @Test
  void clocksMayDifferMoreIfNoEarlierMessageCanHaveBeenMissed() {
    Set<Evidence> partly = allBut(Evidence.EARLIER_MESSAGES);
    assertEquals(GroupVerdict.APPLIED, judge(partly, READ, recorded(-5)));
    assertEquals(GroupVerdict.POSSIBLY_SKIPPED, judge(partly, READ, recorded(-6)));
    assertEquals(GroupVerdict.APPLIED, judge(ALL, READ, recorded(-300)));
    assertEquals(GroupVerdict.POSSIBLY_SKIPPED, judge(ALL, READ, recorded(-301)));
  }

  @Test
  void onlyTheRepairEngineSaysThatTheIdOfAKeptMessageIsReused() {
    Sighting kept = seen(new Place.Outbox(STORE, "shop", State.KEPT, "", null, ""), 0);
    Sighting reused =
        seen(new Place.Judged("inbox", "billing", State.MISSING, MessageVerdict.REUSED_ID, ""), 0);
    assertEquals(GroupVerdict.APPLIED, judge(ALL, recorded(-3_600), kept, READ));
    assertEquals(GroupVerdict.POSSIBLY_SKIPPED, judge(ALL, recorded(1), kept, READ, reused));
  }

  @Test
  void aRecordFromBeforeAnUnsentMessageIsNotItsOwn() {
    Sighting unsent = seen(new Place.Outbox(STORE, "shop", State.OUTBOX, "", null, ""), 0);
    assertEquals(GroupVerdict.POSSIBLY_SKIPPED, judge(ALL, recorded(-3_600), unsent));
    assertEquals(GroupVerdict.APPLIED, judge(ALL, recorded(-3_600)));
  }
}
