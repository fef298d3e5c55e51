// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.gap.GapStore;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.inbox.engine.InboxGapStore;
import io.bowline.inbox.engine.InboxLedger;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Which gap store a consumer has: the one that the user has named, or else that of its inbox.
 * Thread-safe.
 */
public final class GapStoreChoice {
  private final @Nullable GapStore store;
  private final boolean isNamed;

  /** The inbox in the store's database; null if none is known. */
  private final @Nullable InboxGapStore inbox;

  /** Null without a store, or without an inbox that can be reconciled. */
  final @Nullable FilteredNumberBuffer filteredNumbers;

  private final String whyNone;
  private volatile boolean readsSeveralBrokers;

  private GapStoreChoice(
      @Nullable GapStore store,
      boolean isNamed,
      @Nullable InboxGapStore inbox,
      Optional<InboxLedger> ledger,
      String whyNone) {
    this.filteredNumbers = ledger.map(FilteredNumberBuffer::new).orElse(null);
    this.store = store;
    this.isNamed = isNamed;
    this.inbox = inbox;
    this.whyNone = whyNone;
  }

  /** The store that the user has named for a consumer with this handler. */
  public static GapStoreChoice named(GapStore store, HandlerStores handler) {
    return new GapStoreChoice(
        store,
        true,
        inboxOf(handler).filter(inbox -> inbox.isSameAs(store)).orElse(null),
        handler.ledger(),
        "");
  }

  /** No store, because the user wants none. */
  public static GapStoreChoice turnedOff() {
    return none("it is turned off");
  }

  /**
   * The store of the handler's inbox, if the consumer can have it at no further cost or risk.
   *
   * @param brokerFilters whether the broker may leave out messages, whose numbers would be missing
   * @param isInMemory whether the broker is in memory. Its members must not take lanes from those
   *     of a real broker in a shared database
   */
  public static GapStoreChoice byDefault(
      HandlerStores handler, boolean brokerFilters, boolean isInMemory) {
    InboxGapStore inbox = inboxOf(handler).orElse(null);
    if (handler.routing() != null) {
      return none("its inbox has several databases");
    }
    if (inbox == null) {
      return none("only an inbox that is the handler itself brings one");
    }
    if (isInMemory) {
      return none("its broker is in memory");
    }
    return brokerFilters
        ? none("it filters by tags")
        : new GapStoreChoice(
            inbox.store(), false, inbox, handler.ledger(), "its group reads two brokers");
  }

  private static GapStoreChoice none(String reason) {
    return new GapStoreChoice(null, false, null, Optional.empty(), reason);
  }

  private static Optional<InboxGapStore> inboxOf(HandlerStores handler) {
    return Optional.ofNullable(handler.database()).map(HandlerStores.Database::gapStore);
  }

  /** The store of the current subscription; null for none. */
  public @Nullable GapStore store() {
    return readsSeveralBrokers && !isNamed ? null : store;
  }

  /** The store that the user has named; null for none. */
  public @Nullable GapStore namedStore() {
    return isNamed ? store : null;
  }

  /** Why the consumer has no store; empty if it has one. */
  public Optional<String> reasonForNone() {
    return store() == null ? Optional.of(whyNone) : Optional.empty();
  }

  /**
   * Checks a store that the user has not asked for.
   *
   * @throws IllegalStateException if it lacks a table or a right
   */
  public void checkAtStart() {
    if (inbox != null && !isNamed) {
      inbox.checkAtStart();
    }
  }

  /**
   * Decides for the next subscription. Members on two brokers have lanes with the same numbers, and
   * would take them from each other in the store.
   */
  public void beforeJoining(boolean groupReadsSeveralBrokers) {
    readsSeveralBrokers = groupReadsSeveralBrokers;
  }

  /** Whether the inbox shows that a member without the store may have had the lane since a save. */
  boolean hasUnsavedMessages(GapStore.GroupLane lane) {
    return inbox != null && inbox.hasUnsavedMessages(lane);
  }

  /** Whether the store is in the database of an inbox, which reveals members that do not use it. */
  public boolean isBesideInbox() {
    return inbox != null && store() != null;
  }
}
