// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where a failure comes from, in one line: the classes of the exception and its causes, each with
 * the frames at which it was thrown. No message of an exception, since that may hold data of users.
 * Pure.
 *
 * <pre>io.x.Failed at io.x.Beans.deduct:31 at io.x.Service.handle:9 &lt; java.io.IOException at …
 * </pre>
 */
final class StackTraceSummary {
  /** The most bytes of a summary in UTF-8, not counting the ellipsis of a truncated one. */
  static final int MAX_BYTES = 2_000;

  private static final int MAX_FRAMES = 6;
  private static final int MAX_FRAMES_PER_CAUSE = 3;
  private static final int MAX_CAUSES = 4;

  private StackTraceSummary() {}

  /** Summarizes the stack of a failure. What cannot be read from a user's exception is omitted. */
  static String of(Throwable failure) {
    List<Throwable> chain = new ArrayList<>();
    Throwable next = failure;
    while (next != null && chain.size() <= MAX_CAUSES && !chain.contains(next)) {
      chain.add(next);
      next = causeOf(next);
    }
    StringBuilder text = new StringBuilder();
    for (Throwable each : chain) {
      text.append(text.isEmpty() ? "" : " < ").append(each.getClass().getName());
      int frames = text.indexOf(" < ") < 0 ? MAX_FRAMES : MAX_FRAMES_PER_CAUSE;
      StackTraceElement[] trace = traceOf(each);
      for (int i = 0; i < Math.min(frames, trace.length); i++) {
        appendFrame(trace[i], text);
      }
    }
    return Utf8Truncator.truncateToBytes(MAX_BYTES, text.toString());
  }

  private static void appendFrame(StackTraceElement frame, StringBuilder text) {
    text.append(" at ").append(frame.getClassName()).append('.').append(frame.getMethodName());
    if (frame.getLineNumber() >= 0) {
      text.append(':').append(frame.getLineNumber());
    }
  }

  private static @Nullable Throwable causeOf(Throwable failure) {
    try {
      return failure.getCause();
    } catch (RuntimeException | Error _) { // user code may override getCause
      return null;
    }
  }

  private static StackTraceElement[] traceOf(Throwable failure) {
    try {
      return failure.getStackTrace();
    } catch (RuntimeException | Error _) { // user code may override getStackTrace
      return new StackTraceElement[0];
    }
  }
}
