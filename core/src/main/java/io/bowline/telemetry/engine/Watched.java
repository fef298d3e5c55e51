// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry.engine;

import io.bowline.engine.machine.TracingAgent;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An observation whose handlers cannot affect the observed work: their exceptions are caught. The
 * first one in a process is logged at WARN, later ones at DEBUG. Under the OpenTelemetry Java agent
 * it is a span too. Thread-safe if the observation is.
 */
public final class Watched {
  private static final Logger log = LoggerFactory.getLogger(Watched.class);
  private static final AtomicBoolean FIRST_FAILURE_LOGGED = new AtomicBoolean();

  /**
   * The observation registry that is used if the user has none; null unless the OpenTelemetry Java
   * agent is active.
   */
  public static final @Nullable ObservationRegistry AGENT_FALLBACK_REGISTRY =
      TracingAgent.isActive() ? newFallbackRegistry() : null;

  private final Observation observation;
  private final @Nullable OpenTelemetryAgentSpan agentSpan;

  private Watched(Observation observation) {
    this.observation = observation;
    this.agentSpan =
        TracingAgent.isActive() ? OpenTelemetryAgentSpan.start(observation.getContext()) : null;
  }

  /**
   * Creates the observation registry for a user who has none. It gets a handler, since a registry
   * without one would create no observations.
   */
  private static ObservationRegistry newFallbackRegistry() {
    ObservationRegistry registry = ObservationRegistry.create();
    registry.observationConfig().observationHandler(_ -> true);
    return registry;
  }

  /** Starts an observation; null if that failed, and the work continues without it. */
  public static @Nullable Watched start(Supplier<Observation> factory) {
    try {
      Observation observation = factory.get();
      if (!TracingAgent.isActive() || !(observation.getContext() instanceof ReceiverContext)) {
        return new Watched(observation.start());
      }
      TracingAgent.Scope scope = TracingAgent.detach(); // a tracer may keep the current context
      try {
        return new Watched(observation.start());
      } finally {
        scope.close();
      }
    } catch (RuntimeException | LinkageError broken) {
      logFailure(broken);
      return null;
    }
  }

  /** Makes this observation the current one of the thread, until the scope is closed. */
  public Scope openScope() {
    if (!TracingAgent.isActive()) {
      return openMicrometerScope();
    }
    TracingAgent.Scope outer = agentSpan == null ? TracingAgent.detach() : agentSpan.openScope();
    Scope inner = openMicrometerScope();
    return () -> {
      inner.close();
      outer.close();
    };
  }

  private Scope openMicrometerScope() {
    try {
      Observation.Scope scope = observation.openScope();
      return () -> runLoggingFailure(scope::close);
    } catch (RuntimeException | LinkageError broken) {
      logFailure(broken);
      return () -> {};
    }
  }

  public void recordEvent(Observation.Event event) {
    runLoggingFailure(() -> observation.event(event));
    if (agentSpan != null) {
      runLoggingFailure(() -> agentSpan.addEvent(event));
    }
  }

  /** Ends the observation. */
  public void stop(@Nullable Throwable failure) {
    if (failure != null) {
      runLoggingFailure(() -> observation.error(failure));
    }
    runLoggingFailure(observation::stop);
    if (agentSpan != null) {
      runLoggingFailure(() -> agentSpan.end(failure));
    }
  }

  static void runLoggingFailure(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | LinkageError broken) {
      logFailure(broken);
    }
  }

  static void logFailure(Throwable failure) {
    if (FIRST_FAILURE_LOGGED.compareAndSet(false, true)) {
      log.warn("An observation failed; the work continues, but may be missing in traces", failure);
    } else {
      log.debug("An observation failed", failure);
    }
  }

  /** While this is open, the observation is the current one of its thread. */
  @FunctionalInterface
  public interface Scope {
    /** Restores the previous observation. */
    void close();
  }
}
