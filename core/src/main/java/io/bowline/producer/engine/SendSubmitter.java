// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.producer.SendException;
import io.bowline.producer.engine.SendBackPressure.Refusal;
import io.bowline.producer.engine.lane.LaneSend;
import io.bowline.producer.engine.lane.PeriodicSendCheck;
import io.bowline.producer.engine.lane.ProducerTopicRegistry;
import io.bowline.producer.engine.send.SendCompleter;
import io.bowline.sequence.KeySequences;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes messages from the caller to their lanes, on the caller's thread: finds the lane, takes a
 * place in the window and has the key numbered, or rejects the message. Thread-safe.
 */
final class SendSubmitter {
  /** The most messages of a batch that pass together; also bounds how long a lane stays locked. */
  private static final int MAX_MESSAGES_PER_CHUNK = KeySequences.MOST_AT_ONCE;

  private static final int MAX_LOOKUP_ATTEMPTS = 3;

  private static final Refusal EARLIER_MESSAGE_REFUSAL =
      new Refusal("an earlier message of its batch could not be taken", false);
  private static final Refusal INTERRUPTED_REFUSAL =
      new Refusal("its thread was interrupted before the message was handed over", false);
  private static final String LOOKUP_FAILED_REASON = "its topic could not be looked up";
  private static final String OTHER_TOPIC_REASON = "another message of its transaction has failed";
  private static final String CLOSED_REASON = "the producer was closed meanwhile";

  private final ProducerTopicRegistry topics;
  private final SendBackPressure admission;
  private final SendCompleter<LaneSend> outcomes;
  private final PeriodicSendCheck periodicChecks;

  /** Numbers the messages of keys from a store; null if lanes count these numbers themselves. */
  private final @Nullable KeyNumberAssigner keyNumberAssigner;

  private volatile boolean isAbandoningSends;

  SendSubmitter(
      ProducerTopicRegistry topics,
      SendBackPressure admission,
      SendCompleter<LaneSend> outcomes,
      @Nullable KeyNumberAssigner keyNumberAssigner) {
    this.topics = topics;
    this.admission = admission;
    this.outcomes = outcomes;
    this.keyNumberAssigner = keyNumberAssigner;
    periodicChecks = new PeriodicSendCheck(topics);
  }

  /** Passes a message to its lane, or rejects it; returns whether it reached its lane. */
  boolean admitOrReject(LaneSend send) {
    if (!lookUpOrReject(send, send.startNanos)
        || enterWindowOrReject(send, send.startNanos) != null) {
      return false;
    }
    outcomes.registerInFlight(send);
    periodicChecks.start();
    if (isAbandoningSends) {
      abandonAtClose(send);
      return false;
    }
    if (keyNumberAssigner != null && send.key != null) {
      return keyNumberAssigner.assignNumbersAndOfferToLanes(
          List.of(send), send.startNanos, SendSubmitter::offerToLanes);
    }
    send.lane().offer(send);
    return true;
  }

  /** Passes the messages of a batch to their lanes, or rejects them. */
  void admitOrReject(List<LaneSend> sends, long startNanos) {
    new BatchSubmission(startNanos).admitOrReject(sends);
  }

  /** As that, but rejects all if one of their topics cannot be looked up. */
  void admitIfAllTopicsExist(List<LaneSend> sends, long startNanos) {
    Map<String, LaneSend> firstByTopic = new LinkedHashMap<>();
    sends.forEach(send -> firstByTopic.putIfAbsent(send.message.topic(), send));
    for (LaneSend first : firstByTopic.size() == 1 ? List.<LaneSend>of() : firstByTopic.values()) {
      if (!lookUpOrReject(first, startNanos)) {
        SendException cause = first.result().failure().orElse(null);
        sends.stream()
            .filter(send -> !send.hasFailed())
            .forEach(send -> outcomes.rejectBeforeAdmission(send, OTHER_TOPIC_REASON, cause));
        return;
      }
    }
    admitOrReject(sends, startNanos);
  }

  private boolean lookUpOrReject(LaneSend send, long startNanos) {
    try {
      return assignLaneOrReject(send, startNanos);
    } catch (TransportException unreachable) {
      outcomes.rejectBeforeAdmission(send, LOOKUP_FAILED_REASON, unreachable);
      return false;
    }
  }

