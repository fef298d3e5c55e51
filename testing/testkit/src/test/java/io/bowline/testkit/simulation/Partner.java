// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.consumer.OutOfTurn;
import io.bowline.message.Received;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The service that the handlers of a {@link CombinationScenario} call. It records each call. */
final class Partner {
  /** A message, and what has become of it. */
  static final class Job {
    final String id;
    final @Nullable String key;
    final long sentAt;

    /** What each call with it throws; null if it is healthy. */
    @Nullable Exception failure;

    /** A later message of its key, before which it is out of turn. */
    @Nullable Job awaited;

    /** When the calls ended in which it failed alone. */
    final List<Long> failedAlone = new ArrayList<>();

    /** The messages before it in its lane, if lanes keep their order. */
    List<Job> earlierInLane = List.of();

    int effects;
    long doneAt;
    boolean filtered;

    /** Whether it is filtered by the predicate, not by its tag. */
    boolean unwanted;

    boolean shed;
    boolean stored;
    boolean deadLettered;

    Job(String id, @Nullable String key, long sentAt) {
      this.id = id;
      this.key = key;
      this.sentAt = sentAt;
    }

    boolean isDone() {
      return effects > 0 || filtered || shed || deadLettered;
    }
  }

  private final VirtualTimeScheduler time;
  private final SimulationLedger ledger;
  private final Map<String, Job> jobs = new LinkedHashMap<>();
  private final Map<Integer, List<Job>> lanes = new HashMap<>();

  /** What every call throws; null unless there is an outage. */
  @Nullable Exception outage;

  /** No call ends before this time. */
  long hangsUntil;

  /** Whether lanes are being lost, so that messages may take effect again. */
  boolean allowsDuplicates;

  /** Whether messages that have taken effect are skipped, as by an inbox. */
  boolean skipsDuplicates;

  int failedCalls;
  int successfulCalls;

  Partner(VirtualTimeScheduler time, SimulationLedger ledger) {
    this.time = time;
    this.ledger = ledger;
  }

  Job newJob(@Nullable String key) {
    Job job = new Job("m" + jobs.size(), key, time.nowNanos());
    ledger.recordSent(job.id, new SimulationLedger.SentMessage("shop", key, jobs.size()));
    jobs.put(job.id, job);
    return job;
  }

  Job job(String id) {
    return Objects.requireNonNull(jobs.get(id), id);
  }

  /** The broker has stored a message in a lane whose order must hold. */
  void keepInOrder(int lane, String id) {
    List<Job> earlier = lanes.computeIfAbsent(lane, _ -> new ArrayList<>());
    job(id).earlierInLane = List.copyOf(earlier);
    earlier.add(job(id));
  }

  long count(Predicate<Job> which) {
    return jobs.values().stream().filter(which).count();
  }

  /** How long a call lasts that begins now. */
  Duration latency() {
    return time.randomDurationUpTo(10).plusNanos(Math.max(0, hangsUntil - time.nowNanos()));
  }

  /** Ends a call, which takes effect as a whole or not at all. */
  void answer(String member, List<Received> messages) throws Exception {
    List<Job> call =
        messages.stream()
            .map(message -> job(message.id()))
            .filter(job -> !skipsDuplicates || job.effects == 0)
            .toList();
    for (Job job : call) {
      Exception failure = failureOf(job);
      if (failure != null) {
        failedCalls++;
        if (call.size() == 1) {
          job.failedAlone.add(time.nowNanos());
        }
        ledger.logEvent(member, "fails at " + job.id + " by " + failure);
        throw failure;
      }
    }
    successfulCalls++;
    call.forEach(job -> takeEffect(member, job));
  }

  private @Nullable Exception failureOf(Job job) {
    if (job.awaited != null && !job.awaited.isDone()) {
      return new OutOfTurn("on purpose");
    }
    return outage == null ? job.failure : outage;
  }

  private void takeEffect(String member, Job job) {
    ledger.recordEffect(job.id, member);
    if (job.filtered || (job.isDone() && !allowsDuplicates)) {
      ledger.recordViolation(job.id + " takes effect although it was done");
    }
    job.effects++;
    job.doneAt = time.nowNanos();
    Stream<Job> earlierOfKey =
        jobs.values().stream()
            .takeWhile(earlier -> earlier != job)
            .filter(earlier -> job.key != null && job.key.equals(earlier.key));
    Stream.concat(earlierOfKey, job.earlierInLane.stream())
        .filter(earlier -> !earlier.isDone() && earlier.awaited == null)
        .forEach(earlier -> ledger.recordViolation(job.id + " overtakes " + earlier.id));
  }
}
