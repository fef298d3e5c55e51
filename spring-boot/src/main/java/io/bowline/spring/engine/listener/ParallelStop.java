// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import java.util.List;
import java.util.function.Consumer;

/** Stops listeners or consumers at the same time, since each waits for its handlers. */
public final class ParallelStop {
  private ParallelStop() {}

  public static <T> void of(List<T> all, Consumer<T> stop) {
    List<Thread> closing =
        all.stream().map(one -> new Thread(() -> stop.accept(one), "bowline-stop")).toList();
    closing.forEach(Thread::start);
    for (Thread one : closing) {
      try {
        one.join();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
