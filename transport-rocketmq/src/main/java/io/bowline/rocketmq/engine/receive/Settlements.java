// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import io.bowline.rocketmq.engine.connect.RocketVerdicts;
import io.bowline.rocketmq.engine.group.RocketMember;
import io.bowline.rocketmq.engine.receive.UnsettledMessages.Held;
import io.bowline.rocketmq.engine.receive.UnsettledMessages.State;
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
final class Settlements {
  private static final Duration FLUSH_WITHIN = Duration.ofSeconds(3);
  private static final Duration AGAIN_AFTER = Duration.ofMillis(200);

  private static final int MOST_FLYING = 1_000;

  /**
   * Makes a message visible practically at once. It is not zero, which some proxies treat as
   * missing.
   */
  private static final Duration VISIBLE_NOW = Duration.ofMillis(1);

  private record Answer(
      Held held, MessageView view, boolean renewal, long asked, @Nullable Throwable failure) {}

  private record Unsent(Held held, MessageView view) {}

  private final RocketMember member;
  private final UnsettledMessages heldMessages;
  private final InvisibleLeases<Held> leases;
  private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();

  /**
   * A queue's acknowledgements are collected until its whole batch is accepted, or until the next
   * poll.
   */
  private final Map<String, List<Unsent>> unsent = new LinkedHashMap<>();

  private final List<Held> again = new ArrayList<>();
  private List<CompletableFuture<?>> flying = new ArrayList<>();
  private long againAt;

  Settlements(RocketMember member, UnsettledMessages heldMessages, InvisibleLeases<Held> leases) {
    this.member = member;
    this.heldMessages = heldMessages;
    this.leases = leases;
  }

  /** Acknowledges this message, and later ones of its batch that only waited for it. */
  void accepted(Held held) {
    for (Held each : heldMessages.acknowledgeable(held)) {
      if (leases.renewing(each) && !each.ordered) {
        // The acknowledgement waits for the renewal, whose answer contains a new handle that
        // replaces the old one.
        again.add(each);
      } else {
        each.acknowledging = true;
        unsent
            .computeIfAbsent(each.place.queue(), any -> new ArrayList<>())
            .add(new Unsent(each, each.view));
      }
    }
    if (heldMessages.isBatchAccepted(held)) {
      send(); // the queue delivers nothing until its batch is acknowledged
    }
  }

  /** Sends the acknowledgements that were collected, by one request for each queue. */
  void send() {
    long now = System.nanoTime();
    for (List<Unsent> ofQueue : unsent.values()) {
      ofQueue.removeIf(each -> each.held.state != State.ACCEPTED || each.view != each.held.view);
      if (ofQueue.isEmpty()) {
        continue;
      }
      List<CompletableFuture<Void>> results =
          member.consumer().acknowledge(ofQueue.stream().map(Unsent::view).toList());
      for (int i = 0; i < results.size(); i++) {
        Unsent each = ofQueue.get(i);
        flying.add(
            results
                .get(i)
                .handle(
                    (done, failure) ->
                        answers.add(new Answer(each.held, each.view, false, now, failure))));
      }
    }
    unsent.clear();
  }

  /** Renews the leases that are due. */
  void renew(long now) {
    for (Held held : leases.due(now)) {
      if (held.acknowledging && !held.ordered) {
        // A renewal would start a new lease, which the acknowledgement in flight does not end.
        leases.postponed(held, now);
        continue;
      }
      MessageView view = held.view;
      CompletableFuture<?> unused =
          member
              .consumer()
              .changeInvisible(view, member.invisible())
              .handle((done, failure) -> answers.add(new Answer(held, view, true, now, failure)));
    }
  }

  /** The time until a failed acknowledgement is retried, in nanoseconds. */
  long untilAgain(long now) {
    return again.isEmpty() ? Long.MAX_VALUE : Math.max(0, againAt - now);
  }

