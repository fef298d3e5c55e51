// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.LaneKeys;
import io.bowline.retrystore.RetryQueues.Limits;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredKeys.Summary;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.testkit.BrokenKit.CaughtBy;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/** Retry stores with one defect each. */
final class BrokenRetryStores {
  private BrokenRetryStores() {}

  /** The kit on a store in memory whose arguments and results a subclass changes. */
  abstract static class Defective extends RetryStoreConformance {
    private final RetryStore healthy = new InMemoryRetryStore();
    private final Map<String, UnaryOperator<Object>> arguments = new ConcurrentHashMap<>();
    private final Map<String, UnaryOperator<Object>> results = new ConcurrentHashMap<>();

    /** Changes the arguments of a method that have this type, also those in lists. */
    final <T> void given(String method, Class<T> type, UnaryOperator<T> change) {
      arguments.put(method, value -> changed(value, type, change));
    }

    /** Changes the result of a method, or each element of it. */
    final <T> void returned(String method, Class<T> type, UnaryOperator<T> change) {
      results.put(method, value -> changed(value, type, change));
    }

    private static <T> Object changed(Object value, Class<T> type, UnaryOperator<T> change) {
      if (type.isInstance(value)) {
        return change.apply(type.cast(value));
      }
      return value instanceof List<?> list
          ? list.stream().map(one -> changed(one, type, change)).toList()
          : value;
    }

    @Override
    protected RetryStore open() {
      return wrapped(RetryStore.class, healthy);
    }

    private <T> T wrapped(Class<T> type, Object real) {
      return type.cast(
          Proxy.newProxyInstance(
              type.getClassLoader(),
              new Class<?>[] {type},
              (_, method, given) -> {
                UnaryOperator<Object> before =
                    arguments.getOrDefault(method.getName(), same -> same);
                Object[] passed = given == null ? null : Arrays.stream(given).map(before).toArray();
                Object result;
                try {
                  result = method.invoke(real, passed);
                } catch (InvocationTargetException failure) {
                  throw failure.getCause();
                }
                Class<?> returned = method.getReturnType();
                return returned == RetryQueues.class || returned == StoredKeys.class
                    ? wrapped(returned, result)
                    : results.getOrDefault(method.getName(), same -> same).apply(result);
              }));
    }

    final void appended(UnaryOperator<List<Content>> change) {
      given(
          "append",
          Append.class,
          was -> new Append(was.key(), change.apply(was.messages()), was.create()));
    }

    final void limited(UnaryOperator<Limits> change) {
      given("lease", Limits.class, change);
    }

    final void saved(UnaryOperator<Progress> change) {
      given("update", Progress.class, change);
    }
  }

  @CaughtBy("anAppendUnderAnEarlierClaimChangesNothing")
  static final class IgnoresClaims extends Defective {
    IgnoresClaims() {
      given("append", OptionalLong.class, _ -> OptionalLong.empty());
    }
  }

  @CaughtBy("aClaimRisesAndReturnsTheKeysOfItsLane")
  static final class ClaimsWithoutKeys extends Defective {
    ClaimsWithoutKeys() {
      returned("claim", LaneKeys.class, was -> new LaneKeys(was.claim(), was.version(), Set.of()));
    }
  }

  /** As if it read the keys before it locked the lane, and appends did not lock it. */
  @CaughtBy("anAppendThatRacesAClaimIsIncludedOrRefused")
  static final class LetsAppendsPassAClaim extends Defective {
    LetsAppendsPassAClaim() {
      given("append", OptionalLong.class, _ -> OptionalLong.empty());
      returned("claim", LaneKeys.class, was -> new LaneKeys(was.claim(), was.version(), Set.of()));
    }
  }

  @CaughtBy("appendsToMissingQueuesAreReportedAndStoreNothing")
  static final class HidesMissingQueues extends Defective {
    HidesMissingQueues() {
      returned("append", Object.class, was -> ((Optional<?>) was).map(_ -> Set.of()));
    }
  }

