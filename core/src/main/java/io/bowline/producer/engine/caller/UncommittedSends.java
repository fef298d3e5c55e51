// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.store.TransactionScope;
import io.bowline.message.Message;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The messages that have left although their commit has failed. While Bowline repeats the
 * transaction, an equal message takes the id of such a one, so that receivers see a duplicate.
 * Those that no commit confirms in the end are logged.
 */
public final class UncommittedSends {
  private static final Logger log = LoggerFactory.getLogger(UncommittedSends.class);

  private static final ScopedValue<Map<String, StagedMessage>> BY_ID = ScopedValue.newInstance();

  private UncommittedSends() {}

  /** Runs all attempts of one transaction. */
  public static <T extends @Nullable Object, E extends Exception> T runAttempts(
      TransactionScope.Work<T, E> attempts) throws E {
    Map<String, StagedMessage> uncommitted = new LinkedHashMap<>(0);
    try {
      return ScopedValue.where(BY_ID, uncommitted).call(attempts::run);
    } finally {
      logWithoutCommit(uncommitted.values());
    }
  }

  /** The id of an equal message of an earlier attempt, unless this attempt uses it already. */
  static Optional<String> findId(CommitSender sender, Message message, List<StagedMessage> staged) {
    if (!BY_ID.isBound()) {
      return Optional.empty();
    }
    return BY_ID.get().values().stream()
        .filter(earlier -> earlier.sender().equals(sender) && areEqual(earlier.given(), message))
        .map(StagedMessage::id)
        .filter(id -> staged.stream().noneMatch(one -> one.id().equals(id)))
        .findFirst();
  }

  private static boolean areEqual(Message one, Message other) {
    return one.topic().equals(other.topic())
        && one.key().equals(other.key())
        && one.tag().equals(other.tag())
        && one.headers().equals(other.headers())
        && Arrays.equals(one.body(), other.body());
  }

  static void recordCommitted(List<StagedMessage> messages) {
    if (BY_ID.isBound()) {
      messages.forEach(message -> BY_ID.get().remove(message.id()));
    }
  }

  static void recordUncommitted(List<StagedMessage> messages) {
    if (BY_ID.isBound()) {
      messages.forEach(message -> BY_ID.get().put(message.id(), message));
    } else {
      logWithoutCommit(messages);
    }
  }

  private static void logWithoutCommit(Collection<StagedMessage> messages) {
    if (!messages.isEmpty()) {
      log.error(
          "The commit of a transaction has failed, or its outcome is unknown, but these messages"
              + " have left or may have: {}. Check their effects. An outbox prevents this",
          LogSafeText.formatList(
              messages.stream().map(one -> one.id() + " of " + one.prepared().topic()).toList()));
    }
  }
}
