// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.testkit.Patience;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A simulated thread: a real thread that only runs while the one that resumed it waits. */
final class Fiber {
  /**
   * The real threads that run the fibers: as many as the simulation has fibers at once, some
   * dozens.
   */
  private static final ExecutorService CARRIER_THREADS =
      Executors.newCachedThreadPool(work -> {
        Thread thread = new Thread(work, "bowline-simulation");
        thread.setDaemon(true);
        return thread;
      });

  final SimulatedMachine machine;
  private final Runnable work;
  private final Semaphore resumeSignal = new Semaphore(0);
  private final Semaphore yieldSignal = new Semaphore(0);
  private @Nullable Thread thread;
  private boolean started;
  private @Nullable BooleanSupplier wakeCondition;
  private long currentWaitId;
  private boolean wakeScheduled;

  /** Thrown inside a simulated thread to end it when its simulated process has crashed. */
  static final class Crash extends Error {
    private static final long serialVersionUID = 1;

    Crash() {
      super("The simulated machine has crashed", null, false, false);
    }
  }

  Fiber(SimulatedMachine machine, Runnable work) {
    this.machine = machine;
    this.work = work;
  }

  /** Runs this fiber until it waits or ends. */
  void runUntilSuspended() {
    if (started) {
      resumeSignal.release();
    } else {
      started = true;
      CARRIER_THREADS.execute(this::runOnCarrierThread);
    }
    try {
      if (!yieldSignal.tryAcquire(Patience.limit().toSeconds(), TimeUnit.SECONDS)) {
        throw blockedOutsideSimulationFailure();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("The simulation was interrupted", interrupted);
    }
  }

  private IllegalStateException blockedOutsideSimulationFailure() {
    IllegalStateException stuck =
        new IllegalStateException(
            "A simulated thread of "
                + machine
                + " waits past the simulation: each wait goes through Machine");
    Thread where = thread;
    if (where != null) {
      stuck.setStackTrace(where.getStackTrace());
    }
    return stuck;
  }

  private void runOnCarrierThread() {
    thread = Thread.currentThread();
    try {
      work.run();
    } catch (Crash _) {
      // A crashed machine is like a killed process: its failure is not reported.
    } catch (Throwable failure) { // the failure is reported, and the simulation continues
      machine.onThreadFailed(failure);
    } finally {
      thread = null;
      yieldSignal.release();
    }
  }

  /**
   * Returns control to the thread that resumed this fiber, and waits until the fiber is resumed
   * again.
   */
  void suspend() {
    yieldSignal.release();
    resumeSignal.acquireUninterruptibly();
    machine.throwIfCrashed();
  }

  /**
   * Records the condition on which this fiber starts to wait, and returns an id that distinguishes
   * this wait from earlier ones.
   */
  long beginWait(BooleanSupplier condition) {
    wakeCondition = condition;
    wakeScheduled = false;
    return ++currentWaitId;
  }

  boolean isCurrentWait(long waitId) {
    return currentWaitId == waitId;
  }

  boolean canWake() {
    return !wakeScheduled && wakeCondition != null && wakeCondition.getAsBoolean();
  }

  /** Records that a wake-up of this fiber is scheduled, and returns the id of its current wait. */
  long markWakeScheduled() {
    wakeScheduled = true;
    return currentWaitId;
  }
}
