// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures the resources of this process: processor time of all its threads, including garbage
 * collection but not the JIT compilers or the proxy that adds network delay, and bytes allocated by
 * its live threads. Brokers run in other processes.
 */
public final class ResourceUsageMeter {
  private static final OperatingSystemMXBean SYSTEM =
      (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
  private static final CompilationMXBean COMPILER = ManagementFactory.getCompilationMXBean();
  private static final com.sun.management.ThreadMXBean THREADS =
      (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();

  /**
   * This field is initialized first, because reading the threads' costs allocates megabytes that
   * must not be counted.
   */
  private final ThreadCpuMeter costs = new ThreadCpuMeter();

  private final Map<Long, Long> startBytesByThread = allocatedByThread();
  private final long startCompilerMillis = COMPILER.getTotalCompilationTime();
  private final long startCpuNanos = SYSTEM.getProcessCpuTime();
  private final long startNanos = System.nanoTime();

  /** Starts measuring. */
  public ResourceUsageMeter() {}

  /**
   * The resources used since a meter was created.
   *
   * @param compilerNanos how long the JIT compilers were at work
   * @param costs the resources by thread, which are still being counted
   */
  public record Usage(
      long elapsedNanos,
      long cpuNanos,
      long compilerNanos,
      long allocatedBytes,
      ThreadCpuMeter costs) {}

  /** The resources used until now. */
  public Usage read() {
    long nanos = System.nanoTime() - startNanos;
    long cpuNanos = SYSTEM.getProcessCpuTime() - startCpuNanos;
    long compilerNanos =
        TimeUnit.MILLISECONDS.toNanos(COMPILER.getTotalCompilationTime() - startCompilerMillis);
    long bytes = 0;
    for (Map.Entry<Long, Long> thread : allocatedByThread().entrySet()) {
      bytes += thread.getValue() - startBytesByThread.getOrDefault(thread.getKey(), 0L);
    }
    return new Usage(nanos, cpuNanos - costs.compilerAndProxyNanos(), compilerNanos, bytes, costs);
  }

  private static Map<Long, Long> allocatedByThread() {
    long[] ids = THREADS.getAllThreadIds();
    long[] bytes = THREADS.getThreadAllocatedBytes(ids);
    Map<Long, Long> byThread = new HashMap<>();
    for (int i = 0; i < ids.length; i++) {
      if (bytes[i] >= 0) {
        byThread.put(ids[i], bytes[i]);
      }
    }
    return byThread;
  }
}