  /** As if the queue were removed after the append had found it. */
  @CaughtBy("anAppendThatRacesTheLastRemovalStaysOrIsReported")
  static final class LosesFollowers extends Defective {
    LosesFollowers() {
      given(
          "append",
          Append.class,
          was -> was.create() == null ? new Append(was.key(), List.of(), null) : was);
      returned("append", Object.class, was -> ((Optional<?>) was).map(_ -> Set.of()));
    }
  }

  @CaughtBy({"messagesKeepTheirOrderAndTheirDuplicates", "aLongQueueIsDrainedInOrder"})
  static final class InsertsInAnotherOrder extends Defective {
    InsertsInAnotherOrder() {
      appended(BrokenRetryStores::reversed);
    }
  }

  @CaughtBy("aMessageComesBackAsItWasStored")
  static final class CutsBodies extends Defective {
    CutsBodies() {
      appended(messages -> messages.stream().map(CutsBodies::cut).toList());
    }

    private static Content cut(Content was) {
      byte[] body = Arrays.copyOf(was.body(), Math.min(was.body().length, 65_535));
      return new Content(was.id(), was.envelope(), body, was.attempts(), was.deferrals());
    }
  }

  @CaughtBy("eachMessageWithoutAKeyWaitsAlone")
  static final class QueuesKeylessMessagesTogether extends Defective {
    QueuesKeylessMessagesTogether() {
      given(
          "append",
          Append.class,
          was -> new Append(was.key() == null ? "" : was.key(), was.messages(), was.create()));
    }
  }

  @CaughtBy("enteredReturnsTheNewKeysOfLanesWithANewerVersion")
  static final class NeverRaisesAVersion extends Defective {
    NeverRaisesAVersion() {
      returned("entered", Object.class, _ -> Map.of());
    }
  }

  @CaughtBy("keysAndIdsAreComparedExactly")
  static final class IgnoresTheCaseOfIds extends Defective {
    IgnoresTheCaseOfIds() {
      given("skip", String.class, text -> text.toLowerCase(Locale.ROOT));
    }
  }

  @CaughtBy("topicsAndGroupsAreKeptApart")
  static final class IgnoresTrailingSpaces extends Defective {
    IgnoresTrailingSpaces() {
      given("queues", String.class, String::stripTrailing);
      given("keys", String.class, String::stripTrailing);
    }
  }

  @CaughtBy({
    "onlyDueQueuesAreLeasedTheLongestDueFirst",
    "anAppendLeavesTheWaitOfAnExistingQueue",
    "skipAndEditNeedAParkedKeyAndItsFirstId",
    "aChangeAppliesToEachLaneOfAKey"
  })
  static final class MakesNewQueuesDue extends Defective {
    MakesNewQueuesDue() {
      Wait due = new Wait(Optional.of(Duration.ZERO), "");
      given(
          "append",
          Append.class,
          was -> new Append(was.key(), was.messages(), was.create() == null ? null : due));
    }
  }

  @CaughtBy({
    "aQueueWithAReasonIsLeasedWithItsFirstMessageOnly",
    "aReasonComesBackAsItWasGiven",
    "aReleaseEndsTheLeaseWithItsWaitAndItsCounts"
  })
  static final class KeepsAReason extends Defective {
    KeepsAReason() {
      saved(was -> {
        Wait release = was.release() == null ? null : new Wait(was.release().delay(), "failed");
        return new Progress(
            was.id(), was.token(), was.done(), was.tried(), was.deadLettered(), release);
      });
    }
  }

  @CaughtBy({"aLeaseKeepsToItsBytesButHasOneMessage", "anEditedBodyCountsAgainstTheBytesOfALease"})
  static final class IgnoresBytes extends Defective {
    IgnoresBytes() {
      limited(was -> new Limits(was.queues(), was.messagesOfQueue(), Long.MAX_VALUE));
    }
  }

