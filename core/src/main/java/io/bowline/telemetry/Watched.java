// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry;

import io.bowline.engine.Internal;
import io.micrometer.observation.Observation;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An observation whose handlers cannot affect the observed work.
 *
 * @deprecated internal; use Micrometer's {@link Observation}
 * @hidden
 */
@Internal
@Deprecated
public final class Watched {
  private final io.bowline.telemetry.engine.Watched delegate;

  private Watched(io.bowline.telemetry.engine.Watched delegate) {
    this.delegate = delegate;
  }

  public static @Nullable Watched start(Supplier<Observation> observationFactory) {
    var started = io.bowline.telemetry.engine.Watched.start(observationFactory);
    return started == null ? null : new Watched(started);
  }

  public Scope open() {
    return delegate.openScope()::close;
  }

  public void event(Observation.Event event) {
    delegate.recordEvent(event);
  }

  public void stop(@Nullable Throwable failure) {
    delegate.stop(failure);
  }

  /**
   * A scope of an observation.
   *
   * @hidden
   */
  @Internal
  @FunctionalInterface
  public interface Scope {
    void close();
  }
}
