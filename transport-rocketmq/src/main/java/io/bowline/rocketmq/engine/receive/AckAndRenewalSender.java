// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.group.RocketGroupMember;
import io.bowline.rocketmq.engine.receive.UnsettledMessageTracker.LeasedMessage;
import io.bowline.rocketmq.engine.receive.UnsettledMessageTracker.MessageState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.jspecify.annotations.Nullable;

/**
 * Acknowledgements and renewals in flight. The client's threads only put answers into a queue;
 * everything else happens on the polling thread.
 */
final class AckAndRenewalSender {
  private static final Duration ANSWER_WAIT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  private static final int MAX_ACKS_IN_FLIGHT = 1_000;

  /**
   * Makes a message visible practically at once. It is not zero, which some proxies treat as
   * missing.
   */
  private static final Duration MIN_INVISIBLE_TIME = Duration.ofMillis(1);

  private record RequestResult(
      LeasedMessage held,
      MessageView view,
      boolean isRenewal,
      long requestedAtNanos,
      @Nullable Throwable failure) {}

  private record UnsentAck(LeasedMessage held, MessageView view) {}

  private final RocketGroupMember member;
  private final UnsettledMessageTracker bufferedMessages;
  private final MessageLeaseTracker<LeasedMessage> leases;
  private final Queue<RequestResult> unprocessedAnswers = new ConcurrentLinkedQueue<>();

  /**
   * A queue's acknowledgements are collected until its whole batch is accepted, or until the next
   * poll.
   */
  private final Map<String, List<UnsentAck>> unsentAcksByQueue = new LinkedHashMap<>();

  private final List<LeasedMessage> acksToRetry = new ArrayList<>();
  private List<CompletableFuture<?>> acksInFlight = new ArrayList<>();
  private final List<CompletableFuture<?>> returnsInFlight = new ArrayList<>();
  private long nextAckRetryNanos;

  AckAndRenewalSender(
      RocketGroupMember member,
      UnsettledMessageTracker bufferedMessages,
      MessageLeaseTracker<LeasedMessage> leases) {
    this.member = member;
    this.bufferedMessages = bufferedMessages;
    this.leases = leases;
  }

  /** Acknowledges this message, and later ones of its batch that only waited for it. */
  void acknowledgeAccepted(LeasedMessage held) {
    for (LeasedMessage each : bufferedMessages.readyToAcknowledge(held)) {
      if (leases.isRenewing(each) && !each.inOrderedGroup) {
        // The acknowledgement waits for the renewal, whose answer contains a new handle that
        // replaces the old one.
        acksToRetry.add(each);
      } else {
        each.acknowledging = true;
        unsentAcksByQueue
            .computeIfAbsent(each.position.queue(), _ -> new ArrayList<>())
            .add(new UnsentAck(each, each.view));
      }
    }
    if (bufferedMessages.isWholeBatchAcknowledging(held)) {
      sendAcks(); // the queue delivers nothing until its batch is acknowledged
    }
  }

  /** Sends the acknowledgements that were collected, by one request for each queue. */
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  void sendAcks() {
    long now = System.nanoTime();
    for (List<UnsentAck> ofQueue : unsentAcksByQueue.values()) {
      ofQueue.removeIf(
          each -> each.held.state != MessageState.ACCEPTED || each.view != each.held.view);
      if (ofQueue.isEmpty()) {
        continue;
      }
      List<CompletableFuture<Void>> results =
          member.consumer().acknowledge(ofQueue.stream().map(UnsentAck::view).toList());
      for (int i = 0; i < results.size(); i++) {
        UnsentAck each = ofQueue.get(i);
        acksInFlight.add(
            results
                .get(i)
                .handle((_, failure) ->
                    unprocessedAnswers.add(
                        new RequestResult(each.held, each.view, false, now, failure))));
      }
    }
    unsentAcksByQueue.clear();
  }

  /** Renews the leases that are due. */
  void renewDueLeases(long now) {
    for (LeasedMessage held : leases.beginDueRenewals(now)) {
      if (held.acknowledging && !held.inOrderedGroup) {
        // A renewal would start a new lease, which the acknowledgement in flight does not end.
        leases.postponeRenewal(held, now);
        continue;
      }
      MessageView view = held.view;
      var _ =
          member
              .consumer()
              .changeInvisibleTime(view, member.invisibleTime())
              .handle((_, failure) ->
                  unprocessedAnswers.add(new RequestResult(held, view, true, now, failure)));
    }
  }

  /** The time until a failed acknowledgement is retried, in nanoseconds. */
  long nanosUntilAckRetry(long now) {
    return acksToRetry.isEmpty() ? Long.MAX_VALUE : Math.max(0, nextAckRetryNanos - now);
  }

