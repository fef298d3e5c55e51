// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** Waits that an interrupt does not end; the interrupt flag is restored afterwards. */
final class Uninterrupted {
  private Uninterrupted() {}

  static <T> T get(Future<T> future) throws ExecutionException {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return future.get();
        } catch (InterruptedException later) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
