// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/** When tasks share a thread, and when they leave it. */
final class SharedThreadExecutorTest {
  private final Queue<Runnable> pool = new ArrayDeque<>();
  private final Queue<Runnable> timer = new ArrayDeque<>();
  private final Queue<Runnable> fallback = new ArrayDeque<>();
  private final List<String> done = new ArrayList<>();
  private long now;
  private final SharedThreadExecutor thread =
      new SharedThreadExecutor(pool::add, (check, _) -> timer.add(check), () -> now);
  private final Executor tasks = thread.withFallback(fallback::add);

  private void add(String name) {
    tasks.execute(() -> done.add(name));
  }

  @Test
  void collectedTasksStartTogetherAndPrecedeThoseThatTheyAdd() {
    thread.runDeferringNewTasks(() -> {
      tasks.execute(() -> add("send"));
      add("second lane");
      assertEquals(0, pool.size());
    });
    pool.remove().run();

    assertEquals(List.of("second lane", "send"), done);
    assertEquals(0, pool.size() + fallback.size());
  }

  @Test
  void tasksAvoidTheThreadOnlyWhileItIsBlocked() {
    tasks.execute(() -> {
      add("behind it");
      now += SharedThreadExecutor.MAX_WAIT_BEFORE_FALLBACK.toNanos() - 1;
      timer.remove().run();
      assertEquals(0, fallback.size());
      now++;
      timer.remove().run();
      add("meanwhile");
    });
    pool.remove().run();
    add("afterwards");
    pool.remove().run();
    fallback.forEach(Runnable::run);

    assertEquals(List.of("afterwards", "behind it", "meanwhile"), done);
  }

  @Test
  void aTaskThatThrowsStopsNoOther() {
    tasks.execute(() -> {
      throw new OutOfMemoryError();
    });
    add("next");

    assertThrows(OutOfMemoryError.class, pool.remove()::run);
    pool.remove().run();

    assertEquals(List.of("next"), done);
  }
}