  /**
   * Passes the first messages to their lanes, as far as that needs no wait; returns how many. Their
   * keys must have their numbers, if a store assigns them.
   *
   * @param onAdmitted gets each of those before another thread can
   */
  int admitWithoutWaiting(List<LaneSend> sends, Consumer<LaneSend> onAdmitted) {
    int routed = 0;
    while (routed < sends.size() && topics.tryRouteWithoutLookup(sends.get(routed))) {
      routed++;
    }
    List<LaneSend> entered = sends.subList(0, admission.tryEnterWindow(sends.subList(0, routed)));
    entered.forEach(onAdmitted);
    if (registerUnlessClosing(entered)) {
      offerToLanes(entered);
    }
    return entered.size();
  }

  /**
   * Takes one batch to its lanes. Its messages pass in chunks: a chunk enters the window in one
   * step, and locks each of its lanes once. While the caller waits for a lookup, all earlier
   * messages have passed; while it waits for room, all that have a place have.
   */
  private final class BatchSubmission {
    private final long startNanos;

    /** The messages that have their lane, but no place in the window yet. */
    private final List<LaneSend> chunkAwaitingWindow = new ArrayList<>();

    /**
     * The lanes in which a message was rejected. Their later messages are rejected too, so that no
     * key has a hole.
     */
    private final Map<LaneSend.OwningLane, LaneSend> rejectedSendByFullLane = new HashMap<>();

    private final Map<String, TransportException> lookupFailureByTopic = new HashMap<>();

    /** Whether all later messages are rejected. */
    private boolean rejectsRemaining;

    BatchSubmission(long startNanos) {
      this.startNanos = startNanos;
    }

    void admitOrReject(List<LaneSend> sends) {
      for (LaneSend send : sends) {
        if (send.hasFailed()) {
          admitPendingChunk();
          rejectsRemaining = true;
        } else if (routeOrReject(send)) {
          chunkAwaitingWindow.add(send);
          if (chunkAwaitingWindow.size() == MAX_MESSAGES_PER_CHUNK) {
            admitPendingChunk();
          }
        }
      }
      admitPendingChunk();
    }

    /** Gives a message its lane; false if it is rejected. */
    private boolean routeOrReject(LaneSend send) {
      TransportException unknown = lookupFailureByTopic.get(send.message.topic());
      if (unknown != null) {
        outcomes.rejectBeforeAdmission(send, LOOKUP_FAILED_REASON, unknown);
        return false;
      }
      if (!rejectsRemaining && topics.tryRouteWithoutLookup(send)) {
        return true;
      }
      admitPendingChunk();
      if (rejectsRemaining) {
        rejectSend(send, EARLIER_MESSAGE_REFUSAL);
        return false;
      }
      try {
        rejectsRemaining = !assignLaneOrReject(send, startNanos);
        return !rejectsRemaining;
      } catch (TransportException unreachable) {
        lookupFailureByTopic.put(send.message.topic(), unreachable);
        outcomes.rejectBeforeAdmission(send, LOOKUP_FAILED_REASON, unreachable);
        return false;
      }
    }

    private void admitPendingChunk() {
      List<LaneSend> rest = rejectSendsBehindRejectedOnes(chunkAwaitingWindow);
      while (!rest.isEmpty()) {
        int entered = admission.tryEnterWindow(rest);
        if (entered == 0 && awaitRoomOrMarkLaneFull(rest.getFirst())) {
          entered = 1 + admission.tryEnterWindow(rest.subList(1, rest.size()));
        }
        if (entered > 0) {
          numberAndOfferToLanes(rest.subList(0, entered));
        }
        rest = rejectSendsBehindRejectedOnes(rest.subList(Math.max(1, entered), rest.size()));
      }
      chunkAwaitingWindow.clear();
    }

    private boolean awaitRoomOrMarkLaneFull(LaneSend send) {
      Refusal refusal = enterWindowOrReject(send, startNanos);
      if (refusal != null) {
        rejectedSendByFullLane.put(send.lane(), send);
        rejectsRemaining = !refusal.affectsOnlyLane();
      }
      return refusal == null;
    }

    private void numberAndOfferToLanes(List<LaneSend> entered) {
      if (!registerUnlessClosing(entered)) {
        return;
      }
      if (keyNumberAssigner == null) {
        offerToLanes(entered);
      } else {
        rejectsRemaining =
            !keyNumberAssigner.assignNumbersAndOfferToLanes(
                entered, startNanos, SendSubmitter::offerToLanes);
      }
    }

