// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.machine;

import io.opentelemetry.context.Context;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Limits what the OpenTelemetry Java agent traces; without the agent, it does nothing.
 *
 * <p>The agent takes the trace from the current thread, and passes it on to the tasks that this
 * thread submits. Bowline's threads work for many requests, and one sender's thread may pass on the
 * message of another. So the agent is suppressed there, and Bowline makes the spans of a message
 * itself. Thread-safe.
 */
public final class TracingAgent {
  private static final Scope NO_OP_SCOPE = () -> {};
  private static final @Nullable AgentContextSwitcher AGENT_CONTEXTS = findAgentContexts();

  /** A change of the thread's context. */
  @FunctionalInterface
  public interface Scope {
    /** Restores the previous context. */
    void close();
  }

  private TracingAgent() {}

  /**
   * Whether the OpenTelemetry Java agent is attached, and can be reached through OpenTelemetry's
   * API.
   */
  public static boolean isActive() {
    return AGENT_CONTEXTS != null;
  }

  /** Leaves the current trace. Until the scope is closed, the agent makes no spans or headers. */
  public static Scope suppress() {
    return AGENT_CONTEXTS == null ? NO_OP_SCOPE : AGENT_CONTEXTS.suppressTracing();
  }

  /** Leaves the current trace, and ends any suppression, until the scope is closed. */
  public static Scope detach() {
    return AGENT_CONTEXTS == null ? NO_OP_SCOPE : AGENT_CONTEXTS.leaveCurrentTrace();
  }

  /** Wraps a task of Bowline's own so that it runs within {@link #suppress}. */
  public static Runnable suppressed(Runnable task) {
    return AGENT_CONTEXTS == null ? task : () -> runInScope(suppress(), task);
  }

  /** Wraps a task with user code so that it runs within {@link #detach}. */
  public static Runnable detached(Runnable task) {
    return AGENT_CONTEXTS == null ? task : () -> runInScope(detach(), task);
  }

  private static void runInScope(Scope scope, Runnable task) {
    try {
      task.run();
    } finally {
      scope.close();
    }
  }

  private static @Nullable AgentContextSwitcher findAgentContexts() {
    try {
      Class.forName("io.opentelemetry.javaagent.OpenTelemetryAgent", false, null);
    } catch (ClassNotFoundException | LinkageError _) {
      return null;
    }
    try {
      return new AgentContextSwitcher();
    } catch (ReflectiveOperationException | RuntimeException | LinkageError unusable) {
      LoggerFactory.getLogger(TracingAgent.class)
          .warn(
              "The OpenTelemetry Java agent is attached, but Bowline cannot reach it ({}). Handlers"
                  + " will be in no trace or in that of another request, and polls will make"
                  + " spans. Add the dependency io.opentelemetry:opentelemetry-api, 1.44 or later,"
                  + " and keep the agent's instrumentation opentelemetry-api enabled",
              unusable.toString());
      return null;
    }
  }

  /**
   * Switches the thread's OpenTelemetry context. The class is loaded only under the agent, since
   * OpenTelemetry's API is optional.
   */
  private static final class AgentContextSwitcher {
    private final Context suppressingContext;

    AgentContextSwitcher() throws ReflectiveOperationException {
      if (!Context.current().getClass().getName().startsWith("io.opentelemetry.javaagent.")) {
        throw new IllegalStateException("the agent has not instrumented OpenTelemetry's API");
      }
      AtomicReference<Context> seen = new AtomicReference<>();
      Method suppress =
          loadInstrumentationUtil().getMethod("suppressInstrumentation", Runnable.class);
      Scope scope = leaveCurrentTrace();
      try {
        suppress.invoke(null, (Runnable) () -> seen.set(Context.current()));
      } finally {
        scope.close();
      }
      suppressingContext = Objects.requireNonNull(seen.get());
    }

    /** The class with which exporters keep the agent from tracing their own requests. */
    private static Class<?> loadInstrumentationUtil() throws ClassNotFoundException {
      try {
        return Class.forName("io.opentelemetry.api.impl.InstrumentationUtil");
      } catch (ClassNotFoundException _) {
        return Class.forName("io.opentelemetry.api.internal.InstrumentationUtil");
      }
    }

    Scope suppressTracing() {
      return makeCurrent(suppressingContext);
    }

    Scope leaveCurrentTrace() {
      return makeCurrent(Context.root());
    }

    @SuppressWarnings("MustBeClosedChecker") // the caller closes the scope
    private static Scope makeCurrent(Context context) {
      return context.makeCurrent()::close;
    }
  }
}
