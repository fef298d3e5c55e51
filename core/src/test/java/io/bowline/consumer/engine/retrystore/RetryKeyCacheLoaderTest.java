// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import static io.bowline.consumer.engine.retrystore.SteppedMember.HOUR;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.retrystore.TroubledRetryStore;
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
class RetryKeyCacheLoaderTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final List<String> KEYS = List.of("abcdefghijklmnopqrstuvwxyz".split(""));

  private final SteppedMember member = new SteppedMember();
  private final TroubledRetryStore store = member.store;
  private final RetryKeyCacheLoader lanes = member.keyLoader;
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

  private LaneRetryKeyCache known(int lane) {
    return Objects.requireNonNull(lanes.storedKeysOf(member.messageBuffer.getOrCreateLane(lane)));
  }

  private List<String> keysOf(int lane) {
    return KEYS.stream().filter(known(lane)::mayHaveStoredMessages).toList();
  }

  private void storeAllKeys(int lane) {
    KEYS.forEach(key -> member.storeElsewhere(lane, key + "1"));
  }

  @Test
  void eachLaneOfAPollIsLoadedOnceForItsOwner() {
    member.storeElsewhere(1, "a1");
    List<InFlightMessage> poll = List.of(member.arrive(0, "y1"), member.arrive(1, "z1"));

    assertTrue(lanes.recordArrivals(poll, false, 4));
    lanes.claimLanesAndLoadKeys();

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
    store.runBefore(call, SteppedMember::timeOut);
    lanes.claimLanesAndLoadKeys();
    assertFalse(known(0).isCompleteFor(message));

    store.repair();
    Duration wait = Duration.ofNanos(lanes.nextLoadNanos()).minus(HOUR);
    assertTrue(wait.compareTo(Duration.ZERO) > 0 && wait.compareTo(MINUTE) < 0, wait::toString);
    member.pass(wait);
    lanes.claimLanesAndLoadKeys();

    assertTrue(known(0).isCompleteFor(message));
  }

  @Test
  void aSharedLaneIsLoadedAgainForAMessageThatArrivedDuringALoad() {
    shared = true;
    member.storeElsewhere(0, "a1");
    arrive(0);
    lanes.claimLanesAndLoadKeys();
    InFlightMessage second = member.arrive(0, "z2");
    assertTrue(lanes.recordArrivals(List.of(second), true, ofTopic));
    List<InFlightMessage> late = new ArrayList<>();
    store.runAfter(
        "entered",
        () -> {
          member.storeElsewhere(0, "b1");
          late.add(arrive(0));
        });
    lanes.claimLanesAndLoadKeys();
    assertTrue(known(0).isCompleteFor(second));
    assertFalse(known(0).isCompleteFor(late.getFirst()));
    assertNotEquals(Long.MAX_VALUE, lanes.nextLoadNanos());

    store.repair();
    lanes.claimLanesAndLoadKeys();

    assertTrue(known(0).isCompleteFor(late.getFirst()));
    assertEquals(List.of("a", "b"), keysOf(0));
  }

  @Test
  void onlyKeysThatHaveLeftTheStoreAreForgotten() {
    member.storeElsewhere(0, "c1");
    member.otherMember.lease(1, HOUR, new Limits(1, 1, 1));
    member.storeElsewhere(0, "a1");
    arrive(0);
    lanes.claimLanesAndLoadKeys();
    member.handleElsewhere();
    member.storeElsewhere(0, "b1");

    member.pass(MINUTE);
    lanes.claimLanesAndLoadKeys();

    assertEquals(List.of("b", "c"), keysOf(0));
  }

  @Test
  void aRevokedLaneIsNotClaimedAndIsForgotten() {
    InFlightMessage revoked = arrive(0);
    InFlightMessage assigned = arrive(1);
    member.messageBuffer.removeLanes(List.of(0));

    lanes.claimLanesAndLoadKeys();
    lanes.forgetRevoked();

    assertEquals(1, store.calls("claim"));
    assertNull(lanes.storedKeysOf(revoked.lane));
    assertNotNull(lanes.storedKeysOf(assigned.lane));
  }

  @Test
  void aLaneInheritsAllKeysOfItsParentsAndThoseThatMovedToIt() {
    storeAllKeys(1);
    arrive(2);
    arrive(3);

    lanes.claimLanesAndLoadKeys();

    assertEquals(KEYS.stream().filter(key -> Lanes.of(key, 4) == 2).toList(), keysOf(2));
    assertEquals(KEYS.stream().filter(key -> Lanes.of(key, 4) != 1).toList(), keysOf(3));
  }

  @Test
  void aLaneInheritsAllKeysIfTheNumberOfLanesIsUnknown() {
    ofTopic = 0;
    storeAllKeys(1);
    arrive(0);

    lanes.claimLanesAndLoadKeys();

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

    lanes.claimLanesAndLoadKeys();

    assertEquals(List.of(1, 3, 0), Stream.of("a", "b", "c").map(known(3)::storedLaneOf).toList());
  }

  @Test
  void aFenceThatIsPassedDuringALoadNeedsAnotherOne() {
    ofTopic = 2;
    InFlightMessage message = arrive(1);
    store.runAfter(
        "entered",
        () -> {
          storeAllKeys(0);
          known(1).inheritedKeys.onParentLaneFinished(2);
        });
    lanes.claimLanesAndLoadKeys();
    assertFalse(known(1).isCompleteFor(message));

    store.repair();
    lanes.claimLanesAndLoadKeys();

    assertTrue(known(1).isCompleteFor(message));
    assertEquals(KEYS.stream().filter(key -> Lanes.of(key, 2) == 1).toList(), keysOf(1));
  }

  @Test
  void keysThatWereInPlaceAreInheritedAfterAGrowth() {
    ofTopic = 1;
    storeAllKeys(0);
    arrive(0);
    lanes.claimLanesAndLoadKeys();

    ofTopic = 2;
    arrive(1);
    lanes.claimLanesAndLoadKeys();

    assertEquals(KEYS.stream().filter(key -> Lanes.of(key, 2) == 1).toList(), keysOf(1));
  }
}
