// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** Runs code as in a service that lacks an optional dependency, without the cost of a new JVM. */
public final class ReducedClasspathRunner {
  private ReducedClasspathRunner() {}

  /**
   * Runs a program in a new class loader that lacks the excluded jars, and returns its result.
   *
   * @param excludedJarsRegex a regular expression for the beginning of the names of the files that
   *     are left out
   * @throws IllegalArgumentException if no file of the class path has such a name
   */
  public static String run(
      String excludedJarsRegex, Class<? extends UnaryOperator<String>> program, String argument)
      throws IOException, ReflectiveOperationException {
    // The loader is never closed: threads of clients may still load classes after the program
    // has returned.
    ClassLoader loader =
        new URLClassLoader(
            classPathWithout(excludedJarsRegex), ClassLoader.getPlatformClassLoader());
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      Constructor<?> constructor = loader.loadClass(program.getName()).getDeclaredConstructor();
      constructor.setAccessible(true);
      // The cast is safe, since this is the given program class, only loaded by another class
      // loader.
      @SuppressWarnings("unchecked")
      UnaryOperator<String> loaded = (UnaryOperator<String>) constructor.newInstance();
      return loaded.apply(argument);
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  private static URL[] classPathWithout(String excludedJarsRegex) throws IOException {
    String[] all = System.getProperty("java.class.path").split(File.pathSeparator, -1);
    List<URL> kept = new ArrayList<>();
    for (String path : all) {
      File file = new File(path);
      if (!file.getName().matches("(?:" + excludedJarsRegex + ").*")) {
        kept.add(file.toURI().toURL());
      }
    }
    if (kept.size() == all.length) {
      throw new IllegalArgumentException(
          "No file of the class path begins with " + excludedJarsRegex);
    }
    return kept.toArray(URL[]::new);
  }
}
