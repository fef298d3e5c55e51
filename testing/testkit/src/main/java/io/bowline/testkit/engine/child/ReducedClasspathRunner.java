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
    return runIn(
        new URLClassLoader(
            classPathWithout(excludedJarsRegex), ClassLoader.getPlatformClassLoader()),
        program,
        argument);
  }

  /** Runs a program in a new class loader that lacks one class, as an older jar would. */
  public static String runWithoutClass(
      String missing, Class<? extends UnaryOperator<String>> program)
      throws IOException, ReflectiveOperationException {
    List<URL> all = new ArrayList<>();
    for (String path : classPath()) {
      all.add(new File(path).toURI().toURL());
    }
    ClassLoader loader =
        new URLClassLoader(all.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            if (name.equals(missing)) {
              throw new ClassNotFoundException(name);
            }
            return super.findClass(name);
          }
        };
    return runIn(loader, program, "");
  }

  private static String runIn(
      ClassLoader loader, Class<? extends UnaryOperator<String>> program, String argument)
      throws ReflectiveOperationException {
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

  private static String[] classPath() {
    return System.getProperty("java.class.path").split(File.pathSeparator, -1);
  }

  private static URL[] classPathWithout(String excludedJarsRegex) throws IOException {
    String[] all = classPath();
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
