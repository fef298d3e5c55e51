// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.engine.Plural;
import io.bowline.move.engine.PlacementStore;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if a consumer ignores the messages that an earlier release of its service has left in a
 * retry store. It reads in the background, and a failure only omits the warning. Thread-safe.
 */
public final class EarlierReleaseCheck {
  private static final Logger log =
      LoggerFactory.getLogger("io.bowline.warnings.unread-retry-store");

  /** How long a service without stores is left to start before its database is asked. */
  private static final Duration END_OF_START = Duration.ofMinutes(1);

  /** During a rolling deployment, instances of the earlier release still store messages. */
  private static final Duration END_OF_DEPLOYMENT = Duration.ofMinutes(10);

  private final Executor reader;
  private final ConsumerSettings settings;
  private final @Nullable ServiceDescription service;
  private final List<PlacementStore> databases;
  private volatile boolean closed;

  /** Must be followed by {@link #close}. */
  public EarlierReleaseCheck(Connected broker, ConsumerSettings settings) {
    this.reader = broker.state().checkThreads().releaseChecks();
    this.settings = settings;
    this.service = settings.service();
    this.databases =
        Stream.of(
                PlacementStore.of(service == null ? null : service.retryStore()),
                settings.invocation().handlerStores().placements(),
                PlacementStore.of(settings.arrival().gaps().store()))
            .flatMap(Optional::stream)
            .distinct()
            .toList();
  }

  /**
   * Looks for stored messages of a consumer that has no retry store. A service without any store is
   * checked only later, so that its start takes no connection.
   */
  public void checkUnreadRetries(HandlerThreadPool threads) {
    if (settings.diversion().retryStore() == null && !databases.isEmpty()) {
      Runnable check = () -> readInBackground(this::warnOfUnreadRetries);
      if (service == null || service.usesStores()) {
        check.run();
      } else {
        threads.runAfter(END_OF_START, check);
      }
      threads.runAfter(END_OF_DEPLOYMENT, check);
    }
  }

  private void warnOfUnreadRetries() {
    for (PlacementStore database : databases) {
      long storedMessages =
          database.inspector().countStoredRetries(settings.topic(), settings.group());
      if (storedMessages > 0) {
        log.warn(
            "Group {} of {} has {} in the retry store, which this consumer does not read. They are"
                + " not handled, and later messages of their keys overtake them. Until the store is"
                + " empty, use drainRetryStore (in Spring Boot"
                + " bowline.listeners.<id>.retry-store.mode=drain)",
            settings.group(),
            settings.topic(),
            Plural.of(storedMessages, "message"));
        return;
      }
    }
  }

  private void readInBackground(Runnable check) {
    reader.execute(() -> {
      try {
        if (!closed) {
          check.run();
        }
      } catch (RuntimeException failure) {
        log.debug(
            "The store of group {} of {} cannot be checked",
            settings.group(),
            settings.topic(),
            failure);
      }
    });
  }

  /** Ends the checks, after the consumer has ended or failed to start. */
  public void close() {
    closed = true;
  }
}