  /** Retries failed and delayed acknowledgements. */
  void retryAcksIfDue(long now) {
    if (!acksToRetry.isEmpty() && now - nextAckRetryNanos >= 0) {
      nextAckRetryNanos = now + RETRY_DELAY.toNanos();
      List<LeasedMessage> waiting = List.copyOf(acksToRetry);
      acksToRetry.clear();
      waiting.stream()
          .filter(each -> each.state == MessageState.ACCEPTED)
          .forEach(this::acknowledgeAccepted);
    }
  }

  /** Reads the received answers, and returns the acknowledged messages. */
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  List<LeasedMessage> processAnswers() {
    List<LeasedMessage> ended = new ArrayList<>();
    for (RequestResult answer = unprocessedAnswers.poll();
        answer != null;
        answer = unprocessedAnswers.poll()) {
      if (answer.view != answer.held.view || answer.held.state == MessageState.GONE) {
        continue; // The message was redelivered with another handle, or is gone.
      }
      if (answer.isRenewal) {
        onRenewalAnswered(answer);
      } else if (answer.failure != null && isRetryable(answer.failure)) {
        answer.held.acknowledging = false;
        acksToRetry.add(answer.held);
      } else {
        if (answer.failure == null) {
          bufferedMessages.onAckConfirmed(answer.held, System.nanoTime());
        }
        bufferedMessages.remove(answer.held);
        leases.endLease(answer.held);
        ended.add(answer.held);
      }
    }
    return ended;
  }

  private void onRenewalAnswered(RequestResult answer) {
    if (answer.failure == null) {
      leases.onRenewed(answer.held, answer.requestedAtNanos);
      return;
    }
    if (answer.held.inOrderedGroup
        && (RocketErrorClassifier.isConnectionFailure(answer.failure)
            || RocketErrorClassifier.isThrottled(answer.failure))) {
      // In an ordered group the handle stays valid whether or not the renewal arrived, and a
      // proxy may be back in time.
      leases.postponeRenewal(answer.held, System.nanoTime() + RETRY_DELAY.toNanos());
      return;
    }
    leases.onRenewalFailed(answer.held);
    member.warnOncePerMinute(
        "renew",
        "The lease of {} at {} could not be renewed, so it will be redelivered: {}",
        member.topicAndGroup(),
        answer.held.position,
        RocketErrorClassifier.describe(answer.failure));
  }

  /**
   * Whether a failed acknowledgement should be retried. It is not retried after a refusal, since
   * the broker will redeliver the message.
   */
  private static boolean isRetryable(Throwable failure) {
    Throwable cause = RocketErrorClassifier.unwrap(failure);
    return !(cause instanceof ClientException)
        || RocketErrorClassifier.isThrottled(cause)
        || RocketErrorClassifier.isConnectionFailure(cause);
  }

  /**
   * Waits for the answers to the acknowledgements in flight, but only if their number has reached
   * the limit.
   */
  void awaitAcksIfTooMany() {
    acksInFlight.removeIf(CompletableFuture::isDone);
    if (acksInFlight.size() >= MAX_ACKS_IN_FLIGHT) {
      awaitAcks();
    }
  }

  /** Waits until the acknowledgements in flight are answered, within a limit. */
  void awaitAcks() {
    if (acksInFlight.isEmpty()) {
      return;
    }
    List<CompletableFuture<?>> open = acksInFlight;
    acksInFlight = new ArrayList<>();
    if (!awaitAll(open)) {
      open.stream().filter(each -> !each.isDone()).forEach(acksInFlight::add);
    }
  }

  private static boolean awaitAll(List<CompletableFuture<?>> requests) {
    try {
      CompletableFuture.allOf(requests.toArray(CompletableFuture[]::new))
          .get(ANSWER_WAIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (ExecutionException _) {
      return true; // Failures are reported in the answers.
    } catch (TimeoutException _) {
      return false;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Makes a batch visible to other members at once, and stops holding it. If a request fails, the
   * batch is delivered again when its lease ends.
   */
  void returnBatch(List<LeasedMessage> batch) {
    returnsInFlight.removeIf(CompletableFuture::isDone);
    for (LeasedMessage each : batch) {
      returnsInFlight.add(member.consumer().changeInvisibleTime(each.view, MIN_INVISIBLE_TIME));
      bufferedMessages.remove(each);
    }
  }

  /**
   * Makes all held messages visible to other members at once, after acknowledging the accepted
   * ones.
   *
   * @return how many were returned without having been processed
   */
  int flushAcksAndReleaseLeases() {
    processAnswers();
    nextAckRetryNanos = System.nanoTime();
    retryAcksIfDue(nextAckRetryNanos);
    sendAcks();
    awaitAcks();
    processAnswers();
    List<CompletableFuture<?>> changes = new ArrayList<>(returnsInFlight);
    int unprocessed = 0;
    for (LeasedMessage each : bufferedMessages.all()) {
      if (each.state != MessageState.LEASE_EXPIRED) {
        changes.add(member.consumer().changeInvisibleTime(each.view, MIN_INVISIBLE_TIME));
        unprocessed += each.state == MessageState.ACCEPTED ? 0 : 1;
      }
    }
    awaitAll(changes);
    return unprocessed;
  }
}
