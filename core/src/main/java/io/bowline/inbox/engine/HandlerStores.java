// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.dedupe.Remembers;
import io.bowline.engine.Purging;
import io.bowline.engine.store.RequiredStore;
import io.bowline.message.Received;
import io.bowline.move.engine.PlacementStore;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Describes where a handler records the messages that it has processed. Each inbox and version
 * guard has one description, which all its handlers share. A consumer reads it at its start, or
 * learns it through {@link HandlerCallContext} if the user's code wraps the handler. Thread-safe.
 *
 * @param retention how long processed messages are remembered; null if they are not
 * @param database null unless the handler's transactions have exactly one
 * @param routing null unless the messages belong to several databases
 */
public record HandlerStores(
    Kind kind,
    @Nullable Remembers retention,
    @Nullable Database database,
    @Nullable Routing routing) {

  /** For a store without a purge of its own. */
  public static final Purging NO_PURGE = () -> Duration.ZERO;

  /** Who keeps a message from taking effect twice. */
  public enum Kind {
    /** Nobody, or the user's own code. */
    NONE,
    /** An inbox, which skips each message whose id it remembers. */
    INBOX,
    /**
     * A version guard, which remembers no ids, and defers a message until the earlier versions of
     * its key have arrived.
     */
    VERSION_GUARD
  }

  /** A handler of an inbox or a version guard. */
  public interface Source {
    HandlerStores stores();
  }

  /** A handler of an inbox, which the user's code can ask for its retention. */
  public interface InboxSource extends Source, Remembers {
    @Override
    default Duration remembers() {
      return Objects.requireNonNull(stores().retention).remembers();
    }

    @Override
    default String memory() {
      return Objects.requireNonNull(stores().retention).memory();
    }
  }

  /**
   * The consumers of an inbox or a version guard. If it served two groups of a topic, each would
   * skip the messages of the other.
   */
  public interface ConsumerRegistry {
    /**
     * Registers a consumer that is about to use it.
     *
     * @return what is called when that consumer has ended, or has failed to start; possibly twice
     * @throws IllegalStateException if it must not start
     */
    Runnable registerConsumer(String topic, String group);

    /**
     * Whether it has the record of a message, which a consumer in any process has processed. Waits
     * for the database, and throws if that fails.
     */
    default boolean hasProcessedMessages() {
      return false;
    }

    /** Adds the answer of {@link #hasProcessedMessages} to a registration. */
    static ConsumerRegistry of(ConsumerRegistry registration, BooleanSupplier hasRecords) {
      return new ConsumerRegistry() {
        @Override
        public Runnable registerConsumer(String topic, String group) {
          return registration.registerConsumer(topic, group);
        }

        @Override
        public boolean hasProcessedMessages() {
          return hasRecords.getAsBoolean();
        }
      };
    }
  }

  /**
   * The database of an inbox or a version guard.
   *
   * @param placements where it records which broker has each topic; null if it does not
   * @param allowsRetryStore whether the consumer can have a retry store in it
   * @param gapStore null unless it brings one
   * @param letters null unless it records dead letters
   */
  public record Database(
      RequiredStore store,
      @Nullable PlacementStore placements,
      Purging purge,
      ConsumerRegistry consumers,
      boolean allowsRetryStore,
      @Nullable InboxGapStore gapStore,
      @Nullable LetterLog letters) {
    /** A database that brings no gap store, and records no letters. */
    public Database(
        RequiredStore store,
        @Nullable PlacementStore placements,
        Purging purge,
        ConsumerRegistry consumers,
        boolean allowsRetryStore) {
      this(store, placements, purge, consumers, allowsRetryStore, null, null);
    }
  }

  /**
   * How messages are divided among several databases. The functions of a message must not throw.
   *
   * @param databaseOf names the database of a message, or returns an empty text. It keeps equal ids
   *     apart in the retry store and the attempt store
   * @param bulkheadOf names the share of the handlers that a message uses; each share has the whole
   *     concurrency
   * @param maxDatabases how many shares can be busy at the same time
   * @param lettersIn the records of dead letters in the database of this name; empty if there is no
   *     such database. It throws while that database is known to fail
   */
  public record Routing(
      Function<Received, String> databaseOf,
      Function<Received, String> bulkheadOf,
      int maxDatabases,
      Function<String, Optional<LetterLog>> lettersIn) {
    /** Databases that record no letters. */
    public Routing(
        Function<Received, String> databaseOf,
        Function<Received, String> bulkheadOf,
        int maxDatabases) {
      this(databaseOf, bulkheadOf, maxDatabases, _ -> Optional.empty());
    }
  }

  /** Describes a handler of any type. */
  public static HandlerStores of(Object handler) {
    return handler instanceof Source source
        ? source.stores()
        : new HandlerStores(Kind.NONE, handler instanceof Remembers own ? own : null, null, null);
  }

  public static HandlerStores inbox(Remembers retention, Database database) {
    return new HandlerStores(Kind.INBOX, retention, database, null);
  }

  /** An inbox in each of several databases. The consumer learns of each at its first call. */
  public static HandlerStores routedInbox(Remembers retention, Routing routing) {
    return new HandlerStores(Kind.INBOX, retention, null, routing);
  }

  public static HandlerStores versionGuard(Remembers retention, Database database) {
    return new HandlerStores(Kind.VERSION_GUARD, retention, database, null);
  }

  /** The retention of a handler that repeats an effect once it has forgotten its id, or null. */
  public @Nullable Remembers retentionOfIds() {
    return isVersionGuard() ? null : retention;
  }

  public Optional<PlacementStore> placements() {
    return Optional.ofNullable(database).map(Database::placements);
  }

  public Optional<InboxLedger> ledger() {
    return Optional.ofNullable(database).map(Database::gapStore).flatMap(InboxGapStore::ledger);
  }

  public boolean allowsRetryStore() {
    return database == null || database.allowsRetryStore;
  }

  public boolean isInbox() {
    return kind == Kind.INBOX;
  }

  public boolean isVersionGuard() {
    return kind == Kind.VERSION_GUARD;
  }

  /** Whether a message is recorded for its group in the transaction of its effect. */
  public boolean hasEffectsOnce() {
    return kind != Kind.NONE;
  }

  /** Where the dead letters of a {@linkplain #databaseOf database} are recorded, if they are. */
  public Optional<LetterLog> lettersIn(String databaseName) {
    return routing != null
        ? routing.lettersIn.apply(databaseName)
        : Optional.ofNullable(database).filter(_ -> databaseName.isEmpty()).map(Database::letters);
  }

  /** Names the database of a message; empty if the handler has at most one. */
  public String databaseOf(Received message) {
    return routing == null ? "" : routing.databaseOf.apply(message);
  }
}
