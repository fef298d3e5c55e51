// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Internal;
import io.bowline.telemetry.engine.ObservationTimers;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The registries for metrics and observations; none by default. Micrometer's global registry is not
 * used automatically, since every program that has one would pay for it. Immutable; the metrics are
 * in {@code docs/reference/metrics.md}.
 */
public final class Telemetry {
  /** Telemetry without registries, which records nothing. */
  public static final Telemetry NONE = new Telemetry(null, null, null);

  private final @Nullable MeterRegistry meters;
  private final @Nullable ObservationRegistry observations;
  private final @Nullable ObservationTimers timers;

  private Telemetry(
      @Nullable MeterRegistry meters,
      @Nullable ObservationRegistry observations,
      @Nullable ObservationTimers timers) {
    this.timers = timers;
    this.meters = meters;
    this.observations = observations;
  }

  /** A copy with this registry for metrics. */
  @CheckReturnValue
  public Telemetry meters(MeterRegistry registry) {
    return new Telemetry(Objects.requireNonNull(registry, "registry"), observations, timers);
  }

  /** A copy with this registry for observations; a no-op registry counts as none. */
  @CheckReturnValue
  public Telemetry observations(ObservationRegistry registry) {
    return registry.isNoop()
        ? new Telemetry(meters, null, null)
        : new Telemetry(meters, registry, ObservationTimers.of(registry));
  }

  /** The registry for metrics, if there is one. */
  public Optional<MeterRegistry> meters() {
    return Optional.ofNullable(meters);
  }

  /** The registry for observations, if there is one. */
  public Optional<ObservationRegistry> observations() {
    return Optional.ofNullable(observations);
  }

  /**
   * What records the meters of observations at less cost; null if real observations are needed now,
   * or none.
   *
   * @hidden
   */
  @Internal
  @SuppressWarnings("exports")
  public @Nullable ObservationTimers timers() {
    return timers != null && timers.canReplaceObservations() ? timers : null;
  }

  /** Shows which of the two registries are set. */
  @Override
  public String toString() {
    return "Telemetry[meters="
        + (meters != null)
        + ", observations="
        + (observations != null)
        + "]";
  }
}
