// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Ends a running command on Ctrl-C, or when the command ends itself. The process then waits until
 * the command has cleaned up. Thread-safe.
 */
public final class Stop implements AutoCloseable {
  /** The longest wait after Ctrl-C: 10 s. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

  private final CountDownLatch asked = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private final Thread atExit = new Thread(this::endOrderly, "bowline-stop");
  private final Runnable signal;
  private final Duration patience;

  private Stop(Runnable signal, Duration patience) {
    this.signal = signal;
    this.patience = patience;
  }

  public static Stop atInterrupt() {
    return atInterrupt(Duration.ZERO);
  }

  /** Creates a stop that reacts to Ctrl-C, for a command that may need this long to end. */
  public static Stop atInterrupt(Duration longest) {
    return new Stop(() -> {}, DRAIN_TIMEOUT.plus(longest)).registered();
  }

  /**
   * Creates a stop that interrupts the command's thread on Ctrl-C, for a command that may need this
   * long to end.
   */
  public static Stop interrupting(Thread command, Duration longest) {
    return new Stop(command::interrupt, DRAIN_TIMEOUT.plus(longest)).registered();
  }

  private Stop registered() {
    Runtime.getRuntime().addShutdownHook(atExit);
    return this;
  }

  private void endOrderly() {
    ask();
    signal.run();
    try {
      ended.await(patience.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Asks the command to end. */
  public void ask() {
    asked.countDown();
  }

  /** Whether the command must end. */
  public boolean isAsked() {
    return asked.getCount() == 0;
  }

  /** Waits at most this long; returns true if the command must end. */
  public boolean isAsked(Duration within) {
    try {
      return asked.await(within.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  /** Notes that the command has cleaned up. */
  @Override
  public void close() {
    ended.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException ending) {
      // The process is already shutting down, and the running hook has just been notified.
    }
  }
}
