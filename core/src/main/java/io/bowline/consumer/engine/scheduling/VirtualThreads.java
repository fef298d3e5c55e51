// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * Virtual threads, by reflection, since the code is compiled for JDK 17. They are final since JDK
 * 21 (JEP 444); since JDK 24 (JEP 491) one that blocks inside {@code synchronized} no longer
 * occupies a platform thread.
 */
public final class VirtualThreads {
  private static final int FIRST_SUPPORTING_JDK = 21;
  private static final int FIRST_JDK_WITHOUT_PINNING = 24;

  private VirtualThreads() {}

  /** A factory of virtual threads; empty if this JVM has none. */
  public static Optional<ThreadFactory> threadFactory() {
    return Optional.ofNullable(
        Runtime.version().feature() < FIRST_SUPPORTING_JDK ? null : FactoryHolder.THREAD_FACTORY);
  }

  /**
   * Checks that this JVM has virtual threads.
   *
   * @throws IllegalStateException if this JVM has none
   */
  public static void requireAvailable() {
    if (threadFactory().isEmpty()) {
      throw new IllegalStateException(
          "Virtual threads need JDK 21 or later, and this is "
              + Runtime.version()
              + ": run on a later one, or leave virtualThreads(true) out");
    }
  }

  /** Whether virtual threads are the better default on this JVM. */
  public static boolean areAvailableWithoutPinning() {
    return Runtime.version().feature() >= FIRST_JDK_WITHOUT_PINNING
        && FactoryHolder.THREAD_FACTORY != null;
  }

  private static final class FactoryHolder {
    static final @Nullable ThreadFactory THREAD_FACTORY = findFactory();

    /** Calls {@code Thread.ofVirtual().factory()} by reflection; null if that fails. */
    private static @Nullable ThreadFactory findFactory() {
      try {
        MethodHandles.Lookup lookup = MethodHandles.publicLookup();
        Class<?> builder = Class.forName("java.lang.Thread$Builder$OfVirtual");
        MethodHandle ofVirtual =
            lookup.findStatic(Thread.class, "ofVirtual", MethodType.methodType(builder));
        MethodHandle factory =
            lookup.findVirtual(builder, "factory", MethodType.methodType(ThreadFactory.class));
        return (ThreadFactory) factory.invoke(ofVirtual.invoke());
      } catch (Throwable absent) { // a JVM without virtual threads uses platform threads
        return null;
      }
    }
  }
}
