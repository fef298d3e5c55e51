// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.engine.OncePerMinute;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.gap.engine.SavedChains;
import io.bowline.machine.Machine;
import io.bowline.message.Stamp;
import io.bowline.retry.SteadyClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lanes that this member has claimed in the gap store, and what of them is not saved yet.
 * Confined to the polling thread.
 */
public final class GapStoreClaims implements SavedChains {
  private static final Logger log = LoggerFactory.getLogger(GapStoreClaims.class);

  /** The wait after a failure of the store: 1 s. */
  private static final long SAVE_AGAIN_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * The pause between two saves is this many times the duration of a save, which spares the store
   * and the polls.
   */
  private static final int REST_FACTOR = 9;

  /** The longest pause between two saves, which delays acknowledgements: 100 ms. */
  private static final long LONGEST_REST_NANOS = Duration.ofMillis(100).toNanos();

  /** A lane with more chains than this is read in full only once, if it is claimed repeatedly. */
  private static final int FEW_CHAINS = 32;

  /** After how many new chains the old ones of a lane are removed. */
  private static final int TRIM_EVERY = 500;

  private final GapStore store;
  private final String topic;
  private final String group;
  private final SteadyClock clock;
  private final BooleanSupplier silent;
  private final Map<Integer, Claim> claims = new HashMap<>();
  private final Map<Integer, List<ChainState>> unsaved = new HashMap<>();
  private final Set<Integer> refused = new HashSet<>();
  private final Set<Integer> withHistory = new HashSet<>();

  /** How many chains were added to each lane since it was trimmed. */
  private final Map<Integer, Integer> added = new HashMap<>();

  private final OncePerMinute warnings = new OncePerMinute();

  /**
   * Waits for a save that runs on another thread. Until it has, the claims and the unsaved states
   * stay as they are.
   */
  private @Nullable Supplier<Saved> background;

  private Future<?> running = CompletableFuture.completedFuture(null);
  private long nextSave;
  private long failedAt;
  private boolean failed;

  /** The lane of the last request to the store for a single lane, if that request has thrown. */
  @Nullable Integer unanswered;

  /**
   * Starts without any claim.
   *
   * @param silent whether the store has not answered its last probe. After a failed save the store
   *     is not called meanwhile, since each call could block the polling thread for a connection
   *     timeout
   */
  public GapStoreClaims(
      GapStore store, String topic, String group, SteadyClock clock, BooleanSupplier silent) {
    this.silent = silent;
    this.store = store;
    this.topic = topic;
    this.group = group;
    this.clock = clock;
  }

  /** A call of the store that has returned; times are in nanoseconds. */
  private record Saved(
      List<GapStore.Change> changes, Set<GroupLane> refused, long began, long ended) {}

  /** The claim of a lane; null if there is none. */
  @Nullable Claim of(int lane) {
    return claims.get(lane);
  }

  Set<Integer> lanes() {
    return Set.copyOf(claims.keySet());
  }

  /**
   * Claims a lane. What was not saved of it is dropped.
   *
   * @throws RuntimeException if the store fails
   */
  Claim take(int lane) {
    asks(lane);
    Claim claim = store.claim(new GroupLane(topic, group, lane));
    if (claim.chains().size() > FEW_CHAINS) {
      withHistory.add(lane);
    }
    return taken(lane, claim);
  }

  /** Whether a lane has so many chains that it should be {@linkplain #takePart claimed in part}. */
  boolean hasHistory(int lane) {
    return withHistory.contains(lane);
  }

  /** Claims a lane like {@link #take}, with only the open chains and those of these stamps. */
  Claim takePart(int lane, Stream<Stamp> stamps) {
    Set<Gap.Chain> wanted =
        stamps
            .map(stamp -> new Gap.Chain(topic, group, stamp.source(), stamp.epoch(), lane))
            .collect(Collectors.toSet());
    asks(lane);
    return taken(lane, store.claimPart(new GroupLane(topic, group, lane), wanted));
  }

  private Claim taken(int lane, Claim claim) {
    unanswered = null;
    claims.put(lane, new Claim(claim.lane(), claim.number(), List.of())); // the history is large
    unsaved.remove(lane);
    refused.remove(lane);
    return claim;
  }

  @Override
  public @Nullable ChainState load(Gap.Chain chain) {
    awaitBackground();
    for (ChainState state : unsaved.getOrDefault(chain.lane(), List.of())) {
      if (state.epoch() == chain.epoch() && state.source().equals(chain.source())) {
        return state;
      }
    }
    asks(chain.lane());
    ChainState state = store.find(chain).orElse(null);
    unanswered = null;
    return state;
  }

  @Override
  public void added(int lane) {
    added.merge(lane, 1, Integer::sum);
  }

  private void asks(int lane) {
    awaitBackground();
    unanswered = lane;
    if (failed && silent.getAsBoolean()) {
      throw new IllegalStateException(
          "Lane " + lane + " of " + topic + " cannot be claimed: the gap store does not answer");
    }
  }

