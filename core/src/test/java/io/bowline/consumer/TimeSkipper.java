// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Provides a machine whose running clock the test puts forward, and whose timers' tasks it runs.
 */
public final class TimeSkipper {
  private final AtomicLong skippedNanos = new AtomicLong();
  private final List<Runnable> periodicTasks = new CopyOnWriteArrayList<>();
  private final Queue<DelayedTask> delayedTasks = new ConcurrentLinkedQueue<>();

  private record DelayedTask(Runnable task, Duration delay) {}

  public void skip(Duration time) {
    skippedNanos.addAndGet(time.toNanos());
  }

  public void runPeriodicTasks() {
    periodicTasks.forEach(Runnable::run);
  }

  /** Runs the tasks that were scheduled with this delay, and fails if there is none. */
  public void runTasksDelayedBy(Duration delay) {
    List<DelayedTask> due = delayedTasks.stream().filter(one -> one.delay.equals(delay)).toList();
    assertFalse(due.isEmpty(), () -> "No task is delayed by " + delay);
    due.forEach(one -> one.task.run());
  }

  public Machine machine() {
    return createProxy(
        Machine.class,
        (_, method, arguments) ->
            switch (method.getName()) {
              case "newClock" ->
                  new SteadyClock(Instant.EPOCH, () -> System.nanoTime() + skippedNanos.get());
              case "timer" -> interceptTasks(method.invoke(Machine.REAL, arguments));
              default -> method.invoke(Machine.REAL, arguments);
            });
  }

  private ScheduledExecutorService interceptTasks(Object timer) {
    return createProxy(
        ScheduledExecutorService.class,
        (_, method, arguments) -> {
          if (method.getName().equals("scheduleWithFixedDelay")) {
            periodicTasks.add((Runnable) arguments[0]);
            arguments[0] = (Runnable) () -> {};
          } else if (method.getName().equals("schedule") && arguments[0] instanceof Runnable task) {
            long nanos = ((TimeUnit) arguments[2]).toNanos((long) arguments[1]);
            delayedTasks.add(new DelayedTask(task, Duration.ofNanos(nanos)));
          }
          return method.invoke(timer, arguments);
        });
  }

  private static <T> T createProxy(Class<T> type, InvocationHandler calls) {
    return type.cast(
        Proxy.newProxyInstance(
            TimeSkipper.class.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              try {
                return calls.invoke(proxy, method, arguments);
              } catch (InvocationTargetException failure) {
                throw Objects.requireNonNull(failure.getCause());
              }
            }));
  }
}
