// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredMessage;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.testkit.simulation.RetryLedger.Copy;
import io.bowline.testkit.simulation.RetryLedger.Seen;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An {@link InMemoryRetryStore} whose calls take time, and fail before or after their effect. It
 * counts the races that it sees, and knows which member may run which stored message.
 */
final class FaultyRetryStore {
  /** A deliberate violation of the contract of {@link RetryQueues}. */
  enum Flaw {
    NONE,
    IGNORES_THE_CLAIM,
    IGNORES_THE_TOKEN,
    DROPS_KNOWN_IDS,
    OMITS_ENTERED_KEYS,
    OMITS_CLAIMED_KEYS,
    HIDES_MISSING_KEYS,
    LEASES_TWICE
  }

  /** A call has failed on purpose, before or after its effect. */
  static final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /** A lease, as the store has granted it. */
  private static final class Grant {
    final SimulatedMachine member;
    final long token;
    final @Nullable String key;
    long until;

    /** Whether a message has succeeded since the last save. */
    boolean unsaved;

    Grant(SimulatedMachine member, long token, @Nullable String key, long until) {
      this.member = member;
      this.token = token;
      this.key = key;
      this.until = until;
    }
  }

  /** The operator's view, which never fails. */
  final StoredKeys keys;

  private final RetryQueues queues;
  private final RetryScenario scenario;
  private final VirtualTimeScheduler time;
  private final RetryLedger ledger;
  private final RetryBroker broker;
  private final Flaw flaw;
  private final double dangerOfWrites;

  /** The last lease of each queue. */
  private final Map<String, Grant> grants = new HashMap<>();

  /** Stored by a member that had lost them, on a shared lane or under a claim made too late. */
  private final Set<Copy> unfenced = new HashSet<>();

  private long awayUntil;

  FaultyRetryStore(RetryScenario scenario, Flaw flaw) {
    this.scenario = scenario;
    this.time = scenario.time;
    this.ledger = scenario.ledger;
    this.broker = scenario.broker;
    this.flaw = flaw;
    this.dangerOfWrites = time.chance(0.5) ? 0.04 : 0.15;
    RetryStore store = new InMemoryRetryStore(scenario.ground.newClock());
    keys = store.keys(SimulatedBroker.TOPIC, RetryScenario.GROUP);
    queues = store.queues(SimulatedBroker.TOPIC, RetryScenario.GROUP);
  }

  void goAway(Duration span) {
    ledger.note("store", "is away for " + span);
    awayUntil = time.nowNanos() + span.toNanos();
  }

  boolean isAway() {
    return time.nowNanos() < awayUntil;
  }

  /** The store as one member sees it. */
  final class Client implements RetryStore, RetryQueues {
    private final SimulatedMachine member;
    private final Map<Copy, Grant> leased = new HashMap<>();
    private final Map<List<Object>, Grant> byQueueAndToken = new HashMap<>();

    /** The lanes that it claimed last when they were not its own. */
    private final Set<Integer> claimedLate = new HashSet<>();

    Client(SimulatedMachine member) {
      this.member = member;
    }

    /** A call for a stored message begins; returns whether it is entitled, at any later time. */
    BooleanSupplier begins(Copy copy) {
      Grant grant = leased.get(copy);
      BooleanSupplier valid = () -> grant != null && time.nowNanos() < grant.until;
      if (!valid.getAsBoolean()) {
        ledger.wrong(member + " starts " + copy + " without a lease");
      }
      return () -> valid.getAsBoolean() && !unfenced.contains(copy);
    }

    void succeeded(Copy copy) {
      requireNonNull(leased.get(copy)).unsaved = true;
    }

    @Override
    public StoredKeys keys(String topic, String group) {
      return remote(StoredKeys.class, keys);
    }

    @Override
    public RetryQueues queues(String topic, String group) {
      return remote(RetryQueues.class, this);
    }

    @Override
    public Set<String> groups(String topic) {
      return Set.of(RetryScenario.GROUP);
    }

