// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry.engine;

import io.micrometer.observation.Observation;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An observation whose handlers cannot affect the observed work: their exceptions are caught. The
 * first one in a process is logged at WARN, later ones at DEBUG. Thread-safe if the observation is.
 */
public final class Watched {
  private static final Logger log = LoggerFactory.getLogger(Watched.class);
  private static final AtomicBoolean WARNED = new AtomicBoolean();

  private final Observation observation;

  private Watched(Observation observation) {
    this.observation = observation;
  }

  /** Starts an observation; null if that failed, and the work continues without it. */
  public static @Nullable Watched start(Supplier<Observation> made) {
    try {
      return new Watched(made.get().start());
    } catch (RuntimeException | LinkageError broken) {
      log(broken);
      return null;
    }
  }

  /** Makes it the current observation of this thread, until the scope is closed. */
  public Scope open() {
    try {
      Observation.Scope scope = observation.openScope();
      return () -> quietly(scope::close);
    } catch (RuntimeException | LinkageError broken) {
      log(broken);
      return () -> {};
    }
  }

  /** Records an event. */
  public void event(Observation.Event event) {
    quietly(() -> observation.event(event));
  }

  /** Ends the observation. */
  public void stop(@Nullable Throwable failure) {
    if (failure != null) {
      quietly(() -> observation.error(failure));
    }
    quietly(observation::stop);
  }

  private static void quietly(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | LinkageError broken) {
      log(broken);
    }
  }

  private static void log(Throwable broken) {
    if (WARNED.compareAndSet(false, true)) {
      log.warn("An observation failed; the work continues, but may be missing in traces", broken);
    } else {
      log.debug("An observation failed", broken);
    }
  }

  /** While this is open, the observation is the current one of its thread. */
  @FunctionalInterface
  public interface Scope {
    /** Restores the previous observation. */
    void close();
  }
}
