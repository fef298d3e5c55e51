// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry.engine;

import io.micrometer.observation.Observation;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/** Finds the spans of Micrometer Tracing, which is no dependency. Thread-safe. */
record MicrometerSpanDetector(Class<?> contextKey, Method getSpan, Object noOpSpan) {
  private static final @Nullable MicrometerSpanDetector INSTANCE = findOnClassPath();

  private static @Nullable MicrometerSpanDetector findOnClassPath() {
    try {
      Class<?> key =
          Class.forName("io.micrometer.tracing.handler.TracingObservationHandler$TracingContext");
      Method getSpan = key.getMethod("getSpan");
      return new MicrometerSpanDetector(
          key, getSpan, getSpan.getReturnType().getField("NOOP").get(null));
    } catch (ReflectiveOperationException _) {
      return null;
    }
  }

  /** Whether a real tracer has started a span for this observation. */
  static boolean hasSpan(Observation.Context observed) {
    if (INSTANCE == null || !observed.containsKey(INSTANCE.contextKey)) {
      return false;
    }
    try {
      Object tracing = observed.get(INSTANCE.contextKey);
      Object span = INSTANCE.getSpan.invoke(tracing);
      return span != null && !INSTANCE.noOpSpan.equals(span);
    } catch (ReflectiveOperationException failed) {
      throw new IllegalStateException("Cannot read the span of Micrometer Tracing", failed);
    }
  }
}
