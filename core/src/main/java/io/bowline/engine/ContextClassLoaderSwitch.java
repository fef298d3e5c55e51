// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs work with a context class loader that knows the application. Brokers' clients load their
 * classes by the thread's context class loader, which may not know them, as in the common pool of a
 * Spring Boot jar or in a plug-in.
 */
public final class ContextClassLoaderSwitch {
  private ContextClassLoaderSwitch() {}

  /**
   * Runs work with a context class loader that finds this class, which the threads that it starts
   * inherit. The caller's loader is kept if it finds the class, since it may also know plug-ins of
   * the application.
   */
  public static <T> T runWithLoaderOf(Class<?> type, Supplier<T> work) {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    if (canLoad(before, type)) {
      return work.get();
    }
    thread.setContextClassLoader(type.getClassLoader());
    try {
      return work.get();
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  private static boolean canLoad(@Nullable ClassLoader loader, Class<?> type) {
    try {
      return Class.forName(type.getName(), false, loader) == type;
    } catch (ClassNotFoundException _) {
      return false;
    }
  }
}
