// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.engine.Plural;
import io.bowline.engine.Threads;
import io.bowline.move.engine.PlacementStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if a consumer ignores what an earlier release of its service has stored: the inbox of a
 * renamed group, or messages in a retry store. It reads in the background, and a failure only omits
 * the warning. Thread-safe.
 */
public final class EarlierReleaseCheck {
  private static final Logger newGroupLog =
      LoggerFactory.getLogger("io.bowline.warnings.new-group");
  private static final Logger retryLog =
      LoggerFactory.getLogger("io.bowline.warnings.unread-retry-store");

  /** How long a program gets to start its other groups. */
  private static final Duration START_OF_OTHER_GROUPS = Duration.ofSeconds(5);

  /** How long a service without stores is left to start before its database is asked. */
  private static final Duration END_OF_START = Duration.ofMinutes(1);

  /** During a rolling deployment, instances of the earlier release still store messages. */
  private static final Duration END_OF_DEPLOYMENT = Duration.ofMinutes(10);

  /** One thread, so that the checks of many consumers take one connection. */
  private static final Executor READER =
      Threads.newPool("bowline-release-check", 1, Duration.ofMillis(20));

  private static final Set<EarlierReleaseCheck> OF_RUNNING_CONSUMERS =
      ConcurrentHashMap.newKeySet();

  private final ConsumerSettings settings;
  private final @Nullable ServiceDescription service;
  private final List<PlacementStore> databases;

  /** Registers a consumer that is about to start. Must be followed by {@link #close}. */
  public EarlierReleaseCheck(ConsumerSettings settings) {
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
    OF_RUNNING_CONSUMERS.add(this);
  }

  /** Looks for the former name of a group that this store has just recorded for the first time. */
  public void checkNewGroup(PlacementStore store, HandlerThreadPool threads) {
    if (!settings.invocation().handlerStores().hasEffectsOnce()) {
      return;
    }
    Runnable check = () -> readInBackground(newGroupLog, () -> warnOfFormerGroups(store));
    if (service != null) {
      check.run();
    } else {
      threads.runAfter(START_OF_OTHER_GROUPS, check);
    }
  }

  private void warnOfFormerGroups(PlacementStore store) {
    List<String> absentGroups =
        store.readAll().stream()
            .filter(one -> !one.owner().isOutbox() && one.topic().equals(settings.topic()))
            .map(one -> one.owner().name())
            .filter(group -> !isGroupOfService(group))
            .sorted()
            .toList();
    if (!absentGroups.isEmpty()) {
      newGroupLog.warn(
          "Group {} of {} is new, and its store knows other groups of that topic, which this"
              + " service lacks: {}. If the group was renamed, an inbox of the new name does not"
              + " know what was processed, so each message that both groups receive takes effect"
              + " twice. In that case stop this release, and restore the former name. That group"
              + " will repeat what has arrived since the renaming. Logged once",
          settings.group(),
          settings.topic(),
          absentGroups);
    }
  }

  private boolean isGroupOfService(String group) {
    return group.equals(settings.group())
        || (service != null && service.hasGroup().test(group))
        || OF_RUNNING_CONSUMERS.stream()
            .anyMatch(
                one ->
                    one.settings.group().equals(group)
                        && one.settings.topic().equals(settings.topic()));
  }

  /**
   * Looks for stored messages of a consumer that has no retry store. A service without any store is
   * checked only later, so that its start takes no connection.
   */
  public void checkUnreadRetries(HandlerThreadPool threads) {
    if (settings.diversion().retryStore() == null && !databases.isEmpty()) {
      Runnable check = () -> readInBackground(retryLog, this::warnOfUnreadRetries);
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
        retryLog.warn(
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

  private void readInBackground(Logger log, Runnable check) {
    READER.execute(
        () -> {
          try {
            if (OF_RUNNING_CONSUMERS.contains(this)) {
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

  /** Deregisters the consumer, after it has ended or failed to start. */
  public void close() {
    OF_RUNNING_CONSUMERS.remove(this);
  }
}
