// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The clock, the random source and the order of events of a simulation. Code that may wait runs on
 * a {@link Fiber}, a separate thread, but only one of all threads runs at a time, and this class
 * selects it, so that everything depends on the seed. Time only passes while no thread runs.
 */
final class VirtualTimeScheduler {
  /** The longest time for a thread to start or continue: 200 µs. */
  private static final int MAX_THREAD_SWITCH_NANOS = 200_000;

  private final Random random;
  private final PriorityQueue<ScheduledEvent> scheduledEvents =
      new PriorityQueue<>(
          Comparator.comparingLong(ScheduledEvent::dueNanos)
              .thenComparingLong(ScheduledEvent::schedulingOrder));
  private final List<Fiber> waitingFibers = new ArrayList<>();

  /** The events that have become due on each frozen machine. */
  private final Map<SimulatedMachine, List<ScheduledEvent>> dueEventsByFrozenMachine =
      new HashMap<>();

  private @Nullable Fiber runningFiber;
  private long nowNanos;
  private long nextEventNumber;

  private record ScheduledEvent(
      long dueNanos, long schedulingOrder, SimulatedMachine machine, Runnable task) {}

  VirtualTimeScheduler(long seed) {
    // Random's first number is nearly the same for neighbouring seeds, so the seed is mixed.
    random = new Random(new SplittableRandom(seed).nextLong());
  }

  /** Whether the caller is a simulated thread, and not a task of a timer. */
  boolean isCalledOnFiber() {
    return runningFiber != null;
  }

  long nowNanos() {
    return nowNanos;
  }

  Random random() {
    return random;
  }

  /** A random duration up to this many milliseconds. */
  Duration randomDurationUpTo(int maxMillis) {
    return Duration.ofNanos((long) (random.nextDouble() * maxMillis * 1_000_000));
  }

  /** Randomly returns true with this probability. */
  boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  /**
   * Runs a task after a delay, unless its machine has crashed by then. The task must never wait.
   */
  void schedule(SimulatedMachine machine, Duration delay, Runnable task) {
    scheduledEvents.add(
        new ScheduledEvent(
            nowNanos + Math.max(0, delay.toNanos()), nextEventNumber++, machine, task));
  }

  /** Starts a simulated thread on a machine. */
  void startFiber(SimulatedMachine machine, Runnable work) {
    schedule(machine, randomThreadSwitchDelay(), () -> resumeFiber(new Fiber(machine, work)));
  }

  private Duration randomThreadSwitchDelay() {
    return Duration.ofNanos(random.nextInt(MAX_THREAD_SWITCH_NANOS));
  }

  /**
   * Lets other threads run until the condition is true, at most this long; returns whether it is.
   * Called on a fiber.
   */
  boolean await(BooleanSupplier condition, Duration timeout) {
    Fiber me = runningFiber;
    if (me == null) {
      throw new IllegalStateException("What is no fiber cannot wait");
    }
    me.machine.throwIfCrashed();
    if (condition.getAsBoolean()) {
      return true;
    }
    long wait = me.beginWait(condition);
    waitingFibers.add(me);
    if (timeout.compareTo(Duration.ofDays(1)) < 0) {
      schedule(me.machine, timeout, () -> wakeIfStillWaiting(me, wait));
    }
    runningFiber = null;
    me.suspend();
    return condition.getAsBoolean();
  }

  private void wakeIfStillWaiting(Fiber fiber, long waitId) {
    if (fiber.isCurrentWait(waitId) && waitingFibers.remove(fiber)) {
      resumeFiber(fiber);
    }
  }

  private void resumeFiber(Fiber fiber) {
    Fiber before = runningFiber;
    runningFiber = fiber;
    fiber.runUntilSuspended();
    runningFiber = before;
  }

  /**
   * Crashes a simulated process at once: its threads end where they wait, and its scheduled tasks
   * never run.
   */
  void crash(SimulatedMachine machine) {
    machine.alive = false;
    for (Fiber fiber : List.copyOf(waitingFibers)) {
      if (fiber.machine == machine && waitingFibers.remove(fiber)) {
        resumeFiber(fiber); // the fiber leaves its wait by throwing Crash
      }
    }
  }

  /** Stops the threads and timers of a machine, while its clock goes on. */
  void freeze(SimulatedMachine machine) {
    dueEventsByFrozenMachine.putIfAbsent(machine, new ArrayList<>());
  }

  /** Continues a machine if it is frozen. */
  void thaw(SimulatedMachine machine) {
    List<ScheduledEvent> due = dueEventsByFrozenMachine.remove(machine);
    if (due != null) {
      due.forEach(event -> schedule(machine, randomThreadSwitchDelay(), event.task));
    }
  }

  boolean isFrozen(SimulatedMachine machine) {
    return dueEventsByFrozenMachine.containsKey(machine);
  }

  /** Whether a thread of this machine waits. */
  boolean hasWaitingThreads(SimulatedMachine machine) {
    return waitingFibers.stream().anyMatch(fiber -> fiber.machine == machine);
  }

  /**
   * Runs scheduled events until the condition is true or the timeout has passed in virtual time,
   * and returns whether it is true. A simulated thread must not call this.
   */
  boolean runUntil(BooleanSupplier condition, Duration timeout) {
    long end = nowNanos + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      ScheduledEvent next = scheduledEvents.peek();
      if (next == null || next.dueNanos > end) {
        nowNanos = end;
        return false;
      }
      scheduledEvents.remove();
      nowNanos = next.dueNanos;
      List<ScheduledEvent> held = dueEventsByFrozenMachine.get(next.machine);
      if (held != null) {
        held.add(next);
      } else if (next.machine.alive) {
        next.task.run();
        scheduleWakeOfReadyFibers();
      }
    }
    return true;
  }

  private void scheduleWakeOfReadyFibers() {
    for (Fiber fiber : waitingFibers) {
      if (fiber.canWake()) {
        long wait = fiber.markWakeScheduled();
        schedule(fiber.machine, randomThreadSwitchDelay(), () -> wakeIfStillWaiting(fiber, wait));
      }
    }
  }
}