  @CaughtBy("anExpiredLeaseCountsUntilTheQueueIsLeasedAgain")
  static final class LeasesForEver extends Defective {
    LeasesForEver() {
      given("lease", Duration.class, _ -> Duration.ofDays(1));
    }
  }

  @CaughtBy({"concurrentLeasesGetDifferentQueues", "aRetryThatRacesALeaseDoesNotEndIt"})
  static final class LeavesLeasedQueuesDue extends Defective {
    LeavesLeasedQueuesDue() {
      given("lease", Duration.class, _ -> Duration.ofSeconds(-1));
    }
  }

  @CaughtBy("aRenewalKeepsTheQueueForAnotherTerm")
  static final class NeverRenews extends Defective {
    NeverRenews() {
      given("update", Duration.class, _ -> Duration.ZERO);
    }
  }

  @CaughtBy("progressWithAStaleTokenChangesNothing")
  static final class IgnoresTokens extends Defective {
    IgnoresTokens() {
      given("lease", Long.class, _ -> 0L);
      saved(was ->
          new Progress(was.id(), 0, was.done(), was.tried(), was.deadLettered(), was.release()));
    }
  }

  @CaughtBy({"aQueueEndsWithItsLastMessage", "nothingIsLostOrReorderedWhileAllCallsRun"})
  static final class RemovesNothing extends Defective {
    RemovesNothing() {
      saved(was ->
          new Progress(
              was.id(), was.token(), List.of(), was.tried(), was.deadLettered(), was.release()));
    }
  }

  @CaughtBy("aMessageThatIsMovedToTheFrontIsShownAndLeasedFirst")
  static final class MovesNothing extends Defective {
    MovesNothing() {
      given("update", Object.class, value -> value instanceof Map<?, ?> ? Map.of() : value);
    }
  }

  @CaughtBy("theDuplicatesOfADeadLetterAreSkippedInItsQueueOnly")
  static final class ForgetsDeadLetters extends Defective {
    ForgetsDeadLetters() {
      saved(
          was -> new Progress(was.id(), was.token(), was.done(), was.tried(), null, was.release()));
    }
  }

  @CaughtBy("theSummaryCountsKeysAndAgesOfWhatIsStillStored")
  static final class IsNeverOverdue extends Defective {
    IsNeverOverdue() {
      returned(
          "summary",
          Summary.class,
          was ->
              new Summary(was.keys(), was.parked(), was.messages(), was.oldest(), Duration.ZERO));
    }
  }

  @CaughtBy({"keysAreListedInTheirOrderUpToALimit", "aLimitBelowOneIsRefused"})
  static final class ListsAllKeys extends Defective {
    ListsAllKeys() {
      given("parked", Integer.class, _ -> Integer.MAX_VALUE);
    }
  }

  @CaughtBy({
    "retryMakesAKeyDueWithAllAttemptsOfItsFirstMessage",
    "retryLeavesARunningKeyButEndsAnExpiredLease"
  })
  static final class AlwaysClaimsToRetry extends Defective {
    AlwaysClaimsToRetry() {
      returned("retry", Boolean.class, _ -> true);
    }
  }

  @CaughtBy({"skipMarksTheFirstMessageAndItsDuplicates", "ofTwoOperatorsOnlyOneChangesAParkedKey"})
  static final class ChangesKeysThatAreNotParked extends Defective {
    ChangesKeysThatAreNotParked() {
      returned("skip", Boolean.class, _ -> true);
      returned("edit", Boolean.class, _ -> true);
    }
  }

  @CaughtBy("editGivesTheFirstMessageAndItsDuplicatesAnotherBody")
  static final class LosesEditedBodies extends Defective {
    LosesEditedBodies() {
      given("edit", byte[].class, _ -> new byte[0]);
    }
  }

  private static List<Content> reversed(List<Content> messages) {
    List<Content> copy = new ArrayList<>(messages);
    Collections.reverse(copy);
    return copy;
  }
}
