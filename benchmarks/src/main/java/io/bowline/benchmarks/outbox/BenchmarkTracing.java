// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.micrometer.observation.ObservationHandler.FirstMatchingCompositeObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingReceiverTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingSenderTracingObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelPropagator;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.samplers.Sampler;

/** Tracing by Micrometer and OpenTelemetry. No span is exported. */
final class BenchmarkTracing {
  /** The share of traces that are recorded, as by default in Spring Boot. */
  private static final double SAMPLING_RATIO = 0.1;

  static final ObservationRegistry REGISTRY = createRegistry();

  private BenchmarkTracing() {}

  private static ObservationRegistry createRegistry() {
    Sampler sampler = Sampler.parentBased(Sampler.traceIdRatioBased(SAMPLING_RATIO));
    Tracer spans = SdkTracerProvider.builder().setSampler(sampler).build().get("benchmarks");
    OtelTracer tracer = new OtelTracer(spans, new OtelCurrentTraceContext(), event -> {});
    OtelPropagator headers =
        new OtelPropagator(
            ContextPropagators.create(W3CTraceContextPropagator.getInstance()), spans);
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new FirstMatchingCompositeObservationHandler(
                new PropagatingSenderTracingObservationHandler<>(tracer, headers),
                new PropagatingReceiverTracingObservationHandler<>(tracer, headers),
                new DefaultTracingObservationHandler(tracer)));
    return registry;
  }
}
