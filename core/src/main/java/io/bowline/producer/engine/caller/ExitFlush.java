// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import io.bowline.engine.Threads;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the JVM from exiting before the sends of an open producer have ended. Thread-safe. */
public final class ExitFlush {
  private static final Logger log = LoggerFactory.getLogger(ExitFlush.class);

  private final Thread hook;

  /**
   * Prepares the flush of one producer.
   *
   * @param flush returns the ids of the sends that have not ended in time
   */
  public ExitFlush(String source, Supplier<List<String>> flush) {
    hook = Threads.newDaemon("bowline-exit-" + source, () -> warnOfOpenSends(source, flush.get()));
  }

  private static void warnOfOpenSends(String source, List<String> ids) {
    if (!ids.isEmpty()) {
      log.warn(
          "The JVM exits while {} sends of producer {} have no outcome, so they may be lost. Wait"
              + " for each send before you report its work as done, or use an outbox",
          ids.size(),
          source);
    }
  }

  public void register() {
    try {
      Runtime.getRuntime().addShutdownHook(hook);
    } catch (IllegalStateException exiting) {
      log.debug("A producer is opened while the JVM exits", exiting);
    }
  }

  public void deregister() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException exiting) {
      log.debug("A producer is closed while the JVM exits", exiting);
    }
  }
}
