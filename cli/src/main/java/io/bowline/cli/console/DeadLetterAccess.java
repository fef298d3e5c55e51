// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.Bowline;
import io.bowline.engine.Plural;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.transport.Loss;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes dead letters, one request of a group at a time where two would disturb each
 * other. Thread-safe.
 */
final class DeadLetterAccess {
  /**
   * The time limit for one read or change of dead letters, the same as on the command line: 5 min.
   */
  static final Duration OPERATION_TIMEOUT = Duration.ofMinutes(5);

  private static final int LOCK_STRIPES = 64;

  final LazyBrokerConnection broker;
  final DeadLetterGroupFinder groupSearch;

  private final ConsoleStores stores;
  private final List<Object> groupLocks = Stream.generate(Object::new).limit(LOCK_STRIPES).toList();

  /** Selects dead letters of a group. All conditions that are not null must match. */
  record LetterFilter(
      ConsoleTopicGroup group, @Nullable String cause, @Nullable String key, @Nullable String id) {
    static LetterFilter of(HttpRequestParameters parameters) {
      return new LetterFilter(
          ConsoleTopicGroup.of(parameters),
          parameters.optional("cause"),
          parameters.optional("key"),
          parameters.optional("id"));
    }

    ConsoleLink link(String path) {
      return group
          .link(path)
          .withParameter("cause", cause)
          .withParameter("key", key)
          .withParameter("id", id);
    }

    private ReplayBuilder toReplayBuilder(Bowline bowline, ConsoleStores stores) {
      ReplayBuilder letters = bowline.replay(group.topic(), group.groupName());
      stores.letterRecords().ifPresent(letters::recordedIn);
      Optional.ofNullable(cause).ifPresent(letters::cause);
      Optional.ofNullable(key).ifPresent(letters::key);
      Optional.ofNullable(id).map(Set::of).ifPresent(letters::ids);
      return cause == null && key == null && id == null ? letters.all() : letters;
    }
  }

  DeadLetterAccess(
      LazyBrokerConnection broker, DeadLetterGroupFinder groupSearch, ConsoleStores stores) {
    this.stores = stores;
    this.broker = broker;
    this.groupSearch = groupSearch;
  }

  <T> T read(LetterFilter choice, Function<ReplayBuilder, T> read) {
    return groupSearch.canReadWithoutDelivery(choice.group)
        ? read.apply(choice.toReplayBuilder(broker.getOrConnect(), stores))
        : runUnderGroupLock(choice, read);
  }

  <T> T runUnderGroupLock(LetterFilter choice, Function<ReplayBuilder, T> change) {
    synchronized (groupLocks.get(Math.floorMod(choice.group.hashCode(), LOCK_STRIPES))) {
      return change.apply(choice.toReplayBuilder(broker.getOrConnect(), stores));
    }
  }

  /**
   * Explains why not all dead letters were read. If all were, or the limit was reached, it returns
   * only the given error text, if any.
   */
  static Optional<String> describeIncompleteRead(
      ReplayReport.End end, boolean complete, @Nullable String trouble) {
    if (complete || end == ReplayReport.End.LIMIT) {
      return Optional.ofNullable(trouble);
    }
    String why = end == ReplayReport.End.TIMEOUT ? "the time of 5 min ended" : trouble;
    return Optional.of("Not all dead letters were read" + (why == null ? "." : ": " + why));
  }

  static String describeLoss(Loss loss) {
    return "The broker removed %s of lane %d, by %s: %s"
        .formatted(
            loss.messages() == 0
                ? "some dead letters"
                : "up to " + Plural.of(loss.messages(), "dead letter"),
            loss.lane(),
            loss.cause(),
            loss.detail());
  }
}
