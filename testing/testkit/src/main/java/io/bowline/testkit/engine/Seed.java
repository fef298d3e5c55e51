// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import java.security.SecureRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.opentest4j.TestAbortedException;

/**
 * The seed of random tests. It is 1, so that each run makes the same choices. With {@code
 * -Dbowline.long=true} it is new in each JVM, and {@code -Dbowline.seed=…} sets it.
 *
 * <p>A test class that uses it has {@code @ExtendWith(Seed.class)}, which adds the seed to each
 * failure.
 */
public final class Seed implements TestExecutionExceptionHandler {
  private static final long VALUE = chooseSeed();

  private Seed() {}

  private static long chooseSeed() {
    String given = System.getProperty("bowline.seed");
    if (given != null) {
      return Long.parseLong(given);
    }
    return Boolean.getBoolean("bowline.long") ? new SecureRandom().nextLong() >>> 16 : 1;
  }

  /** The seed of this run. */
  public static long value() {
    return VALUE;
  }

  /**
   * The seeds of a test that runs many cases: {@code count} consecutive ones from {@link #value},
   * then {@code regressionSeeds}.
   *
   * @param regressionSeeds seeds that once found a fault, and are therefore part of every run
   */
  public static long[] series(int count, long... regressionSeeds) {
    return LongStream.concat(
            LongStream.range(0, count).map(i -> VALUE + i), LongStream.of(regressionSeeds))
        .toArray();
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    if (!(failure instanceof TestAbortedException)) {
      Throwable note = new AssertionError("This run had -Dbowline.seed=" + VALUE);
      note.setStackTrace(new StackTraceElement[0]);
      failure.addSuppressed(note);
    }
    throw failure;
  }
}
