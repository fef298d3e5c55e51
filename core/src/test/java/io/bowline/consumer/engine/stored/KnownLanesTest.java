// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.stored;

import static io.bowline.consumer.engine.stored.SteppedMember.HOUR;
import static io.bowline.consumer.engine.stored.SteppedMember.at;
import static io.bowline.consumer.engine.stored.SteppedMember.failing;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.TroubledRetryStore;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.message.Lanes;
import io.bowline.retrystore.RetryQueues.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member knows every key that was stored before a message arrived. */
class KnownLanesTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final List<String> KEYS = List.of("abcdefghijklmnopqrstuvwxyz".split(""));

  private final SteppedMember member = new SteppedMember();
  private final TroubledRetryStore store = member.store;
  private final KnownLanes lanes = member.lanes;
  private boolean shared;
  private int ofTopic = 4;

  @AfterEach
  void close() {
    member.close();
  }

  private InFlightMessage arrive(int lane) {
    InFlightMessage message = member.arrive(lane, "z1");
    lanes.recordArrivals(List.of(message), shared, ofTopic);
    return message;
  }

  private KnownKeys known(int lane) {
    return Objects.requireNonNull(lanes.keysOf(member.held.getOrCreateLane(lane)));
  }

  private List<String> keysOf(int lane) {
    return KEYS.stream().filter(known(lane)::mayHaveQueue).toList();
  }

  private void storeAllKeys(int lane) {
    KEYS.forEach(key -> member.storeElsewhere(lane, key + "1"));
  }

  @Test
  void eachLaneOfAPollIsLoadedOnceForItsOwner() {
    member.storeElsewhere(1, "a1");
    List<InFlightMessage> poll = List.of(member.arrive(0, "y1"), member.arrive(1, "z1"));

    assertTrue(lanes.recordArrivals(poll, false, 4));
    lanes.loadMissingKeys();

    assertEquals(List.of("a"), keysOf(1));
    InFlightMessage later = member.arrive(1, "z2");
    assertFalse(lanes.recordArrivals(List.of(later), false, 4));
    assertTrue(known(1).isCompleteFor(later));
    assertEquals(Long.MAX_VALUE, lanes.nextLoadNanos());
  }

  @ParameterizedTest
  @ValueSource(strings = {"claim", "entered"})
  void aFailedLoadCoversNothingAndIsRepeated(String call) {
    member.pass(HOUR);
    InFlightMessage message = arrive(0);
    store.before = failing(call);
    lanes.loadMissingKeys();
    assertFalse(known(0).isCompleteFor(message));

    member.repairStore();
    Duration wait = Duration.ofNanos(lanes.nextLoadNanos()).minus(HOUR);
    assertTrue(wait.compareTo(Duration.ZERO) > 0 && wait.compareTo(MINUTE) < 0, wait::toString);
    member.pass(wait);
    lanes.loadMissingKeys();

    assertTrue(known(0).isCompleteFor(message));
  }

  @Test
  void aSharedLaneIsLoadedAgainForAMessageThatArrivedDuringALoad() {
    shared = true;
    member.storeElsewhere(0, "a1");
    arrive(0);
    lanes.loadMissingKeys();
    InFlightMessage second = member.arrive(0, "z2");
    assertTrue(lanes.recordArrivals(List.of(second), true, ofTopic));
    List<InFlightMessage> late = new ArrayList<>();
    store.after =
        at(
            "entered",
            () -> {
              member.storeElsewhere(0, "b1");
              late.add(arrive(0));
            });
    lanes.loadMissingKeys();
    assertTrue(known(0).isCompleteFor(second));
    assertFalse(known(0).isCompleteFor(late.get(0)));
    assertNotEquals(Long.MAX_VALUE, lanes.nextLoadNanos());

    member.repairStore();
    lanes.loadMissingKeys();

    assertTrue(known(0).isCompleteFor(late.get(0)));
    assertEquals(List.of("a", "b"), keysOf(0));
  }

  @Test
  void onlyKeysThatHaveLeftTheStoreAreForgotten() {
    member.storeElsewhere(0, "c1");
    member.otherMember.lease(1, HOUR, new Limits(1, 1, 1));
    member.storeElsewhere(0, "a1");
    arrive(0);
    lanes.loadMissingKeys();
    member.handleElsewhere();
    member.storeElsewhere(0, "b1");

    member.pass(MINUTE);
    lanes.loadMissingKeys();

    assertEquals(List.of("b", "c"), keysOf(0));
  }

  @Test
  void aRevokedLaneIsNotClaimedAndIsForgotten() {
    InFlightMessage revoked = arrive(0);
    InFlightMessage assigned = arrive(1);
    member.held.removeLanes(List.of(0));

    lanes.loadMissingKeys();
    lanes.forgetRevoked();

    assertEquals(1, store.calls("claim"));
    assertNull(lanes.keysOf(revoked.lane));
    assertNotNull(lanes.keysOf(assigned.lane));
  }

  @Test
  void aLaneInheritsAllKeysOfItsParentsAndThoseThatMovedToIt() {
    storeAllKeys(1);
    arrive(2);
    arrive(3);

    lanes.loadMissingKeys();

    assertEquals(KEYS.stream().filter(key -> Lanes.of(key, 4) == 2).toList(), keysOf(2));
    assertEquals(KEYS.stream().filter(key -> Lanes.of(key, 4) != 1).toList(), keysOf(3));
  }

  @Test
  void aLaneInheritsAllKeysIfTheNumberOfLanesIsUnknown() {
    ofTopic = 0;
    storeAllKeys(1);
    arrive(0);

    lanes.loadMissingKeys();

    assertEquals(KEYS, keysOf(0));
  }

  @Test
  void aKeyInTheQueuesOfSeveralLanesContinuesInTheNewestOne() {
    ofTopic = 0;
    member.storeElsewhere(0, "a1");
    member.storeElsewhere(1, "a2");
    member.storeElsewhere(0, "b1");
    member.storeElsewhere(3, "b2");
    member.storeElsewhere(0, "c1");
    arrive(3);

    lanes.loadMissingKeys();

    assertEquals(List.of(1, 3, 0), Stream.of("a", "b", "c").map(known(3)::laneOf).toList());
  }

  @Test
  void aFenceThatIsPassedDuringALoadNeedsAnotherOne() {
    ofTopic = 2;
    InFlightMessage message = arrive(1);
    store.after =
        at(
            "entered",
            () -> {
              storeAllKeys(0);
              known(1).inheritedKeys.recordFence(2);
            });
    lanes.loadMissingKeys();
    assertFalse(known(1).isCompleteFor(message));

    member.repairStore();
    lanes.loadMissingKeys();

    assertTrue(known(1).isCompleteFor(message));
    assertEquals(KEYS.stream().filter(key -> Lanes.of(key, 2) == 1).toList(), keysOf(1));
  }

  @Test
  void keysThatWereInPlaceAreInheritedAfterAGrowth() {
    ofTopic = 1;
    storeAllKeys(0);
    arrive(0);
    lanes.loadMissingKeys();

    ofTopic = 2;
    arrive(1);
    lanes.loadMissingKeys();

    assertEquals(KEYS.stream().filter(key -> Lanes.of(key, 2) == 1).toList(), keysOf(1));
  }
}
