// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import io.bowline.engine.Durations;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.UnitOfWork;
import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendException;
import io.bowline.producer.SendResult;
import io.bowline.transport.Receipt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The direct sends of one transaction. They leave just before its commit, which waits for their
 * confirms, and a rollback drops them. For the thread of the transaction.
 */
public final class StagedSends implements UnitOfWork.StagedWork {
  private static final Logger log = LoggerFactory.getLogger(StagedSends.class);

  /** The commit holds its locks and its connection meanwhile. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(10);

  static final int MAX_MESSAGES = 1_000;
  private static final long MAX_BODY_BYTES = 16L << 20;

  private static final ScopedValue<Boolean> IS_OUTSIDE = ScopedValue.newInstance();

  private final List<StagedMessage> waiting = new ArrayList<>();

  /** The messages that have left, or may have. */
  private final List<StagedMessage> sent = new ArrayList<>();

  private StagedSends() {}

  /** Runs code whose sends leave at once. */
  public static <T extends @Nullable Object> T runOutsideTransaction(Supplier<T> sends) {
    return ScopedValue.where(IS_OUTSIDE, true).call(sends::get);
  }

  /** The transaction that a direct send of the calling thread joins. */
  public static Optional<UnitOfWork> findTransaction() {
    return IS_OUTSIDE.isBound() ? Optional.empty() : UnitOfWork.current();
  }

  /**
   * Runs a step of a send. If it throws, the transaction that the send would join cannot commit.
   */
  public static <T> T runOrForbidCommit(Supplier<T> step) {
    try {
      return step.get();
    } catch (RuntimeException refusal) {
      findTransaction().ifPresent(unit -> unit.forbidCommit(refusal));
      throw refusal;
    }
  }

  /**
   * Stages messages for the commit.
   *
   * @param prepare applies interceptors, while the caller's context is there, and may refuse
   * @throws IllegalStateException if the transaction has staged too much
   */
  public static List<Receipt> stage(
      UnitOfWork unit,
      CommitSender sender,
      List<Message> messages,
      UnaryOperator<Message> prepare,
      Supplier<String> newId) {
    StagedSends all = unit.findOrAttach(StagedSends.class, StagedSends::new);
    return runOrForbidCommit(
        () -> messages.stream().map(message -> all.add(sender, message, prepare, newId)).toList());
  }

  /** The receipt of a message that has joined a transaction. */
  public static Receipt receiptAwaitingCommit(String id, String topic) {
    return new Receipt(id, topic, -1, "");
  }

  private Receipt add(
      CommitSender sender, Message given, UnaryOperator<Message> prepare, Supplier<String> newId) {
    Message prepared = prepare.apply(given);
    long bytes = waiting.stream().mapToLong(one -> one.prepared().body().length).sum();
    if (waiting.size() == MAX_MESSAGES
        || (!waiting.isEmpty() && bytes + prepared.body().length > MAX_BODY_BYTES)) {
      throw new IllegalStateException(
          "Nothing was sent to topic %s, since a transaction holds at most %d direct sends or 16 MiB until its commit. Append its messages to an outbox, or commit more often"
              .formatted(LogSafeText.formatName(given.topic()), MAX_MESSAGES));
    }
    String id =
        prepared.id().or(() -> UncommittedSends.findId(sender, given, waiting)).orElseGet(newId);
    waiting.add(new StagedMessage(sender, given, prepared.id(id)));
    return receiptAwaitingCommit(id, prepared.topic());
  }

  @Override
  public int size() {
    return waiting.size();
  }

  @Override
  public void truncate(int size) {
    waiting.subList(Math.min(size, waiting.size()), waiting.size()).clear();
  }

  @Override
  public void moveTo(UnitOfWork enclosing) {
    enclosing.findOrAttach(StagedSends.class, StagedSends::new).waiting.addAll(waiting);
    waiting.clear();
  }

  /** The messages of one sender leave together, as long as no other's lie between them. */
  @Override
  public void complete(Optional<Duration> timeLeft) {
    if (waiting.isEmpty()) {
      return;
    }
    Duration limit = Durations.min(timeLeft.orElse(MAX_WAIT), MAX_WAIT);
    SteadyClock elapsed = Machine.REAL.newClock();
    while (!waiting.isEmpty()) {
      CommitSender sender = waiting.getFirst().sender();
      List<StagedMessage> run =
          waiting.stream().takeWhile(one -> one.sender().equals(sender)).toList();
      Duration left = limit.minusNanos(elapsed.nanos());
      if (!left.isPositive()) {
        String reason = "A message was not sent, since its transaction has no time left";
        throw new SendException(Outcome.REJECTED, run.getFirst().id(), 0, reason, null);
      }
      waiting.subList(0, run.size()).clear();
      send(run, sender, left);
    }
  }

  private void send(List<StagedMessage> run, CommitSender sender, Duration timeout) {
    List<SendResult> results =
        sender.sendAndAwait(run.stream().map(StagedMessage::prepared).toList(), timeout);
    for (int i = 0; i < run.size(); i++) {
      if (results.get(i).outcome() != Outcome.REJECTED) {
        sent.add(run.get(i));
      }
    }
    for (SendResult result : results) {
      if (result.failure().isPresent()) {
        throw result.failure().get();
      }
    }
  }

  @Override
  public void onTransactionEnded(boolean isCommitted) {
    if (isCommitted) {
      sendLateMessages();
      UncommittedSends.recordCommitted(sent);
    } else {
      UncommittedSends.recordUncommitted(sent);
    }
    waiting.clear();
    sent.clear();
  }

  /** A framework's callback can send after the last step of the commit that Bowline sees. */
  private void sendLateMessages() {
    try {
      complete(Optional.empty());
    } catch (RuntimeException failure) {
      log.error(
          "A transaction is committed, but a message that was sent during its commit is not"
              + " confirmed. Send before the commit begins, or append to an outbox",
          failure);
    }
  }
}
