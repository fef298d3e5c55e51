// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaFuture;

/**
 * Queries the broker while answers are missing: a producer that was logged in once does not report
 * that its login is refused now, and retries until its messages expire. Used by one thread.
 */
public final class LoginWatch {
  /** A watch that never queries the broker. */
  public static final LoginWatch NONE = new LoginWatch(() -> KafkaFuture.completedFuture(null));

  /**
   * How long an answer may be missing before the broker is queried, and the interval of queries.
   */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final Duration LONGEST_ANSWER = Duration.ofNanos(PATIENCE_NANOS);

  /** The pause after a failed query: 100 ms. */
  private static final long AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Supplier<KafkaFuture<?>> question;
  private final AtomicBoolean asking = new AtomicBoolean();
  private long lastAsked = System.nanoTime() - PATIENCE_NANOS;

  /**
   * Creates a watch that checks the login with this request.
   *
   * @param question a short request to the broker, over another connection with the same login
   */
  public LoginWatch(Supplier<KafkaFuture<?>> question) {
    this.question = question;
  }

  /**
   * Queries the broker if it is time.
   *
   * @param oldest how long the oldest send has been in flight, in nanoseconds
   * @param onTrouble receives the failure
   */
  public void checkIfDue(long oldest, long now, Consumer<Throwable> onTrouble) {
    boolean due = oldest > PATIENCE_NANOS && now - lastAsked >= PATIENCE_NANOS;
    if (!due || !asking.compareAndSet(false, true)) {
      return;
    }
    lastAsked = now;
    var unused =
        question
            .get()
            .whenComplete(
                (answer, trouble) -> {
                  asking.set(false);
                  if (trouble != null) {
                    onTrouble.accept(KafkaAnswers.cause(trouble));
                  }
                });
  }

  /** Waits until the broker answers, even with a refusal, or until this is cancelled. */
  public void awaitAnswer(BooleanSupplier unwanted) {
    while (!unwanted.getAsBoolean() && !answers()) {
      LockSupport.parkNanos(AGAIN_NANOS);
    }
  }

  private boolean answers() {
    try {
      KafkaAnswers.await(question.get(), LONGEST_ANSWER, "Asking for the brokers");
      return true;
    } catch (TransportException e) {
      return e.verdict() == Verdict.REFUSED || Thread.currentThread().isInterrupted();
    }
  }
}
