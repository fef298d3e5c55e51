// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry.engine;

import io.micrometer.observation.Observation;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/** Finds the spans of Micrometer Tracing, which is no dependency. Thread-safe. */
record MicrometerTracing(Class<?> contextKey, Method getSpan, Object noSpan) {
  private static final @Nullable MicrometerTracing PRESENT = find();

  private static @Nullable MicrometerTracing find() {
    try {
      Class<?> key =
          Class.forName("io.micrometer.tracing.handler.TracingObservationHandler$TracingContext");
      Method getSpan = key.getMethod("getSpan");
      return new MicrometerTracing(
          key, getSpan, getSpan.getReturnType().getField("NOOP").get(null));
    } catch (ReflectiveOperationException absent) {
      return null;
    }
  }

  /** Whether a real tracer has started a span for this observation. */
  static boolean hasSpan(Observation.Context observed) {
    if (PRESENT == null || !observed.containsKey(PRESENT.contextKey)) {
      return false;
    }
    try {
      Object tracing = observed.get(PRESENT.contextKey);
      Object span = PRESENT.getSpan.invoke(tracing);
      return span != null && !PRESENT.noSpan.equals(span);
    } catch (ReflectiveOperationException failed) {
      throw new IllegalStateException("Cannot read the span of Micrometer Tracing", failed);
    }
  }
}
