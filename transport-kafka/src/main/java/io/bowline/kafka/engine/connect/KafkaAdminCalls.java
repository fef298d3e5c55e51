// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Waits for answers of Kafka's admin client. */
public final class KafkaAdminCalls {
  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private KafkaAdminCalls() {}

  /**
   * Waits for an answer.
   *
   * @param operation the operation and its target, for error messages
   * @throws TransportException by the table of verdicts; UNKNOWN if the time is over or the thread
   *     was interrupted, whose flag is set then
   */
  public static <T> T await(Future<T> answer, Duration timeout, String operation) {
    try {
      return answer.get(Math.max(0, timeout.toNanos()), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      Throwable cause = e.getCause();
      throw KafkaErrorClassifier.toTransportException(
          FailurePhase.ASKED, operation, cause == null ? e : cause);
    } catch (TimeoutException e) {
      throw KafkaErrorClassifier.toTransportException(FailurePhase.ASKED, operation, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TransportException(
          Verdict.UNKNOWN, operation + " was cut short by an interrupt of this thread.", e);
    }
  }

  /**
   * Waits for an answer about a topic, and repeats the request while the topic is reported as
   * missing: each request may go to another broker, and some learn about a new topic later than
   * others.
   */
  public static <T> T retryWhileTopicUnknown(Duration timeout, Supplier<T> request) {
    return retryWhile(UnknownTopicOrPartitionException.class::isInstance, timeout, request);
  }

  /** Waits for an answer, and repeats the request while it fails for a transient cause. */
  public static <T> T retryWhile(
      Predicate<Throwable> isTransient, Duration timeout, Supplier<T> request) {
    long end = System.nanoTime() + timeout.toNanos();
    while (true) {
      try {
        return request.get();
      } catch (TransportException e) {
        Throwable cause = e.getCause();
        if (cause == null || !isTransient.test(cause) || !pauseBeforeRetry(end)) {
          throw e;
        }
      }
    }
  }

  /**
   * Waits for the answer to a request that has its own timeout.
   *
   * @throws CompletionException with the failure; also if the thread was interrupted, whose flag is
   *     set then
   */
  public static <T> T join(Future<T> answer) {
    try {
      return answer.get();
    } catch (ExecutionException e) {
      throw new CompletionException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CompletionException(e);
    }
  }

  /** The cause of a failure that {@link KafkaFuture#whenComplete} was called with. */
  public static Throwable unwrapCause(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }

  /** Pauses briefly, and returns whether there is time for another request. */
  public static boolean pauseBeforeRetry(long deadlineNanos) {
    LockSupport.parkNanos(RETRY_DELAY_NANOS);
    return System.nanoTime() < deadlineNanos && !Thread.currentThread().isInterrupted();
  }
}
