// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.CauseChain;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.transport.TransportException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Waits for a broker that does not listen yet, as during its restart. Some clients do that
 * themselves, while others fail at the first refused connection.
 */
public final class RefusedConnectRetrier {
  private static final Duration PAUSE = Duration.ofMillis(500);

  private RefusedConnectRetrier() {}

  /** Repeats an attempt while its connection is refused, and throws the last failure. */
  public static <T> T connectWithin(Duration timeout, Supplier<T> attempt) {
    long end = System.nanoTime() + timeout.toNanos();
    while (true) {
      try {
        return attempt.get();
      } catch (TransportException failure) {
        if (!CauseChain.containsAnyOf(failure, ConnectException.class)
            || end - System.nanoTime() < PAUSE.toNanos()) {
          throw failure;
        }
        try {
          Threads.pause(Machine.REAL, PAUSE);
        } catch (InterruptedException _) {
          Thread.currentThread().interrupt();
          throw failure;
        }
      }
    }
  }
}
