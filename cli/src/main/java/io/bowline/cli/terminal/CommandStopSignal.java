// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Ends a running command on Ctrl-C, or when the command ends itself. The process then waits until
 * the command has cleaned up. Thread-safe.
 */
public final class CommandStopSignal implements AutoCloseable {
  /**
   * How long the process waits for a command after Ctrl-C, in addition to the time that the command
   * asks for: 10 s.
   */
  private static final Duration BASE_SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);

  private final CountDownLatch stopRequested = new CountDownLatch(1);
  private final CountDownLatch commandEnded = new CountDownLatch(1);
  private final Thread shutdownHook = new Thread(this::requestStopAndWait, "bowline-stop");
  private final Runnable ctrlCAction;
  private final Duration shutdownTimeout;

  private CommandStopSignal(Runnable ctrlCAction, Duration shutdownTimeout) {
    this.ctrlCAction = ctrlCAction;
    this.shutdownTimeout = shutdownTimeout;
  }

  public static CommandStopSignal listenForCtrlC() {
    return listenForCtrlC(Duration.ZERO);
  }

  /** Creates a signal that reacts to Ctrl-C, for a command that may need this long to end. */
  public static CommandStopSignal listenForCtrlC(Duration extraShutdownTime) {
    return new CommandStopSignal(() -> {}, BASE_SHUTDOWN_TIMEOUT.plus(extraShutdownTime))
        .registerShutdownHook();
  }

  /**
   * Creates a signal that interrupts the command's thread on Ctrl-C, for a command that may need
   * this long to end.
   */
  public static CommandStopSignal interruptOnCtrlC(Thread command, Duration extraShutdownTime) {
    return new CommandStopSignal(command::interrupt, BASE_SHUTDOWN_TIMEOUT.plus(extraShutdownTime))
        .registerShutdownHook();
  }

  private CommandStopSignal registerShutdownHook() {
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    return this;
  }

  private void requestStopAndWait() {
    request();
    ctrlCAction.run();
    try {
      commandEnded.await(shutdownTimeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Asks the command to end. */
  public void request() {
    stopRequested.countDown();
  }

  /** Whether the command must end. */
  public boolean isRequested() {
    return stopRequested.getCount() == 0;
  }

  /** Waits at most this long; returns true if the command must end. */
  public boolean awaitRequest(Duration timeout) {
    try {
      return stopRequested.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  /** Notes that the command has cleaned up. */
  @Override
  public void close() {
    commandEnded.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException _) {
      // The process is already shutting down, and the running hook has just been notified.
    }
  }
}
