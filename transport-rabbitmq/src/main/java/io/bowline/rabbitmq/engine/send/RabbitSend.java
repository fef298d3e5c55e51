// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One send until its result. It waits in its lane until just before its first byte is written, and
 * is then in flight. Guarded by the lane; the thread that removes it there reports the result.
 */
public final class RabbitSend {
  private static final byte[] NO_BODY = new byte[0];
  private static final PublishRoute ROUTE_NOT_CHOSEN = new PublishRoute("", List.of(), false);

  private final Outgoing message;
  private final long acceptedAtNanos;
  private final BooleanSupplier withdrawn;
  private final CompletableFuture<Receipt> outcome = new CompletableFuture<>();

  /**
   * The limit that this send counts against. Null in a placeholder, whose result is already
   * reported.
   */
  private final @Nullable OutstandingSendLimit outstandingLimit;

  private PublishRoute route = ROUTE_NOT_CHOSEN;
  private long confirmNumber;
  private long writeSequence;
  private @Nullable ReturnReason returnReason;

  /** Why the broker returned a message. */
  record ReturnReason(int code, String text) {}

  /**
   * Creates a send that {@code outstandingLimit} accepted, at this time of {@link System#nanoTime}.
   */
  RabbitSend(
      Outgoing message,
      long now,
      @Nullable OutstandingSendLimit outstandingLimit,
      BooleanSupplier withdrawn) {
    this.withdrawn = withdrawn;
    this.message = message;
    this.acceptedAtNanos = now;
    this.outstandingLimit = outstandingLimit;
  }

  Outgoing message() {
    return message;
  }

  boolean isWithdrawn() {
    return withdrawn.getAsBoolean();
  }

  /** Sets the message's route, before it is written. */
  void setRoute(PublishRoute chosen) {
    route = chosen;
  }

  PublishRoute route() {
    return route;
  }

  /** When the send was accepted, by {@link System#nanoTime}. */
  long acceptedAtNanos() {
    return acceptedAtNanos;
  }

  public CompletableFuture<Receipt> outcome() {
    return outcome;
  }

  /** Marks the send as in flight, before its first byte is written. */
  void markInFlight(long number, long sequence) {
    this.confirmNumber = number;
    this.writeSequence = sequence;
  }

  /** The message's number on its channel, which the broker's answer names. */
  long confirmNumber() {
    return confirmNumber;
  }

  /** The message's position among the writes of all channels. */
  long writeSequence() {
    return writeSequence;
  }

  /**
   * A copy without a body, which takes this send's place after a timeout until the broker answers.
   */
  RabbitSend toTimedOutPlaceholder() {
    Outgoing address =
        new Outgoing(message.messageId(), message.topic(), message.lane(), null, Map.of(), NO_BODY);
    RabbitSend placeholder = new RabbitSend(address, acceptedAtNanos, null, () -> false);
    placeholder.markInFlight(confirmNumber, writeSequence);
    placeholder.route = route;
    placeholder.returnReason = returnReason;
    return placeholder;
  }

  boolean isTimedOutPlaceholder() {
    return outstandingLimit == null;
  }

  /**
   * Records that the broker returned the message as undeliverable. Called on the thread that reads
   * the confirm afterwards.
   */
  void markReturned(ReturnReason why) {
    returnReason = why;
  }

  @Nullable ReturnReason returnReason() {
    return returnReason;
  }

  public void confirm() {
    releaseOutstanding();
    outcome.complete(new Receipt(message.messageId(), message.topic(), message.lane(), ""));
  }

  void fail(TransportException failure) {
    releaseOutstanding();
    outcome.completeExceptionally(failure);
  }

  /**
   * Frees this send's part of the limit. That does not depend on the future's state, because the
   * caller may cancel the future.
   */
  private void releaseOutstanding() {
    if (outstandingLimit != null) {
      outstandingLimit.release(message.body().length);
    }
  }
}