  /**
   * Adds states that are to be saved. It must not be called while a save runs in the background.
   */
  public void changed(Map<Integer, List<ChainState>> states) {
    states.forEach((lane, chains) -> unsaved.merge(lane, chains, GapStoreClaims::newest));
  }

  private static List<ChainState> newest(List<ChainState> earlier, List<ChainState> later) {
    List<ChainState> all = new ArrayList<>(earlier);
    for (ChainState chain : later) {
      all.removeIf(old -> old.epoch() == chain.epoch() && old.source().equals(chain.source()));
    }
    all.addAll(later);
    return all;
  }

  /** Saves all changed chains, and returns whether nothing is left unsaved. */
  public boolean save() {
    awaitBackground();
    if (failed && (clock.nanos() - failedAt < SAVE_AGAIN_NANOS || silent.getAsBoolean())) {
      return false;
    }
    if (unsaved.isEmpty()) {
      return refused.isEmpty();
    }
    apply(() -> saveAll(changes()));
    return !failed && refused.isEmpty();
  }

  /**
   * Begins to save everything on another thread, unless nothing has changed or the store has
   * failed; whether it did. The next {@link #save} returns the result.
   */
  boolean saveInBackground(Machine machine, Executor thread) {
    if (failed || unsaved.isEmpty() || !refused.isEmpty()) {
      return false;
    }
    List<GapStore.Change> changes = changes();
    CompletableFuture<Saved> result = CompletableFuture.supplyAsync(() -> saveAll(changes), thread);
    running = result;
    background = () -> machine.join(result);
    return true;
  }

  /** Whether {@link #save} would have to wait for a save in the background. */
  boolean isSaving() {
    return !running.isDone();
  }

  private void awaitBackground() {
    Supplier<Saved> result = background;
    if (result != null) {
      background = null;
      apply(result);
    }
  }

  private void apply(Supplier<Saved> call) {
    try {
      Saved saved = call.get();
      saved.refused.forEach(lane -> refused.add(lane.lane()));
      unsaved.keySet().retainAll(refused);
      saved.changes.forEach(change -> trimIfDue(change.claim()));
      nextSave =
          saved.ended + Math.min(LONGEST_REST_NANOS, REST_FACTOR * (saved.ended - saved.began));
      failed = false;
    } catch (RuntimeException failure) {
      failed = true;
      failedAt = clock.nanos();
      if (warnings.allows("store")) {
        log.warn(
            "The progress of group {} of {} cannot be saved in its gap store: nothing is"
                + " acknowledged until it is; retried every second. Logged at most once a minute",
            group,
            topic,
            failure);
      }
    }
  }

  private List<GapStore.Change> changes() {
    List<GapStore.Change> changes = new ArrayList<>();
    unsaved.forEach(
        (lane, chains) -> {
          Claim claim = claims.get(lane);
          if (claim != null) {
            changes.add(new GapStore.Change(claim, chains));
          }
        });
    return changes;
  }

  /** Writes the changes to the store. It changes no field, so any thread may call it. */
  private Saved saveAll(List<GapStore.Change> changes) {
    long began = clock.nanos();
    Set<GroupLane> ofOthers = store.saveAll(changes);
    return new Saved(changes, ofOthers, began, clock.nanos());
  }

  private void trimIfDue(Claim claim) {
    int lane = claim.lane().lane();
    if (added.getOrDefault(lane, 0) < TRIM_EVERY) {
      return;
    }
    added.remove(lane);
    withHistory.add(lane);
    try {
      store.trim(claim);
    } catch (RuntimeException failure) {
      if (warnings.allows("trim")) {
        log.warn(
            "Old runs of producers cannot be removed from the gap store of group {} of {}: retried"
                + " after {} more. Logged at most once a minute",
            group,
            topic,
            TRIM_EVERY,
            failure);
      }
    }
  }

  /** Whether the last save was so recent that further changes should be collected first. */
  boolean rests() {
    return clock.nanos() < nextSave;
  }

  /**
   * Saves a lane; false if another member has claimed it.
   *
   * @throws RuntimeException if the store fails
   */
  public boolean save(Integer lane) {
    Claim claim = claims.get(lane);
    List<ChainState> chains = unsaved.get(lane);
    asks(lane);
    boolean saved = claim == null || chains == null || store.save(claim, chains);
    unanswered = null;
    if (saved) {
      unsaved.remove(lane);
    }
    return saved;
  }

  /** Whether no other member has claimed the lane since; also true if the store does not answer. */
  boolean isCurrent(int lane) {
    Claim claim = claims.get(lane);
    try {
      return claim == null || store.save(claim, List.of());
    } catch (RuntimeException unknown) {
      log.debug("Whether lane {} of {} is still ours is not known", lane, topic, unknown);
      return true;
    }
  }

  /** A lane that another member has claimed; null if there is none. */
  @Nullable Integer refused() {
    return refused.isEmpty() ? null : refused.iterator().next();
  }

  /** Drops the claims and unsaved states of lanes that were revoked or lost. */
  void forget(Set<Integer> lanes) {
    awaitBackground();
    claims.keySet().removeAll(lanes);
    unsaved.keySet().removeAll(lanes);
    refused.removeAll(lanes);
  }
}
