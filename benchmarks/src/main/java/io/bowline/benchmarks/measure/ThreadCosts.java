// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import io.bowline.benchmarks.servers.Distance;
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
public final class ThreadCosts {
  private static final Path TASKS = Path.of("/proc/self/task");
  private static final String WAITS = "voluntary_ctxt_switches:";
  private static final int MAX_LINES = 12;

  private final Map<String, Costs> before = read();

  private record Costs(String name, long nanos, long waits) {

    Costs plus(Costs other) {
      return new Costs(name, nanos + other.nanos, waits + other.waits);
    }

    Costs minus(Costs other) {
      return new Costs(name, nanos - other.nanos, waits - other.waits);
    }

    boolean isCompilerOrProxy() {
      return name.matches("C[12] Compiler.*") || name.equals(Distance.THREADS);
    }
  }

  /** The time of the compilers and of the proxy that adds a distance, since this was created. */
  long compilerAndProxyNanos() {
    return since().stream().filter(Costs::isCompilerOrProxy).mapToLong(Costs::nanos).sum();
  }

  /** The threads with the highest cost per message, added up by name, since this was created. */
  public String costliest(long messages) {
    StringBuilder lines = new StringBuilder();
    Map<String, Costs> byName = new HashMap<>();
    since().forEach(costs -> byName.merge(costs.name.replaceAll("\\d+$", ""), costs, Costs::plus));
    byName.values().stream()
        .sorted(Comparator.comparingLong(costs -> -costs.nanos))
        .limit(MAX_LINES)
        .forEach(
            costs ->
                lines.append(
                    "      %-16s %7.3f us %7.3f waits%n"
                        .formatted(
                            costs.name,
                            costs.nanos / 1e3 / messages,
                            (double) costs.waits / messages)));
    return lines.toString();
  }

  private List<Costs> since() {
    return read().entrySet().stream()
        .map(now -> now.getValue().minus(before.getOrDefault(now.getKey(), new Costs("", 0, 0))))
        .toList();
  }

  private static Map<String, Costs> read() {
    Map<String, Costs> found = new HashMap<>();
    try (Stream<Path> tasks = Files.list(TASKS)) {
      for (Path task : tasks.toList()) {
        try {
          found.put(task.getFileName().toString(), costs(task));
        } catch (IOException ended) {
          // The thread has ended since it was listed.
        }
      }
    } catch (IOException notLinux) {
      return found;
    }
    return found;
  }

  private static Costs costs(Path task) throws IOException {
    String name = Files.readString(task.resolve("comm")).strip();
    String running = Files.readString(task.resolve("schedstat")).strip();
    long waits =
        Files.readAllLines(task.resolve("status")).stream()
            .filter(line -> line.startsWith(WAITS))
            .map(line -> line.substring(WAITS.length()).strip())
            .mapToLong(Long::parseLong)
            .findFirst()
            .orElse(0);
    return new Costs(name, Long.parseLong(running.substring(0, running.indexOf(' '))), waits);
  }
}
