// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.quiet;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.benchmarks.measure.BenchmarkJvm;
import io.bowline.benchmarks.measure.IsolatedModuleLoader;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.testkit.Patience;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/** A JVM that starts a service with many listeners once, prints what it measured, and ends. */
final class ListeningProcess {
  private static final String LINE_PREFIX = "measured ";
  private static final String SERVICE_CLASS = "io.bowline.benchmarks.shop.ListeningService";

  /**
   * What one start has cost. Both times count from the call that starts Spring.
   *
   * @param startedSeconds until that call returned
   * @param workingSeconds until each listener had got a message
   * @param idleCpuMillis the processor time in each second without messages
   */
  record Result(double startedSeconds, double workingSeconds, double idleCpuMillis) {}

  private ListeningProcess() {}

  /**
   * Runs a service in a new JVM. Each of its topics must have a message that it has not read.
   *
   * @param idleTime how long it rests, and for how long its idleness is then measured
   */
  static Result run(ListenerClass listeners, Duration idleTime, List<String> properties)
      throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of(listeners.name(), idleTime.toString()));
    arguments.addAll(properties);
    Process process = BenchmarkJvm.of(ListeningProcess.class, arguments).start();
    List<String> lines =
        process.inputReader(UTF_8).lines().filter(line -> line.startsWith(LINE_PREFIX)).toList();
    if (process.waitFor() != 0) {
      throw new IllegalStateException("The service has failed; see above why");
    }
    double[] numbers =
        Stream.of(lines.getFirst().split(" ")).skip(1).mapToDouble(Double::parseDouble).toArray();
    return new Result(numbers[0], numbers[1], numbers[2]);
  }

  /** Takes the name of a {@link ListenerClass}, the idle time, and the service's properties. */
  public static void main(String[] arguments) throws Exception {
    // The service's threads would keep this JVM alive, and its parent waiting.
    Thread.currentThread()
        .setUncaughtExceptionHandler((_, failure) -> {
          failure.printStackTrace(System.err);
          System.exit(1);
        });
    ListenerClass listeners = ListenerClass.valueOf(arguments[0]);
    long begun = System.nanoTime();
    try (AutoCloseable service = startService(listeners, Stream.of(arguments).skip(2).toList())) {
      double started = secondsSince(begun);
      IntSupplier working = (IntSupplier) service;
      Patience.until(
          "each listener has got a message",
          () -> working.getAsInt() == ListenerClass.LISTENERS,
          working::getAsInt);
      double allWorking = secondsSince(begun);
      double idle = measureIdleCpuMillis(Duration.parse(arguments[1]));
      System.out.println(LINE_PREFIX + started + " " + allWorking + " " + idle);
    }
    System.exit(0);
  }

  private static AutoCloseable startService(ListenerClass listeners, List<String> properties)
      throws IOException, ReflectiveOperationException {
    List<Path> furtherClasses = new ArrayList<>(List.of(listeners.folder()));
    if (properties.stream().anyMatch(one -> one.matches("bowline.address=(rabbit|rocket)mq.*"))) {
      // The Spring services have only Kafka's transport, and this JVM has the other two.
      Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
          .map(Path::of)
          .forEach(furtherClasses::add);
    }
    IsolatedModuleLoader module =
        new IsolatedModuleLoader("spring", furtherClasses.toArray(Path[]::new));
    Class<?> type = module.load(SERVICE_CLASS);
    Thread.currentThread().setContextClassLoader(type.getClassLoader());
    return (AutoCloseable)
        type.getConstructor(String.class, Class.class, List.class)
            .newInstance(listeners.kind(), module.load(ListenerClass.CLASS_NAME), properties);
  }

  private static double measureIdleCpuMillis(Duration time) {
    PreciseWaiter.sleepUntil(System.nanoTime() + time.toNanos());
    ResourceUsageMeter meter = new ResourceUsageMeter();
    PreciseWaiter.sleepUntil(System.nanoTime() + time.toNanos());
    ResourceUsageMeter.Usage usage = meter.read();
    return 1e3 * usage.cpuNanos() / usage.elapsedNanos();
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
