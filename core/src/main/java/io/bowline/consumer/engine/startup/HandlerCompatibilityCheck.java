// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import io.bowline.consumer.Postponed;
import io.bowline.consumer.engine.framework.FailedInBatch;
import io.bowline.consumer.engine.retrystore.RetryStoreSettings;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.consumer.engine.settings.RedeliveryWindow;
import io.bowline.consumer.engine.settings.ReplayRestriction;
import io.bowline.dedupe.Remembers;
import io.bowline.engine.AtRisk;
import io.bowline.engine.Durations;
import io.bowline.engine.Purging;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.RequiredStore;
import io.bowline.engine.store.StoreRetention;
import io.bowline.inbox.engine.CommitWatch;
import io.bowline.inbox.engine.DeliveryHistory;
import io.bowline.inbox.engine.HandlerBacklog;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.inbox.engine.LetterLog;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.DedupeIdResolver;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that an inbox, a version guard or a dedupe store suits its consumer. What the builder can
 * see is checked at the start. One that is hidden inside the user's handler is checked when it is
 * first called. Thread-safe.
 */
public final class HandlerCompatibilityCheck {
  private static final Logger log = LoggerFactory.getLogger(HandlerCompatibilityCheck.class);
  private static final Logger retentionLog =
      LoggerFactory.getLogger("io.bowline.warnings.long-retention");

  /**
   * The most inboxes and version guards inside the user's handler that are checked; a handler might
   * open one for each message.
   */
  private static final int MAX_NESTED_HANDLERS = 1_000;

  private final Connected broker;
  private final ConsumerSettings settings;
  private final RetainedMessageProbe retainedMessages;

  /**
   * For each inbox or version guard that this consumer has registered with, the action that
   * deregisters it.
   */
  private final Map<HandlerStores.ConsumerRegistry, Runnable> deregistrations =
      new ConcurrentHashMap<>();

  /** The stores and purges of this consumer, as far as they are known. */
  private final Set<Object> stores = new CopyOnWriteArraySet<>();

  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private final AtomicBoolean hasWarnedOfSeparateTransaction = new AtomicBoolean();
  private Consumer<RequiredStore> databaseListener = _ -> {};
  private boolean closed;
  private volatile boolean hasCalledInbox;
  private volatile boolean hasBypassedInbox;
  private volatile boolean hasVersionGuard;
  private volatile @Nullable String versionGuardWarning;

  /**
   * Checks the handler and registers the consumer with it. Must be followed by {@link #close}.
   *
   * @throws IllegalStateException if the consumer must not start
   */
  public HandlerCompatibilityCheck(Connected broker, ConsumerSettings settings) {
    this.broker = broker;
    this.settings = settings;
    this.retainedMessages =
        new RetainedMessageProbe(
            broker,
            settings.topic(),
            settings.group(),
            settings.invocation().redeliveryWindow().total());
    HandlerStores handler = settings.invocation().handlerStores();
    Optional<String> refusal =
        findRefusalReason(handler)
            .or(() -> describeRefusedRetention(settings.invocation().dedupeStore()))
            .or(this::describeUnusedIdHeader);
    if (refusal.isPresent()) {
      throw new IllegalStateException(describeConsumer() + " is not started: " + refusal.get());
    }
    if (handler.database() != null) {
      handler.database().store().checkAtStart();
      settings.arrival().gaps().storeChoice().checkAtStart();
      handler.lettersIn("").ifPresent(LetterLog::checkAtStart);
      registerWith(handler, handler.database());
    }
    followTopic(settings.invocation().dedupeStore());
    warnOfAuditedRetention(handler.retentionOfIds());
    warnOfAuditedRetention(settings.invocation().dedupeStore());
    RetryStoreSettings retrySettings = settings.diversion().retryStore();
    Stream.of(
            settings.invocation().dedupeStore(),
            settings.invocation().attemptStore(),
            settings.arrival().sentLog(),
            settings.arrival().gaps().store(),
            retrySettings == null ? null : retrySettings.store())
        .filter(Objects::nonNull)
        .forEach(stores::add);
  }

