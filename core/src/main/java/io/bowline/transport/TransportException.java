// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A failure of a broker or the connection to it. The message says what was tried, on what, what was
 * seen and what to do; the {@linkplain #verdict() verdict} says what the failure proves about a
 * send.
 */
public final class TransportException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Verdict verdict;
  private final boolean causedByMessage;
  private final boolean unroutable;

  /** A failure with an exception of the client as its cause, or null. */
  public TransportException(Verdict verdict, String message, @Nullable Throwable cause) {
    this(verdict, message, cause, false, false);
  }

  private TransportException(
      Verdict verdict,
      String message,
      @Nullable Throwable cause,
      boolean causedByMessage,
      boolean unroutable) {
    super(message, cause);
    this.verdict = verdict;
    this.causedByMessage = causedByMessage;
    this.unroutable = unroutable;
  }

  /**
   * A send that is {@link Verdict#REFUSED} for a fault of this message itself, such as its size or
   * an invalid header. Not for the fault of its topic, of the login, or of another message.
   *
   * @param cause an exception of the client, or null
   */
  public static TransportException ofMessage(String message, @Nullable Throwable cause) {
    return new TransportException(Verdict.REFUSED, message, cause, true, false);
  }

  /**
   * As {@link #ofMessage}, for a message whose tag the broker routes to no queue. That can change
   * at the broker, so an outbox tries such a message again from time to time.
   */
  public static TransportException unroutable(String message) {
    return new TransportException(Verdict.REFUSED, message, null, true, true);
  }

  /** A failure without a cause. */
  public TransportException(Verdict verdict, String message) {
    this(verdict, message, null);
  }

  /**
   * The failure inside the wrappers of a future; other exceptions are wrapped with {@link
   * Verdict#UNKNOWN}.
   */
  public static TransportException of(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause instanceof TransportException known
        ? known
        : new TransportException(Verdict.UNKNOWN, "The transport failed: " + cause, cause);
  }

  /** What the failure proves about the message that was being sent. */
  public Verdict verdict() {
    return verdict;
  }

  /**
   * Whether the message was refused for a fault of its own, so that other messages of its topic can
   * still be sent. Only such a failure parks a message of an outbox.
   */
  public boolean isOfMessage() {
    return causedByMessage;
  }

  /** Whether the message was refused only because the broker has no route for its tag. */
  public boolean isUnroutable() {
    return unroutable;
  }
}
