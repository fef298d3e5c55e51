// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.PrintStream;

/**
 * The channel by which a child process talks to the test that started it through {@link ChildJvm}:
 * the child's standard input and output.
 */
public final class ParentProcessChannel {
  private final PrintStream out = new PrintStream(System.out, true, UTF_8);
  private final DataInputStream in = new DataInputStream(System.in);

  private ParentProcessChannel() {}

  /**
   * Takes over standard output: all else that is printed, as by clients, goes to standard error.
   */
  public static ParentProcessChannel takeOverStandardStreams() {
    ParentProcessChannel parent = new ParentProcessChannel();
    System.setOut(System.err);
    return parent;
  }

  /** The stream that begins with the child's settings. */
  public DataInputStream input() {
    return in;
  }

  /** Reports that the child is ready. */
  public void reportReady() {
    print(ChildJvm.READY_LINE);
  }

  /** Reports a count, which the parent reads by {@link ChildJvm#reportedProgress}. */
  void reportProgress(long count) {
    print(ChildJvm.PROGRESS_PREFIX + count);
  }

  public void print(Object line) {
    out.println(line);
  }

  /** Waits for {@link ChildJvm#stopGracefully}; returns false if the parent has ended instead. */
  public boolean awaitStopRequest() {
    try {
      return in.read() >= 0;
    } catch (IOException ended) {
      System.err.println("The parent is gone: " + ended);
      return false;
    }
  }

  /** Creates an object of a class that the parent has named. */
  static <T> T newInstance(String className, Class<T> type) throws ReflectiveOperationException {
    return Class.forName(className).asSubclass(type).getDeclaredConstructor().newInstance();
  }
}