  /** Retries failed and delayed acknowledgements. */
  void again(long now) {
    if (!again.isEmpty() && now - againAt >= 0) {
      againAt = now + AGAIN_AFTER.toNanos();
      List<Held> waiting = List.copyOf(again);
      again.clear();
      waiting.stream().filter(each -> each.state == State.ACCEPTED).forEach(this::accepted);
    }
  }

  /** Reads the received answers, and returns the acknowledged messages. */
  List<Held> answers() {
    List<Held> ended = new ArrayList<>();
    for (Answer answer = answers.poll(); answer != null; answer = answers.poll()) {
      if (answer.view != answer.held.view || answer.held.state == State.GONE) {
        continue; // The message was redelivered with another handle, or is gone.
      }
      if (answer.renewal) {
        renewed(answer);
      } else if (answer.failure != null && mayHelpAgain(answer.failure)) {
        answer.held.acknowledging = false;
        again.add(answer.held);
      } else {
        if (answer.failure == null) {
          heldMessages.confirmed(answer.held, System.nanoTime());
        }
        heldMessages.end(answer.held);
        leases.ended(answer.held);
        ended.add(answer.held);
      }
    }
    return ended;
  }

  private void renewed(Answer answer) {
    if (answer.failure == null) {
      leases.renewed(answer.held, answer.asked);
      return;
    }
    if (answer.held.ordered
        && (RocketVerdicts.isOfConnection(answer.failure)
            || RocketVerdicts.isTooBusy(answer.failure))) {
      // In an ordered group the handle stays valid whether or not the renewal arrived, and a
      // proxy may be back in time.
      leases.postponed(answer.held, System.nanoTime() + AGAIN_AFTER.toNanos());
      return;
    }
    leases.failed(answer.held);
    member.warn(
        "renew",
        "The lease of {} at {} could not be renewed, so it will be redelivered: {}",
        member.who(),
        answer.held.place,
        RocketVerdicts.described(answer.failure));
  }

  /**
   * An acknowledgement is not retried after a refusal, since the broker will redeliver the message.
   */
  private static boolean mayHelpAgain(Throwable failure) {
    Throwable cause = RocketVerdicts.unwrapped(failure);
    return !(cause instanceof ClientException)
        || RocketVerdicts.isTooBusy(cause)
        || RocketVerdicts.isOfConnection(cause);
  }

  /** While messages arrive, nothing waits for answers unless very many are in flight. */
  void flushIfMany() {
    flying.removeIf(CompletableFuture::isDone);
    if (flying.size() >= MOST_FLYING) {
      flush();
    }
  }

  /** Waits until the acknowledgements in flight are answered, within a limit. */
  void flush() {
    if (flying.isEmpty()) {
      return;
    }
    List<CompletableFuture<?>> open = flying;
    flying = new ArrayList<>();
    if (!answered(open)) {
      open.stream().filter(each -> !each.isDone()).forEach(flying::add);
    }
  }

  private static boolean answered(List<CompletableFuture<?>> open) {
    try {
      CompletableFuture.allOf(open.toArray(CompletableFuture[]::new))
          .get(FLUSH_WITHIN.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (ExecutionException e) {
      return true; // Failures are reported in the answers.
    } catch (TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Makes all held messages visible to other members at once, after acknowledging the accepted
   * ones.
   *
   * @return how many were returned without having been processed
   */
  int handBack() {
    answers();
    againAt = System.nanoTime();
    again(againAt);
    send();
    flush();
    answers();
    List<CompletableFuture<?>> changes = new ArrayList<>();
    int unprocessed = 0;
    for (Held each : heldMessages.all()) {
      if (each.state != State.LOST) {
        changes.add(member.consumer().changeInvisible(each.view, VISIBLE_NOW));
        unprocessed += each.state == State.ACCEPTED ? 0 : 1;
      }
    }
    answered(changes);
    return unprocessed;
  }
}
