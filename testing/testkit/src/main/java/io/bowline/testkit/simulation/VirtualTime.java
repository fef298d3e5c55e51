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
final class VirtualTime {
  /** The longest time for a thread to start or continue: 200 µs. */
  private static final int SWITCH_NANOS = 200_000;

  private final Random random;
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::number));
  private final List<Fiber> waiting = new ArrayList<>();

  /** The events that have become due on each frozen machine. */
  private final Map<SimulatedMachine, List<Event>> frozen = new HashMap<>();

  private @Nullable Fiber running;
  private long now;
  private long numbers;

  private record Event(long at, long number, SimulatedMachine machine, Runnable task) {}

  VirtualTime(long seed) {
    // Random's first number is nearly the same for neighbouring seeds, so the seed is mixed.
    random = new Random(new SplittableRandom(seed).nextLong());
  }

  /** Whether the caller is a simulated thread, and not a task of a timer. */
  boolean canWait() {
    return running != null;
  }

  long nanos() {
    return now;
  }

  Random random() {
    return random;
  }

  /** A random duration up to this many milliseconds. */
  Duration upTo(int millis) {
    return Duration.ofNanos((long) (random.nextDouble() * millis * 1_000_000));
  }

  /** Randomly returns true with this probability. */
  boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  /**
   * Runs a task after a delay, unless its machine has crashed by then. The task must never wait.
   */
  void after(SimulatedMachine machine, Duration delay, Runnable task) {
    events.add(new Event(now + Math.max(0, delay.toNanos()), numbers++, machine, task));
  }

  /** Starts a simulated thread on a machine. */
  void begin(SimulatedMachine machine, Runnable work) {
    after(machine, soon(), () -> resume(new Fiber(machine, work)));
  }

  private Duration soon() {
    return Duration.ofNanos(random.nextInt(SWITCH_NANOS));
  }

  /**
   * Lets other threads run until the condition is true, at most this long; returns whether it is.
   * Called on a fiber.
   */
  boolean await(BooleanSupplier until, Duration longest) {
    Fiber me = running;
    if (me == null) {
      throw new IllegalStateException("What is no fiber cannot wait");
    }
    me.machine.checkAlive();
    if (until.getAsBoolean()) {
      return true;
    }
    long wait = me.waitFor(until);
    waiting.add(me);
    if (longest.compareTo(Duration.ofDays(1)) < 0) {
      after(me.machine, longest, () -> wake(me, wait));
    }
    running = null;
    me.pass();
    return until.getAsBoolean();
  }

  private void wake(Fiber fiber, long wait) {
    if (fiber.isIn(wait) && waiting.remove(fiber)) {
      resume(fiber);
    }
  }

  private void resume(Fiber fiber) {
    Fiber before = running;
    running = fiber;
    fiber.run();
    running = before;
  }

  /** Crashes a machine at its present point. */
  void crash(SimulatedMachine machine) {
    machine.alive = false;
    for (Fiber fiber : List.copyOf(waiting)) {
      if (fiber.machine == machine && waiting.remove(fiber)) {
        resume(fiber); // the fiber leaves its wait by throwing Crash
      }
    }
  }

  /** Stops the threads and timers of a machine, while its clock goes on. */
  void freeze(SimulatedMachine machine) {
    frozen.putIfAbsent(machine, new ArrayList<>());
  }

  /** Continues a machine if it is frozen. */
  void thaw(SimulatedMachine machine) {
    List<Event> due = frozen.remove(machine);
    if (due != null) {
      due.forEach(event -> after(machine, soon(), event.task));
    }
  }

  boolean isFrozen(SimulatedMachine machine) {
    return frozen.containsKey(machine);
  }

  /** Whether a thread of this machine waits. */
  boolean hasThreads(SimulatedMachine machine) {
    return waiting.stream().anyMatch(fiber -> fiber.machine == machine);
  }

  /**
   * Continues until the condition is true, at most this long; returns whether it is. Not called on
   * a fiber.
   */
  boolean run(BooleanSupplier until, Duration longest) {
    long end = now + longest.toNanos();
    while (!until.getAsBoolean()) {
      Event next = events.peek();
      if (next == null || next.at > end) {
        now = end;
        return false;
      }
      events.remove();
      now = next.at;
      List<Event> held = frozen.get(next.machine);
      if (held != null) {
        held.add(next);
      } else if (next.machine.alive) {
        next.task.run();
        wakeRunnable();
      }
    }
    return true;
  }

  private void wakeRunnable() {
    for (Fiber fiber : waiting) {
      if (fiber.mayGoOn()) {
        long wait = fiber.woken();
        after(fiber.machine, soon(), () -> wake(fiber, wait));
      }
    }
  }
}