  /** Registers the consumer with an inbox or a version guard. */
  private void registerWith(HandlerStores handler, HandlerStores.Database database) {
    followTopic(handler.retention()); // before its purge learns of the topic
    deregistrations.put(
        database.consumers(),
        database.consumers().registerConsumer(settings.topic(), settings.group()));
    stores.addAll(List.of(database.store(), database.purge()));
    if (database.letters() != null) {
      database.letters().followConsumer(settings.topic(), retainedMessages::findLetterRetention);
    }
    if (handler.isInbox()) {
      hasCalledInbox = true;
    }
    if (handler.isVersionGuard() && !hasVersionGuard) {
      recordVersionGuard();
    }
  }

  /**
   * Whether the handler is an inbox, or has called one for each message so far, so that a
   * redelivery repeats no effect.
   */
  public boolean hasInbox() {
    return settings.invocation().handlerStores().isInbox() || (hasCalledInbox && !hasBypassedInbox);
  }

  /** Reports the database of each inbox or version guard, as soon as it is known. */
  public synchronized void registerDatabaseListener(Consumer<RequiredStore> listener) {
    databaseListener = listener;
    Optional.ofNullable(settings.invocation().handlerStores().database())
        .map(HandlerStores.Database::store)
        .ifPresent(listener);
  }

  private String describeConsumer() {
    return "Consumer " + settings.group() + " of " + settings.topic();
  }

  private Optional<String> findRefusalReason(HandlerStores handler) {
    if (handler.routing() != null && settings.admission().breaker() != null) {
      return Optional.of(
          "its circuit breaker would stop the messages of all databases when one fails. Remove it,"
              + " and throw Postponed while a dependency is down");
    }
    return handler.isVersionGuard()
        ? describeVersionGuardConflict()
        : describeRefusedRetention(handler.retention());
  }

  private Optional<String> describeRefusedRetention(@Nullable Remembers retention) {
    if (retention == null || StoreRetention.followingTopicsOf(retention).isPresent()) {
      return Optional.empty();
    }
    RedeliveryWindow window = settings.invocation().redeliveryWindow();
    if (retention.remembers().compareTo(window.total()) < 0) {
      return Optional.of(
          describeTooShort(retention, window.total())
              + " (redeliveredFor%s). Remove or increase the time that it remembers, or declare a shorter time"
                  .formatted(window.replayedFor().isZero() ? "" : " and replayedFor"));
    }
    return describeLongerTopicRetention(retention)
        .filter(_ -> broker.retentions().isEnforced(settings.topic()));
  }

  private Optional<String> describeLongerTopicRetention(Remembers retention) {
    return broker
        .retentions()
        .findRetention(settings.topic())
        .filter(kept -> retention.remembers().compareTo(kept) < 0)
        .map(kept ->
            describeTooShort(retention, kept)
                + " (the topic's retention, as audited). Remove or increase the time that it"
                + " remembers (for an inbox in Spring Boot bowline.inbox.remembers)");
  }

  private static String describeTooShort(Remembers retention, Duration needed) {
    return "%s remembers processed messages for %s, but they may be delivered again up to %s later"
        .formatted(
            retention.memory(), Durations.format(retention.remembers()), Durations.format(needed));
  }

  /** Lets a store whose time the user has not set keep what this consumer may receive again. */
  private void followTopic(@Nullable Remembers store) {
    StoreRetention.followingTopicsOf(store)
        .ifPresent(retention ->
            retention.follow(
                new StoreRetention.Reader(
                    broker.config().address().toString(), settings.topic(), settings.group()),
                retainedMessages));
  }

  private Optional<String> describeUnusedIdHeader() {
    boolean isUsed =
        settings.invocation().handlerStores().retentionOfIds() != null
            || settings.invocation().dedupeStore() != null;
    return isUsed || settings.invocation().identity().idHeader() == null
        ? Optional.empty()
        : Optional.of(
            "idHeader is set, but it has no inbox or dedupe store. Pass the inbox's handler to"
                + " start directly, add a dedupe store, or remove idHeader");
  }

