// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry.engine;

import io.bowline.engine.machine.TracingAgent;
import io.micrometer.observation.Observation;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The span of an observation in the OpenTelemetry Java agent. Loaded only if {@link
 * TracingAgent#isActive}. Thread-safe.
 */
final class OpenTelemetryAgentSpan {
  private static final Tracer TRACER = GlobalOpenTelemetry.getTracer("io.bowline");
  private static final TextMapPropagator PROPAGATOR =
      GlobalOpenTelemetry.getPropagators().getTextMapPropagator();
  private static final TextMapGetter<Map<?, ?>> HEADER_GETTER = new HeaderGetter();

  private final Observation.Context observationContext;
  private final Span span;
  private final Context traceContext;

  private OpenTelemetryAgentSpan(
      Observation.Context observationContext, SpanKind kind, Context parent) {
    this.observationContext = observationContext;
    this.span = TRACER.spanBuilder(spanName()).setSpanKind(kind).setParent(parent).startSpan();
    this.traceContext = parent.with(span);
  }

  /**
   * Starts the span of a sender in the thread's trace, and that of a receiver in the trace of its
   * message. Null if the observation is disabled, or has a span already.
   */
  static @Nullable OpenTelemetryAgentSpan start(Observation.Context observed) {
    if (MicrometerSpanDetector.hasSpan(observed)) {
      return null;
    }
    if (observed instanceof SenderContext<?> sender) {
      OpenTelemetryAgentSpan started =
          new OpenTelemetryAgentSpan(observed, SpanKind.PRODUCER, Context.current());
      started.injectTraceHeaders(sender);
      return started;
    }
    if (observed instanceof ReceiverContext<?> receiver
        && receiver.getCarrier() instanceof Map<?, ?> headers) {
      Context parent = PROPAGATOR.extract(Context.root(), headers, HEADER_GETTER);
      return new OpenTelemetryAgentSpan(observed, SpanKind.CONSUMER, parent);
    }
    return null;
  }

  private <C> void injectTraceHeaders(SenderContext<C> sender) {
    PROPAGATOR.inject(traceContext, sender.getCarrier(), sender.getSetter()::set);
  }

  private String spanName() {
    String contextual = observationContext.getContextualName();
    return contextual != null ? contextual : Objects.requireNonNull(observationContext.getName());
  }

  @SuppressWarnings("MustBeClosedChecker") // the caller closes the scope
  TracingAgent.Scope openScope() {
    return traceContext.makeCurrent()::close;
  }

  void addEvent(Observation.Event event) {
    span.addEvent(event.getContextualName());
  }

  /**
   * Ends the span. It is called after the observation has stopped, when its name and attributes are
   * final.
   */
  void end(@Nullable Throwable failure) {
    if (span.isRecording()) {
      span.updateName(spanName());
      observationContext
          .getAllKeyValues()
          .forEach(one -> span.setAttribute(one.getKey(), one.getValue()));
      if (failure != null) {
        span.recordException(failure).setStatus(StatusCode.ERROR);
      }
    }
    span.end();
  }

  private static final class HeaderGetter implements TextMapGetter<Map<?, ?>> {
    @Override
    @SuppressWarnings("deprecation") // older versions of OpenTelemetry require it
    public List<String> keys(Map<?, ?> headers) {
      return headers.keySet().stream().map(String::valueOf).toList();
    }

    @Override
    public @Nullable String get(@Nullable Map<?, ?> headers, String name) {
      return headers != null && headers.get(name) instanceof String value ? value : null;
    }
  }
}