    /** Rejects the messages that must not follow a rejected one; returns the others. */
    private List<LaneSend> rejectSendsBehindRejectedOnes(List<LaneSend> sends) {
      if (!rejectsRemaining && rejectedSendByFullLane.isEmpty()) {
        return sends;
      }
      // If the topic's number of lanes has changed, later messages of a rejected key may have
      // another lane, so the rest of the batch is rejected.
      rejectsRemaining |=
          rejectedSendByFullLane.values().stream().anyMatch(LaneSend::isRoutedByOldLanes);
      List<LaneSend> others = new ArrayList<>();
      for (LaneSend send : sends) {
        if (rejectsRemaining || rejectedSendByFullLane.containsKey(send.lane())) {
          rejectSend(send, EARLIER_MESSAGE_REFUSAL);
        } else {
          others.add(send);
        }
      }
      return others;
    }
  }

  /**
   * Finds the lane of a message; false if it is rejected, as any other would be. A slow lookup
   * holds no place in the window.
   *
   * @throws TransportException if its topic cannot be looked up
   */
  private boolean assignLaneOrReject(LaneSend send, long startNanos) {
    if (topics.tryRouteWithoutLookup(send)) {
      return true;
    }
    Refusal refusal;
    try {
      refusal = admission.awaitLookupPossible(startNanos);
      if (refusal == null) {
        lookUpLaneWithRetries(send, startNanos);
        return true;
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      refusal = INTERRUPTED_REFUSAL;
    }
    rejectSend(send, refusal);
    return false;
  }

  /** Repeats a lookup that got no answer, as on a connection that was just cut. */
  private void lookUpLaneWithRetries(LaneSend send, long startNanos) throws InterruptedException {
    TransportException unanswered = null;
    for (int tries = 1; ; tries++) {
      try {
        topics.awaitLookupAndRoute(send, admission.remainingBlockTime(startNanos));
        return;
      } catch (TransportException failure) {
        if (admission.remainingBlockTime(startNanos).isZero()) {
          throw unanswered == null ? failure : unanswered; // says more than a timeout
        }
        if (failure.verdict() != Verdict.UNKNOWN || tries == MAX_LOOKUP_ATTEMPTS) {
          throw failure;
        }
        unanswered = failure;
      }
    }
  }

  /** Takes a place in the window and returns null, or rejects the message and returns why. */
  private @Nullable Refusal enterWindowOrReject(LaneSend send, long startNanos) {
    Refusal refusal;
    try {
      refusal = admission.awaitWindowEntry(send, startNanos);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      refusal = INTERRUPTED_REFUSAL;
    }
    if (refusal != null) {
      rejectSend(send, refusal);
    }
    return refusal;
  }

  private void rejectSend(LaneSend send, Refusal refusal) {
    outcomes.rejectBeforeAdmission(send, refusal.reason(), null);
  }

  /** Registers messages that have their places in the window; false if the closing rejects them. */
  private boolean registerUnlessClosing(List<LaneSend> sends) {
    for (LaneSend send : sends) {
      outcomes.registerInFlight(send);
    }
    periodicChecks.start();
    if (isAbandoningSends) {
      sends.forEach(this::abandonAtClose);
      return false;
    }
    return true;
  }

  private static void offerToLanes(List<LaneSend> sends) {
    if (sends.size() == 1) {
      sends.getFirst().lane().offer(sends.getFirst());
      return;
    }
    Map<LaneSend.OwningLane, List<LaneSend>> byLane = new LinkedHashMap<>();
    for (LaneSend send : sends) {
      if (send.isRoutedByOldLanes()) { // a later message of its key may have another lane
        sends.forEach(one -> one.lane().offer(one));
        return;
      }
      byLane.computeIfAbsent(send.lane(), _ -> new ArrayList<>()).add(send);
    }
    byLane.forEach(LaneSend.OwningLane::offer);
  }

  /** Gives up the sends in flight, which it returns, and all that enter later. */
  List<LaneSend> abandonAll() {
    isAbandoningSends = true; // before listing the open sends: any that enters later sees this
    List<LaneSend> open = outcomes.unresolvedSends();
    open.forEach(this::abandonAtClose);
    return open;
  }

  private void abandonAtClose(LaneSend send) {
    abandonSend(send, CLOSED_REASON);
  }

  /**
   * Fails a send. It is ended before its lane is asked whether it may be stored, so that the lane
   * cannot pass it to the transport in between.
   */
  void abandonSend(LaneSend send, String reason) {
    outcomes.endAsFailed(
        send, () -> send.createFailure(send.lane().outcomeAtClose(send), reason, null));
  }
}