  /** Why a version guard would wait in vain for messages that the consumer keeps from it. */
  private Optional<String> describeVersionGuardConflict() {
    if (settings.invocation().hasMessageFilter()) {
      return Optional.of(
          "a version guard waits for every version of a key, also for those that a filter drops."
              + " Return early from the guard's handler instead");
    }
    if (!settings.subscription().tags().passesAll()) {
      return Optional.of(
          "a version guard waits for every version of a key, also for those whose tags are filtered"
              + " out. Check Received.tag() in the guard's handler instead, or use an inbox");
    }
    if (settings.diversion().retryStore() != null) {
      return Optional.of(
          "a version guard defers a message until an earlier version has arrived, which the retry"
              + " store would queue behind it. Use an inbox with the retry store, or the guard"
              + " without it");
    }
    return Optional.empty();
  }

  private void recordVersionGuard() {
    hasVersionGuard = true;
    if (settings.diversion().shedding() != null) {
      log.warn(
          "{} sheds only messages without a number of their key: its version guard waits for every"
              + " version, so a shed one would stop its key",
          describeConsumer());
    }
    versionGuardWarning = describeVersionGuardConflict().orElse(null);
    if (versionGuardWarning == null && settings.invocation().dedupeStore() != null) {
      versionGuardWarning =
          "a version guard waits for every version of a key, also for one that the dedupe store"
              + " skips because its id was used before. Remove the dedupe store, since the guard"
              + " skips duplicates itself";
      log.warn("{} is DEGRADED: {}", describeConsumer(), versionGuardWarning);
    }
  }

  /**
   * Whether the message may be shed, which takes it out of the order of its key. The group's own
   * replay has waited already, and no replay could return a dead letter to this group.
   */
  public boolean mayShed(Received message) {
    if (ReplayRestriction.isReplayOf(settings.group(), message)
        || message.headers().containsKey(DeadLetterHeaders.TOPIC)) {
      return false;
    }
    return !hasVersionGuard || message.stamp().flatMap(Stamp::keyNumber).isEmpty();
  }

  /** Whether the handler is known to run in the transaction of an inbox or version guard. */
  public boolean keepsConnectionDuringCalls() {
    return !deregistrations.isEmpty();
  }

  /** Whether the handler has an inbox whose messages could share transactions. */
  public boolean canShareTransactions() {
    HandlerStores.Database database = settings.invocation().handlerStores().database();
    return database != null && database.store().canShareTransactions();
  }

  /** What may stop keys or lose data although the consumer runs, for its health. */
  public List<String> healthRisks() {
    return Stream.concat(
            Stream.ofNullable(versionGuardWarning),
            stores.stream().flatMap(store -> AtRisk.of(store).stream()))
        .distinct()
        .toList();
  }

  /** The greatest lag of the purges of this consumer's stores, in seconds. */
  public double purgeLagSeconds() {
    return stores.stream().mapToDouble(Purging::lagSeconds).max().orElse(0);
  }

  /**
   * A refusal would stop the service just when an operator extends the retention to save a backlog.
   */
  private void warnOfAuditedRetention(@Nullable Remembers retention) {
    if (retention != null
        && StoreRetention.followingTopicsOf(retention).isEmpty()
        && describeRefusedRetention(retention).isEmpty()) {
      describeLongerTopicRetention(retention)
          .filter(throttledLog::allows)
          .ifPresent(
              why -> retentionLog.warn("{} risks doubled effects: {}", describeConsumer(), why));
    }
  }

  /**
   * Checks an inbox or version guard that the user's handler calls. If it serves another group,
   * messages would be lost, so they are postponed. Other mismatches are only risks.
   */
  private synchronized void checkNestedHandler(
      HandlerStores nested, HandlerStores.Database database) {
    if (closed
        || deregistrations.containsKey(database.consumers())
        || deregistrations.size() >= MAX_NESTED_HANDLERS) {
      return;
    }
    try {
      registerWith(nested, database);
    } catch (IllegalStateException refusal) {
      throw new Postponed(
          describeConsumer()
              + " keeps its messages, since its handler calls an inbox or version guard of"
              + " another group",
          refusal);
    }
    // A member must not leave its group because one of several databases is away.
    if (settings.invocation().handlerStores().routing() == null) {
      databaseListener.accept(database.store());
    }
    warnOfAuditedRetention(nested.retentionOfIds());
    findRefusalReason(nested)
        .filter(_ -> throttledLog.allows("hidden"))
        .ifPresent(why ->
            log.warn(
                "{} calls an inbox or version guard that does not suit it: {}",
                describeConsumer(),
                why));
  }

