// SPDX-License-Identifier: Apache-2.0
package io.bowline;

import io.bowline.engine.LibraryJars;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationConvention;

/** Detects a Micrometer from before observations, with which nothing can be sent or received. */
final class MicrometerJarCheck {
  private MicrometerJarCheck() {}

  /** Throws {@link IllegalStateException} if Micrometer is too old. */
  static void requireObservations() {
    try {
      var _ = ObservationConvention.class;
    } catch (NoClassDefFoundError old) {
      throw new IllegalStateException(
          "Bowline cannot start: the class path has "
              + LibraryJars.nameOf(MeterRegistry.class)
              + " without micrometer-observation. Use io.micrometer:micrometer-core 1.15 or later",
          old);
    }
  }
}
