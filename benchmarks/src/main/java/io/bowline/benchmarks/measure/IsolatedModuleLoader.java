// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import java.io.File;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.StringTokenizer;
import java.util.concurrent.Callable;

/**
 * A module of this folder whose libraries conflict with the others, so it has its own class loader
 * in the same process. Only JDK classes are exchanged with it.
 */
public final class IsolatedModuleLoader implements AutoCloseable {
  private final URLClassLoader classLoader;

  /** Loads the module with this name, such as {@code spring}, and further folders of classes. */
  public IsolatedModuleLoader(String name, Path... furtherClasses) throws IOException {
    Path target = Path.of(System.getProperty("bowline.root", "."), "benchmarks", name, "target");
    List<URL> classpath = readClasspath(target);
    for (Path folder : furtherClasses) {
      classpath.add(folder.toUri().toURL());
    }
    this.classLoader =
        new URLClassLoader(classpath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  private static List<URL> readClasspath(Path target) throws IOException {
    List<URL> jars = new ArrayList<>();
    jars.add(toUrl(target.resolve("classes").toString()));
    String classpath = Files.readString(target.resolve("run.classpath")).strip();
    for (Object jar : Collections.list(new StringTokenizer(classpath, File.pathSeparator))) {
      jars.add(toUrl(jar.toString()));
    }
    return jars;
  }

  private static URL toUrl(String path) throws MalformedURLException {
    return Path.of(path).toUri().toURL();
  }

  public Class<?> load(String name) throws ClassNotFoundException {
    return classLoader.loadClass(name);
  }

  /**
   * Runs a task with the module's class loader as the thread's context class loader, which
   * libraries use.
   */
  public <T> T callWithContextClassLoader(Callable<T> work) throws Exception {
    Thread thread = Thread.currentThread();
    ClassLoader ours = thread.getContextClassLoader();
    thread.setContextClassLoader(classLoader);
    try {
      return work.call();
    } finally {
      thread.setContextClassLoader(ours);
    }
  }

  @Override
  public void close() throws IOException {
    classLoader.close();
  }
}