  public HandlerCallContext.CallingConsumer checksForCall(HandlerInvocation call) {
    return new HandlerCallContext.CallingConsumer() {
      private boolean isDeduplicated = settings.invocation().dedupeStore() != null;
      private @Nullable RequiredStore handlerDatabase;

      @Override
      public void registerStores(HandlerStores called) {
        HandlerStores.Database database = Objects.requireNonNull(called.database());
        handlerDatabase = database.store();
        isDeduplicated |= called.isInbox();
        if (!settings.invocation().handlerStores().isInbox()) {
          call.messages().forEach(one -> one.lettersOfCalledInbox = database.letters());
        }
        if (!deregistrations.containsKey(database.consumers())) {
          checkNestedHandler(called, database);
        }
      }

      @Override
      public @Nullable CommitWatch commitWatch() {
        return call.firstMessage.deliverySource.watchCommits(call.messages());
      }

      @Override
      public void recordHandlerSkipped() {
        call.handlerSkipped = true;
      }

      @Override
      public void recordFiltered(Received message) {
        settings.arrival().gaps().recordFiltered(message);
      }

      @Override
      public void recordHandlerReturned() {
        if (handlerDatabase == null && !call.handlerSkipped && !hasBypassedInbox) {
          hasBypassedInbox = true;
        }
      }

      @Override
      public void recordDatabaseFailure(String description) {
        call.databaseFailure = description;
      }

      @Override
      public void recordPossibleLockWait() {
        call.mayHaveWaitedForLock = true;
      }

      @Override
      public void warnOfSeparateTransaction(
          String outbox, boolean joinsManagedTransaction, String remedy) {
        if (handlerDatabase != null
            && !(joinsManagedTransaction && handlerDatabase.hasTransactionManager())
            && hasWarnedOfSeparateTransaction.compareAndSet(false, true)) {
          log.warn(
              "{} has an inbox or version guard, and its handler calls inTransaction of outbox {}."
                  + " That commits separately from the handler's transaction, so its changes and"
                  + " messages are repeated whenever the message is retried. Unless you intend"
                  + " that, call {}. Logged once",
              describeConsumer(),
              outbox,
              remedy);
        }
      }

      @Override
      public @Nullable Class<?> fatalClassOf(Throwable failure) {
        return settings
            .disposition()
            .failureClasses()
            .fatalClassOf(failure instanceof FailedInBatch named ? named.failure() : failure);
      }

      @Override
      public boolean savesProgress() {
        return settings.arrival().gaps().store() != null;
      }

      /* If the user's code chooses the inbox, the next messages may belong to another. */
      @Override
      public @Nullable HandlerBacklog findBacklog(Duration soleOwnership) {
        HandlerStores own = settings.invocation().handlerStores();
        return own.isInbox() && own.routing() == null && call.forecast != null
            ? call.forecast.findBehind(call.queue, call.firstMessage, soleOwnership)
            : null;
      }

      @Override
      public boolean readsFromBroker(String address) {
        return broker.config().address().toString().equals(address);
      }

      @Override
      public @Nullable String dedupeIdHeader() {
        return settings.invocation().identity().idHeader();
      }

      @Override
      public DeliveryHistory historyOf(Received message) {
        return call.messages().stream()
            .filter(one -> one.message.id().equals(message.id()))
            .findFirst()
            .map(InFlightMessage::history)
            .orElse(DeliveryHistory.FIRST);
      }

      @Override
      public boolean wouldSkipAsDuplicate(
          String topic, String id, Map<String, String> headers, @Nullable String tag) {
        DedupeIdResolver identity = settings.invocation().identity();
        return isDeduplicated
            && topic.equals(settings.topic())
            && settings.subscription().tags().passes(tag)
            && call.messages().stream()
                .map(one -> identity.dedupeIdOf(one.message.id(), one.message.headers()))
                .anyMatch(identity.dedupeIdOf(id, headers)::equals);
      }
    };
  }

  /**
   * Deregisters the consumer from its inboxes and version guards, after it has ended or failed to
   * start.
   */
  public synchronized void close() {
    closed = true;
    retainedMessages.onConsumerEnded();
    deregistrations.values().forEach(Runnable::run);
    deregistrations.clear();
  }
}
