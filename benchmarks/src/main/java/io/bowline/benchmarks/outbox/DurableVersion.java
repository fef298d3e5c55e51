// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.testkit.Patience;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A version of Bowline whose durable producer is measured. */
record DurableVersion(String name, ClassLoader loader) {
  static final DurableVersion CURRENT =
      new DurableVersion("Bowline", DurableVersion.class.getClassLoader());

  /** The release whose jars are in the folder {@code BENCHMARKS_RELEASE}, if any, and this one. */
  static List<DurableVersion> loadAll() throws IOException {
    String folder = System.getenv("BENCHMARKS_RELEASE");
    if (folder == null) {
      return List.of(CURRENT);
    }
    List<URL> classPath = new ArrayList<>();
    for (String jar : List.of("core.jar", "stores-jdbc.jar", "transport-kafka.jar")) {
      classPath.add(Path.of(folder, jar).toRealPath().toUri().toURL());
    }
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      classPath.add(Path.of(entry).toUri().toURL());
    }
    ClassLoader loader =
        new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    return List.of(new DurableVersion("earlier release", loader), CURRENT);
  }

  /** Opens a {@link DurableSender} of this version, with a new file. */
  OpenProducer open(String topic, boolean forced, Supplier<Optional<String>> address)
      throws IOException, ReflectiveOperationException {
    Path folder = Files.createTempDirectory("durable");
    return new OpenProducer(
        folder,
        loader
            .loadClass(DurableSender.class.getName())
            .getConstructor(Path.class, String.class, boolean.class, Supplier.class)
            .newInstance(folder.resolve("outbox"), topic, forced, address));
  }

  /** A {@link DurableSender} of any class loader. Closing it deletes its file. */
  record OpenProducer(Path folder, Object sender) implements Closeable {
    @SuppressWarnings("unchecked")
    void send(String key) {
      ((Consumer<String>) sender).accept(key);
    }

    void awaitDrained() {
      Patience.until("all are forwarded", () -> ((LongSupplier) sender).getAsLong() == 0);
    }

    long fileBytes() throws IOException {
      return Files.size(folder.resolve("outbox.mv.db"));
    }

    @Override
    public void close() throws IOException {
      ((Closeable) sender).close();
      Files.delete(folder.resolve("outbox.mv.db"));
      Files.delete(folder);
    }
  }
}