    private <T> T remote(Class<T> type, T target) {
      return type.cast(
          Proxy.newProxyInstance(
              type.getClassLoader(),
              new Class<?>[] {type},
              (_, method, values) -> call(method.getName(), () -> method.invoke(target, values))));
    }

    private Object call(String name, Callable<Object> effect) throws Exception {
      double danger = name.equals("claim") || name.equals("append") ? dangerOfWrites : 0;
      travel(danger);
      ledger.count(Seen.STORE_AWAY, isAway());
      if (isAway() || scenario.mishap(0.03)) {
        throw new Failure();
      }
      Object result;
      try {
        result = effect.call();
      } catch (InvocationTargetException unplanned) { // the consumer would only try again
        ledger.wrong(name + " failed by " + unplanned.getCause());
        throw unplanned;
      }
      travel(danger);
      if (scenario.mishap(0.03 + danger / 2)) {
        ledger.note(member, "gets no answer to " + name);
        ledger.count(Seen.UNKNOWN_COMMIT, name.equals("append"));
        throw new Failure();
      }
      return result;
    }

    /**
     * The way to the store or back.
     *
     * @param danger the probability of a fault just then: chance alone would miss the short races
     */
    private void travel(double danger) {
      member.throwIfCrashed();
      boolean hit = scenario.mishap(danger);
      if (hit) {
        scenario.later(Duration.ZERO, () -> scenario.disturb(member));
      }
      member.sleepInVirtualTime(time.randomDurationUpTo(hit || scenario.mishap(0.03) ? 1_500 : 5));
    }

    @Override
    public LaneKeys claim(int lane) {
      boolean late = !broker.owns(member, lane) && broker.kind != RetryBroker.Kind.TURNS;
      ledger.count(Seen.OLD_OWNER_CLAIMS, late);
      if (late) {
        claimedLate.add(lane);
      } else {
        claimedLate.remove(lane);
      }
      LaneKeys all = queues.claim(lane);
      ledger.note(member, "claims lane " + lane + " as " + all.claim());
      return flaw == Flaw.OMITS_CLAIMED_KEYS ? withoutKeys(all) : all;
    }

    private LaneKeys withoutKeys(LaneKeys all) {
      return new LaneKeys(all.claim(), all.version(), Set.of());
    }

    @Override
    public Map<Integer, LaneKeys> entered(Map<Integer, Long> versions) {
      Map<Integer, LaneKeys> newer = new HashMap<>(queues.entered(versions));
      ledger.count(
          Seen.KEY_OF_A_SHARED_LANE_IS_LOADED,
          !versions.containsValue(NO_VERSION)
              && newer.values().stream().anyMatch(lane -> !lane.keys().isEmpty()));
      if (flaw == Flaw.OMITS_ENTERED_KEYS) {
        newer.replaceAll((_, all) -> withoutKeys(all));
      }
      return newer;
    }

    @Override
    public Optional<Set<String>> append(int lane, OptionalLong claim, List<Append> appends) {
      appends.forEach(this::countMeetingWithLastRow);
      Optional<Set<String>> missing =
          queues.append(
              lane,
              flaw == Flaw.IGNORES_THE_CLAIM ? OptionalLong.empty() : claim,
              appends.stream().map(this::marked).toList());
      boolean old = claim.isPresent() && !broker.owns(member, lane);
      boolean fenced = claim.isPresent() && !claimedLate.contains(lane);
      if (missing.isEmpty()) {
        ledger.note(member, "is refused in lane " + lane);
        ledger.count(old ? Seen.OLD_OWNER_IS_REFUSED : Seen.TRUE_OWNER_IS_REFUSED, true);
        ledger.count(Seen.FROZEN_OWNER_IS_REFUSED, old && scenario.hasJustThawed(member));
        return missing;
      }
      for (Append append : appends) {
        boolean gone = missing.get().contains(append.key());
        ledger.count(Seen.MESSAGE_MISSES_THE_LAST_ROW, gone && !append.messages().isEmpty());
        for (Content content : gone ? List.<Content>of() : append.messages()) {
          Copy copy = copy(content);
          ledger.note(member, "stores " + copy);
          ledger.count(Seen.OLD_OWNER_INSERTS_BEFORE_THE_CLAIM, old && fenced);
          copy.sent().storedBy = member;
          if (!fenced && !broker.holds(member, copy)) {
            unfenced.add(copy);
          }
        }
      }
      return flaw == Flaw.HIDES_MISSING_KEYS ? Optional.of(Set.of()) : missing;
    }

