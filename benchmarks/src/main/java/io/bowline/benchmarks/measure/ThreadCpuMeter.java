// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import io.bowline.benchmarks.servers.LatencyProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Processor time and number of waits by thread, including the JVM's own threads, read from Linux's
 * {@code /proc}. Empty on other systems.
 */
public final class ThreadCpuMeter {
  private static final Path PROC_THREADS_DIRECTORY = Path.of("/proc/self/task");
  private static final String CONTEXT_SWITCHES_PREFIX = "voluntary_ctxt_switches:";
  private static final int MAX_REPORTED_THREADS = 12;

  private final Map<String, ThreadUsage> startCostsByThread = readAllThreads();

  private record ThreadUsage(String name, long cpuNanos, long voluntaryContextSwitches) {

    ThreadUsage plus(ThreadUsage other) {
      return new ThreadUsage(
          name,
          cpuNanos + other.cpuNanos,
          voluntaryContextSwitches + other.voluntaryContextSwitches);
    }

    ThreadUsage minus(ThreadUsage other) {
      return new ThreadUsage(
          name,
          cpuNanos - other.cpuNanos,
          voluntaryContextSwitches - other.voluntaryContextSwitches);
    }

    boolean isCompilerOrProxy() {
      return name.matches("C[12] Compiler.*") || name.equals(LatencyProxy.PROXY_THREAD_NAME);
    }
  }

  /**
   * The processor time that the JIT compilers and the proxy that adds network delay have used since
   * this object was created.
   */
  long compilerAndProxyNanos() {
    return costsSinceStart().stream()
        .filter(ThreadUsage::isCompilerOrProxy)
        .mapToLong(ThreadUsage::cpuNanos)
        .sum();
  }

  /** The threads with the highest cost per message, added up by name, since this was created. */
  public String describeCostliestThreads(long messages) {
    StringBuilder lines = new StringBuilder();
    Map<String, ThreadUsage> byName = new HashMap<>();
    costsSinceStart()
        .forEach(
            costs -> byName.merge(costs.name.replaceAll("\\d+$", ""), costs, ThreadUsage::plus));
    byName.values().stream()
        .sorted(Comparator.comparingLong(costs -> -costs.cpuNanos))
        .limit(MAX_REPORTED_THREADS)
        .forEach(costs ->
            lines.append(
                "      %-16s %7.3f us %7.3f waits%n"
                    .formatted(
                        costs.name,
                        costs.cpuNanos / 1e3 / messages,
                        (double) costs.voluntaryContextSwitches / messages)));
    return lines.toString();
  }

  private List<ThreadUsage> costsSinceStart() {
    return readAllThreads().entrySet().stream()
        .map(now ->
            now.getValue()
                .minus(startCostsByThread.getOrDefault(now.getKey(), new ThreadUsage("", 0, 0))))
        .toList();
  }

  private static Map<String, ThreadUsage> readAllThreads() {
    Map<String, ThreadUsage> found = new HashMap<>();
    try (Stream<Path> tasks = Files.list(PROC_THREADS_DIRECTORY)) {
      for (Path task : tasks.toList()) {
        try {
          found.put(task.getFileName().toString(), readThreadCosts(task));
        } catch (IOException _) {
          // The thread has ended since it was listed.
        }
      }
    } catch (IOException _) {
      return found;
    }
    return found;
  }

  private static ThreadUsage readThreadCosts(Path task) throws IOException {
    String name = Files.readString(task.resolve("comm")).strip();
    String running = Files.readString(task.resolve("schedstat")).strip();
    long waits =
        Files.readAllLines(task.resolve("status")).stream()
            .filter(line -> line.startsWith(CONTEXT_SWITCHES_PREFIX))
            .map(line -> line.substring(CONTEXT_SWITCHES_PREFIX.length()).strip())
            .mapToLong(Long::parseLong)
            .findFirst()
            .orElse(0);
    return new ThreadUsage(name, Long.parseLong(running.substring(0, running.indexOf(' '))), waits);
  }
}
