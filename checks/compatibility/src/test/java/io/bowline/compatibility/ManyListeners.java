// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import io.bowline.Bowline;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/**
 * A service with default settings in a process of its own, on the released classes or on today's.
 * Its handlers take 10 ms, and fail for keys that begin with {@link #FAILING}.
 */
final class ManyListeners {
  static final String FAILING = "down-";

  private static final Executor LATER =
      CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS, Runnable::run);
  private static final Retry PATIENT =
      Retry.forever().backoff(Duration.ofSeconds(5), Duration.ofSeconds(30));

  private final Set<String> handled = ConcurrentHashMap.newKeySet();
  private final Semaphore progress = new Semaphore(0);
  private final AtomicLong repeats = new AtomicLong();

  private ManyListeners() {}

  static String group(String name, int listener) {
    return name + "-" + listener;
  }

  /**
   * Arguments: the address, a name, the file for the counts, how many messages to wait for, the
   * longest wait for the next one in seconds, and the topic of each listener.
   */
  public static void main(String[] args) throws Exception {
    ManyListeners service = new ManyListeners();
    service.start(args[0], args[1], List.of(args).subList(5, args.length));
    int left = Integer.parseInt(args[3]);
    while (left > 0 && service.progress.tryAcquire(Long.parseLong(args[4]), TimeUnit.SECONDS)) {
      left--;
    }
    Files.writeString(
        Path.of(args[2]), service.handled.size() + " " + service.repeats + " " + bytesFromKafka());
    // Closing would finish or return the failing messages, which is not compared.
    Runtime.getRuntime().halt(0);
  }

  private void start(String address, String name, List<String> topics) {
    Bowline bowline = Bowline.at(address).connectTimeout(Duration.ofMinutes(1)).connect();
    for (int i = 0; i < topics.size(); i++) {
      String group = group(name, i);
      var _ =
          bowline
              .consumer(topics.get(i), group)
              .retry(PATIENT)
              .deadLetters(name + ".dead")
              .startAsync(message -> handle(group, message));
    }
  }

  private CompletionStage<?> handle(String group, Received message) {
    String key = message.key().orElseThrow();
    if (key.startsWith(FAILING)) {
      return CompletableFuture.failedFuture(new IOException("the partner is down"));
    }
    if (handled.add(group + " " + key)) {
      progress.release();
    } else {
      repeats.incrementAndGet();
    }
    return CompletableFuture.runAsync(() -> {}, LATER);
  }

  private static long bytesFromKafka() throws JMException {
    MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
    long bytes = 0;
    for (ObjectName client :
        beans.queryNames(new ObjectName("kafka.consumer:type=consumer-metrics,*"), null)) {
      bytes += ((Number) beans.getAttribute(client, "incoming-byte-total")).longValue();
    }
    return bytes;
  }
}
