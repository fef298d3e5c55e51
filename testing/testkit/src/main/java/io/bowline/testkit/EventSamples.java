// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.message.Codec;
import io.bowline.testkit.engine.events.EventSample;
import io.bowline.testkit.engine.events.SampleFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * Checks in a test that events arrive whole, and that those of earlier releases can still be read.
 * It needs no broker.
 *
 * <pre>{@code
 * EventSamples.verify(Path.of("src/test/events"), JacksonCodec::of,
 *     new OrderPlaced("order-17", "anna", 950), new OrderCancelled("order-17", "anna"));
 * }</pre>
 */
public final class EventSamples {
  private EventSamples() {}

  /**
   * Writes each sample, reads it back and compares all fields, without using {@code equals}. Fields
   * that are transient, or that {@code @JsonIgnore}, {@code @JsonIgnoreProperties} or
   * {@code @JsonIgnoreType} excludes, are left out. Then reads each body that earlier runs have
   * kept, and, if it is JSON, checks that none of its values is lost.
   *
   * <p>If all is well, the body of each sample that is new or has other fields than before is kept
   * as {@code topic/type/number.json}. No file is ever changed or deleted.
   *
   * <p>Use fixed values, since one that changes from run to run can cause a false alarm or a new
   * file in each run. The files hold no headers, so a kept body is read with those of today's
   * sample.
   *
   * @param folder where the bodies are kept, for this call alone. It is created if it is missing.
   *     Commit it
   * @param codecs returns the application's codec for a class: {@code JacksonCodec::of}, or in
   *     Spring the method {@code of} of the bean {@code ValueCodecs}
   * @param samples at least one event of each type. Give every field a value other than its
   *     default, or its loss cannot be seen
   * @throws AssertionError with all findings, if a field differs, a kept body is not read whole, or
   *     no sample takes its type name any more
   * @throws IllegalArgumentException if there is no sample, or a collection is passed as one
   * @throws UncheckedIOException if the folder cannot be read or written
   */
  public static void verify(Path folder, Function<Class<?>, Codec<?>> codecs, Object... samples) {
    if (samples.length == 0) {
      throw new IllegalArgumentException("There is nothing to verify: pass a sample of each event");
    }
    List<EventSample> events = new ArrayList<>();
    for (Object sample : samples) {
      events.add(new EventSample(Objects.requireNonNull(sample, "A sample is null"), codecs));
    }
    List<String> findings = new ArrayList<>();
    events.forEach(event -> findings.addAll(event.checkRoundTrip()));
    try {
      SampleFolder kept = new SampleFolder(folder);
      findings.addAll(kept.checkBodies(events));
      if (!findings.isEmpty()) {
        throw new AssertionError("Events would lose data:\n- " + String.join("\n- ", findings));
      }
      kept.addNewBodies(events);
    } catch (IOException failure) {
      throw new UncheckedIOException(
          "The bodies of events cannot be kept in " + folder.toAbsolutePath() + ": " + failure,
          failure);
    }
  }
}