    private void countMeetingWithLastRow(Append append) {
      String key = append.key();
      ledger.count(
          Seen.MESSAGE_JOINS_A_LEAVING_LAST_ROW,
          key != null
              && keys.messages(key, 2).size() == 1
              && grants.values().stream().anyMatch(one -> one.unsaved && key.equals(one.key)));
    }

    /** Changes the bodies, so that the handler can see where a message comes from. */
    private Append marked(Append append) {
      String key = append.key();
      Set<String> dropped = new HashSet<>();
      if (flaw == Flaw.DROPS_KNOWN_IDS && key != null) {
        keys.messages(key, Integer.MAX_VALUE).forEach(row -> dropped.add(row.content().id()));
      }
      List<Content> contents = new ArrayList<>();
      byte[] body = RetryScenario.STORED.getBytes(UTF_8);
      for (Content one : append.messages()) {
        if (!dropped.contains(one.id())) {
          contents.add(
              new Content(one.id(), one.envelope(), body, one.attempts(), one.deferrals()));
        }
      }
      return new Append(key, contents, contents.isEmpty() ? null : append.create());
    }

    private Copy copy(Content content) {
      StoredMessage row = new StoredMessage(0, content, Instant.EPOCH, false, Optional.empty());
      return ledger.copy(row.message().headers());
    }

    @Override
    public List<Leased> lease(long token, Duration term, Limits limits) {
      List<Leased> all =
          queues.lease(token, flaw == Flaw.LEASES_TWICE ? Duration.ZERO : term, limits);
      for (Leased one : all) {
        List<Copy> copies = one.messages().stream().map(row -> copy(row.content())).toList();
        ledger.note(member, "leases " + copies);
        String key = copies.getFirst().sent().key;
        Grant grant = new Grant(member, token, key, time.nowNanos() + term.toNanos());
        copies.forEach(copy -> leased.put(copy, grant));
        byQueueAndToken.put(List.of(one.id(), token), grant);
        Grant before = grants.put(one.id(), grant);
        if (before != null) {
          ledger.count(
              Seen.CRASH_BETWEEN_EFFECT_AND_DELETE, before.unsaved && !before.member.alive);
          scenario.mayThaw(before.member);
        }
      }
      return all;
    }

    @Override
    public Set<String> update(Duration term, List<Progress> progress) {
      return update(term, progress, Map.of());
    }

    @Override
    public Set<String> update(Duration term, List<Progress> progress, Map<String, Long> toFront) {
      Set<String> lost = queues.update(term, progress.stream().map(this::flawed).toList(), toFront);
      for (Progress one : progress) {
        Grant grant = requireNonNull(byQueueAndToken.get(List.of(one.id(), one.token())));
        boolean stale = lost.contains(one.id());
        ledger.note(member, (stale ? "has lost " : "saves ") + one.id() + ": " + one.release());
        ledger.count(
            Seen.FROZEN_RUNNER_HAS_A_STALE_TOKEN,
            stale && grants.get(one.id()) != grant && scenario.hasJustThawed(member));
        if (!stale) {
          grant.unsaved = false;
          grant.until = time.nowNanos() + (one.release() == null ? term.toNanos() : 0);
        }
      }
      return lost;
    }

    private Progress flawed(Progress one) {
      long token =
          flaw == Flaw.IGNORES_THE_TOKEN ? requireNonNull(grants.get(one.id())).token : one.token();
      return new Progress(
          one.id(), token, one.done(), one.tried(), one.deadLettered(), one.release());
    }
  }
}
