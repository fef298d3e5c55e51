// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.consumer.engine.settings.GroupStartPosition;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.move.engine.NewGroupHold;
import io.bowline.move.engine.PlacementStore;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds a new group that may be another one renamed, because its empty inbox would repeat each
 * effect. That is suspected if its store knows a group of the topic that the service lacks, unless
 * the new group has run before, or the other has had no effect. Thread-safe.
 */
public final class RenamedGroupCheck implements NewGroupHold {
  /** How long a program gets to start its other groups before the hold is logged. */
  private static final Duration START_OF_OTHER_GROUPS = Duration.ofSeconds(5);

  private static final Set<RenamedGroupCheck> OF_RUNNING_CONSUMERS = ConcurrentHashMap.newKeySet();

  private final Connected broker;
  private final ConsumerSettings settings;
  private final boolean isStartChosen;
  private final SteadyClock clock;
  private final long quietUntilNanos;
  private final ThrottledLog throttledLog = new ThrottledLog(RenamedGroupCheck.class);

  /** Null until the inbox and the broker have answered. They are not asked again. */
  private @Nullable Verdict verdict;

  private enum Verdict {
    MAY_START,
    NEEDS_START_POSITION,
    START_IS_OVERRIDDEN
  }

  /**
   * Registers a consumer that is about to start. Must be followed by {@link #close}.
   *
   * @param isStartChosen whether the user has said where this very group starts
   */
  public RenamedGroupCheck(Connected broker, ConsumerSettings settings, boolean isStartChosen) {
    this.broker = broker;
    this.settings = settings;
    this.isStartChosen = isStartChosen;
    this.clock = broker.machine().newClock();
    this.quietUntilNanos =
        clock.nanos() + (settings.service() == null ? START_OF_OTHER_GROUPS.toNanos() : 0);
    OF_RUNNING_CONSUMERS.add(this);
  }

  @Override
  public boolean mayEndSoon() {
    return clock.nanos() - quietUntilNanos < 0;
  }

  @Override
  public synchronized Optional<String> findReason(PlacementStore store) {
    if (!settings.invocation().handlerStores().hasEffectsOnce()
        || (isStartChosen && settings.arrival().groupStart() == null)) {
      return Optional.empty();
    }
    try {
      List<String> absentGroups = readAbsentGroups(store);
      if (absentGroups.isEmpty()) {
        return Optional.empty();
      }
      if (verdict == null) {
        verdict = decide(absentGroups);
      }
      return switch (verdict) {
        case MAY_START -> Optional.empty();
        case NEEDS_START_POSITION -> Optional.of(describe(absentGroups, describeStartPositions()));
        case START_IS_OVERRIDDEN -> Optional.of(describe(absentGroups, describeOverriddenStart()));
      };
    } catch (RuntimeException failure) {
      throttledLog.warn(
          "Whether group {} of {} is a renamed one cannot be checked; it is retried",
          settings.group(),
          settings.topic(),
          failure);
      return Optional.of(
          "it waits, because it is new, and whether it is a renamed group cannot be checked. The"
              + " log has the cause");
    }
  }

  private List<String> readAbsentGroups(PlacementStore store) {
    return store.readAll().stream()
        .filter(one -> !one.owner().isOutbox() && one.topic().equals(settings.topic()))
        .map(one -> one.owner().name())
        .filter(group -> !isGroupOfService(group))
        .sorted()
        .toList();
  }

  private boolean isGroupOfService(String group) {
    ServiceDescription service = settings.service();
    return (service != null && service.hasGroup().test(group, settings.topic()))
        || OF_RUNNING_CONSUMERS.stream()
            .anyMatch(one ->
                one.settings.group().equals(group)
                    && one.settings.topic().equals(settings.topic()));
  }

  private Verdict decide(List<String> absentGroups) {
    HandlerStores.Database database = settings.invocation().handlerStores().database();
    if ((database != null && database.consumers().hasProcessedMessages()) || hasMovedOnInLog()) {
      return Verdict.MAY_START;
    }
    GroupStartPosition start = settings.arrival().groupStart();
    if (isStartChosen && start != null && tryToStartAt(start)) {
      return Verdict.MAY_START;
    }
    // Without its queues, the group would miss what is sent while it waits.
    Optional<GroupStarting> queueCreator = findQueueCreator();
    queueCreator.ifPresent(queues -> queues.keepMessagesFor(settings.subscription()));
    if (new UnusedTopicCheck(broker, settings, queueCreator.isPresent()).isUnusedBy(absentGroups)) {
      return Verdict.MAY_START;
    }
    return isStartChosen ? Verdict.START_IS_OVERRIDDEN : Verdict.NEEDS_START_POSITION;
  }

  /**
   * Whether the group is past the oldest message, as one is that has run without an inbox. That
   * proves something only on a broker that is read without a group, since the others give a
   * position to each group that they create.
   */
  private boolean hasMovedOnInLog() {
    BrokerAdmin admin = broker.transport().admin();
    Optional<BacklogCursor> withoutGroup = admin.browse(settings.topic());
    withoutGroup.ifPresent(BacklogCursor::close);
    BacklogCursor opened =
        withoutGroup.flatMap(_ -> admin.browse(settings.topic(), settings.group())).orElse(null);
    if (opened == null) {
      return false;
    }
    try (BacklogCursor cursor = opened) {
      long unread = cursor.size();
      cursor.rewind(null);
      return cursor.size() > unread;
    }
  }

  /** Whether the group now has the position that the user has asked for. */
  private boolean tryToStartAt(GroupStartPosition start) {
    return start.storeInitialPositions(
            broker.transport(), settings.subscription(), null, clock.instant())
        || (start.time().isEmpty()
            && broker.transport().admin().backlog(settings.topic(), settings.group()).messages()
                == 0);
  }

  private Optional<GroupStarting> findQueueCreator() {
    return broker
        .transport()
        .capability(GroupStarting.class)
        .filter(starting -> !starting.keepsEarlierMessages());
  }

  private static String describe(List<String> absentGroups, String cureForNewGroup) {
    return ("it waits, because the group is new, and its store knows other groups of the topic,"
            + " which this service lacks: %s. If the group was renamed, restore the former name,"
            + " since an empty inbox repeats effects. %s")
        .formatted(absentGroups, cureForNewGroup);
  }

  private String describeStartPositions() {
    return findQueueCreator().isPresent()
        ? "If it is really new, let it start with the messages that its queues now collect, by"
            + " fromOldest() (in Spring Boot bowline.listeners.<id>.from=oldest)"
        : "If it is really new, say where it starts, by fromOldest(), fromNewest() or from(time)"
            + " (in Spring Boot bowline.listeners.<id>.from)";
  }

  private static String describeOverriddenStart() {
    return "Its start position cannot apply, because the broker has a position for it already, as"
        + " after ensure or bowline.topics. If it is really new, accept that position by"
        + " fromOldest() (in Spring Boot bowline.listeners.<id>.from=oldest), or delete the group"
        + " at the broker, and leave it out of ensure";
  }

  /** Deregisters the consumer, after it has ended or failed to start. */
  public void close() {
    OF_RUNNING_CONSUMERS.remove(this);
  }
}
