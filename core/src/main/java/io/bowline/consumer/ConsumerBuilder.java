// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.attempt.AttemptStore;
import io.bowline.backlog.BacklogListener;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.consumer.engine.ConsumerAssembler;
import io.bowline.consumer.engine.ReceiveEngine;
import io.bowline.consumer.engine.failure.HandlerFailureClassifier;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.consumer.engine.framework.SharedConcurrency;
import io.bowline.consumer.engine.gap.GapSettings;
import io.bowline.consumer.engine.gap.GapStoreChoice;
import io.bowline.consumer.engine.invocation.HandlerAdapter;
import io.bowline.consumer.engine.invocation.InterceptorChain;
import io.bowline.consumer.engine.invocation.SharedTransactionCall;
import io.bowline.consumer.engine.reconcile.GroupRegistration;
import io.bowline.consumer.engine.reconcile.SelfCheckScheduler;
import io.bowline.consumer.engine.reconcile.WatermarkCheck;
import io.bowline.consumer.engine.retrystore.RetryStoreSettings;
import io.bowline.consumer.engine.settings.ConsumerSettingChecks;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.AdmissionSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.ArrivalSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.BacklogSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.DispositionSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.DiversionSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.InvocationSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.Ordering;
import io.bowline.consumer.engine.settings.ConsumerSettings.SchedulingSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.SettlementSettings;
import io.bowline.consumer.engine.settings.GroupStartPosition;
import io.bowline.consumer.engine.settings.RedeliveryWindow;
import io.bowline.consumer.engine.startup.BlockingRetryWarning;
import io.bowline.consumer.engine.startup.ConsumerStartLogger;
import io.bowline.consumer.engine.startup.EarlierReleaseCheck;
import io.bowline.consumer.engine.startup.HandlerCompatibilityCheck;
import io.bowline.consumer.engine.startup.RenamedGroupCheck;
import io.bowline.dedupe.DedupeStore;
import io.bowline.dedupe.Remembers;
import io.bowline.engine.Internal;
import io.bowline.engine.Names;
import io.bowline.gap.GapListener;
import io.bowline.gap.GapStore;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.DedupeIdResolver;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.report.SentLog;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryStore;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TagFilter;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.QueueLocking;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Settings of a consumer, all with safe defaults. Not thread-safe. */
@SuppressWarnings("exports")
public final class ConsumerBuilder extends ConsumerInternals.Owner {
  /** The default {@link #concurrency}: 16 handler threads. */
  public static final int DEFAULT_CONCURRENCY = 16;

  /** The default {@link #maxInMemory(int, long)} in messages. */
  public static final int DEFAULT_MAX_MESSAGES = 32_000;

  /** The default {@link #maxInMemory(int, long)} in bytes if the heap is large enough: 64 MiB. */
  public static final long DEFAULT_MAX_BYTES = ConsumerSettings.DEFAULT_MAX_BYTES;

  /** The default {@link #leaveWithin}: 10 s. */
  public static final Duration DEFAULT_LEAVE_WITHIN = Duration.ofSeconds(10);

  /** The default {@link #stuckAfter}: 5 min. */
  public static final Duration DEFAULT_STUCK_AFTER = Duration.ofMinutes(5);

  /** The default {@link #lagEvery}: 30 s. */
  public static final Duration DEFAULT_LAG_EVERY = Duration.ofSeconds(30);

  /** The default of {@link #parkKey(int)}: 10,000 keys. */
  public static final int DEFAULT_MAX_PARKED_KEYS = 10_000;

  /** The default {@link #maxStored} in keys. */
  public static final int DEFAULT_MAX_STORED_KEYS = 100_000;

  /** The default {@link #maxStored} in messages. */
  public static final int DEFAULT_MAX_STORED_MESSAGES = 1_000_000;

  /** The most threads that call handlers of {@link #startAsync}: 16. */
  public static final int MAX_CALLING_THREADS = HandlerAdapter.MAX_CALLING_THREADS;

  /** The default {@link #redeliveredFor}: 7 days, for which Kafka keeps a message by default. */
  public static final Duration DEFAULT_REDELIVERED_FOR = Duration.ofDays(7);

  /** The default {@link #replayedFor}: 7 days. */
  public static final Duration DEFAULT_REPLAYED_FOR = Duration.ofDays(7);

  private final Connected broker;
  private final String topic;
  private final String group;
  private final List<HandlerInterceptor> interceptors = new ArrayList<>();
  private Ordering ordering = Ordering.PER_KEY;
  private TagFilter tags = TagFilter.ALL;
  private MessageFilter messageFilter = new MessageFilter(null);
  private boolean hasUserFilter;
  private @Nullable GroupStartPosition groupStart;
  private boolean isStartChosen;
  private int concurrency = DEFAULT_CONCURRENCY;
  private boolean virtualThreads;
  private int maxMessagesInMemory = DEFAULT_MAX_MESSAGES;
  private OptionalLong maxBytesInMemory = OptionalLong.empty();
  private int maxMessagesPastOldestUnacknowledged = SubscriptionSpec.DEFAULT_MAX_SPAN;
  private @Nullable Duration commitInterval;
  private Duration leaveWithin = DEFAULT_LEAVE_WITHIN;
  private Retry retry = Retry.attempts(Retry.DEFAULT_ATTEMPTS);
  private boolean countsEveryFailure;
  private HandlerFailureClassifier failureClasses = HandlerFailureClassifier.DEFAULT;
  private @Nullable String deadLetterTopic;
  private int maxParkedKeys;
  private @Nullable RetryStore retryStore;
  private @Nullable Duration storeRetriesAfter;
  private int maxStoredKeys = DEFAULT_MAX_STORED_KEYS;
  private int maxStoredMessages = DEFAULT_MAX_STORED_MESSAGES;
  private boolean isMaxStoredConfigured;
  private @Nullable AttemptStore attemptStore;
  private @Nullable DedupeStore dedupeStore;
  private DedupeIdResolver dedupeIdentity = DedupeIdResolver.BY_MESSAGE_ID;
  private Duration redeliveredFor = DEFAULT_REDELIVERED_FOR;
  private Duration replayedFor = DEFAULT_REPLAYED_FOR;
  private @Nullable GapListener gapListener;
  private @Nullable GapStore gapStore;
  private boolean isGapStoreTurnedOff;
  private @Nullable ServiceDescription service;
  private @Nullable SentLog sentLog;
  private double maxCallsPerSecond = Double.POSITIVE_INFINITY;
  private @Nullable CircuitBreaker breaker;
  private @Nullable Duration breakerGiveUpAfter;
  private @Nullable SharedConcurrency sharedConcurrency;
  private Duration stuckAfter = DEFAULT_STUCK_AFTER;
  private Duration lagCheckInterval = DEFAULT_LAG_EVERY;
  private ConsumerSettings.@Nullable BacklogAlarmSettings backlogAlarm;
  private ConsumerSettings.@Nullable SheddingSettings shedding;

  /**
   * A builder over an open transport; users get one from {@code Bowline.consumer(topic, group)}.
   *
   * @throws IllegalArgumentException if topic or group is blank
   * @hidden
   */
  @Internal
  public ConsumerBuilder(Connected broker, String topic, String group) {
    this.broker = broker;
    this.topic = Names.required("topic", topic);
    this.group = Names.required("group", group);
  }

  /**
   * Handles only messages whose {@linkplain Received#tag tag} matches one of these patterns. A
   * pattern is words separated by dots, where {@code *} stands for one word and {@code #} for any
   * number of words: {@code order.*}. For a message without a tag, its {@linkplain Received#type
   * type} counts, and one with neither matches only {@code #}. The default is all messages.
   *
   * <p>Other messages are acknowledged for the whole group, even if another member has a different
   * filter. Changing the filter later does not bring them back. A filter cannot be combined with a
   * version guard, which must see every message of a key.
   *
   * <p>A broker that can filter does not deliver the other messages at all, so lost messages cannot
   * be detected. With {@link #onGap}, {@link #gapStore} or {@link #sentLog} the consumer therefore
   * receives everything and filters by itself.
   *
   * <p>A dead letter that this group replays is handled whatever its tag.
   *
   * @throws IllegalArgumentException if there is no pattern or only {@code *}, or one is blank, has
   *     more than 255 bytes, blanks at an end, a {@code |}, a control character, or a wildcard
   *     within a word
   */
  public ConsumerBuilder tags(String... patterns) {
    this.tags = TagFilter.of(List.of(patterns));
    return this;
  }

  /**
   * Passes only the messages for which the predicate is true to the handler; others are
   * acknowledged, and count as handled. It runs at each attempt, on the handler's thread, inside
   * the interceptors and before the transaction of an inbox. If it throws, the attempt fails. With
   * several filters, a message must pass all. A version guard is refused, since it awaits every
   * version. The default is no filter.
   */
  public ConsumerBuilder filter(Predicate<Received> predicate) {
    this.messageFilter = messageFilter.and(Objects.requireNonNull(predicate, "predicate"));
    this.hasUserFilter = true;
    return this;
  }

  /**
   * Confirms that a new group starts with the oldest message. The default is the oldest message
   * too. But without this call, {@link #fromNewest} or {@link #from}, a new group with an inbox or
   * a version guard waits if it may be another one renamed.
   */
  public ConsumerBuilder fromOldest() {
    this.isStartChosen = true;
    this.groupStart = null;
    return this;
  }

  /**
   * Lets a new group skip the messages that exist when it first starts. The default is the oldest
   * message.
   *
   * <p>A group is new as long as the broker has no read position for it. Restarts, further members
   * and added lanes therefore skip nothing. On RabbitMQ and RocketMQ, {@code ensure} already gives
   * a position to the groups that it names. Kafka forgets the position of a group that had no
   * members for {@code offsets.retention.minutes}; if a gap store has its progress, it then starts
   * with the oldest message. On RocketMQ this setting needs {@code namesrv} in the address.
   */
  public ConsumerBuilder fromNewest() {
    this.isStartChosen = true;
    this.groupStart = new GroupStartPosition(Optional.empty());
    return this;
  }

  /**
   * Lets a new group begin with the first message of each lane from this time on: by the messages'
   * timestamps on Kafka, by the broker's clock on RocketMQ. It replaces {@link #fromNewest}, which
   * says when a group is new. The start fails if the time is more than a minute in the future, and
   * on RabbitMQ, which keeps no earlier messages. The default is the oldest message.
   */
  public ConsumerBuilder from(Instant time) {
    this.isStartChosen = true;
    this.groupStart = new GroupStartPosition(Optional.of(time));
    return this;
  }

  /**
   * The most messages that are handled at the same time. Two messages of one key are never handled
   * at the same time. The default is 16. A lane that uses its share of the handlers gets only those
   * that other lanes leave idle.
   */
  public ConsumerBuilder concurrency(int handlers) {
    this.concurrency = CallLimits.requireValidConcurrency(handlers);
    return this;
  }

  /**
   * Handles one message of each lane at a time, in the broker's order, with or without keys, as a
   * plain Kafka consumer does. Otherwise only the messages of one key keep their order. The default
   * is off. A message that is being retried then holds up its whole lane, and no more calls run at
   * once than this member has lanes. A batch has consecutive messages of its lane. Only a message
   * that is dead-lettered, shed or {@link OutOfTurn} is passed by later ones.
   *
   * <p>The start fails with a {@link #retryStore}, and where members share a lane, as on RocketMQ.
   */
  public ConsumerBuilder orderPerLane() {
    this.ordering = Ordering.PER_LANE;
    return this;
  }

  /**
   * Whether handlers run on virtual threads, up to {@link #concurrency} at a time. The default is
   * false. Set {@code true} for a concurrency of thousands, if the handlers mostly wait. A handler
   * that computes then holds up other virtual threads, since the JDK does not preempt them.
   */
  public ConsumerBuilder virtualThreads(boolean enabled) {
    this.virtualThreads = enabled;
    return this;
  }

  /**
   * Limits how many unacknowledged messages the consumer holds in memory, and how many bytes their
   * bodies, keys and headers take. The default is 32,000 messages and a share of the heap, up to 64
   * MiB. The consumer reads about 1,000 messages ahead, and more only while handlers lack work, as
   * behind a run of one key or a failing key. Each lane has a share, and is paused alone when that
   * is used up: half of an equal share is reserved for it, and it may borrow up to a quarter of the
   * whole. One poll may exceed the bytes, by messages that are larger than all recent ones of their
   * lane.
   */
  public ConsumerBuilder maxInMemory(int messages, long bytes) {
    int checkedMessages = ConsumerSettingChecks.requirePositive("bound of messages", messages);
    this.maxBytesInMemory =
        OptionalLong.of(ConsumerSettingChecks.requirePositive("bound of bytes", bytes));
    this.maxMessagesInMemory = checkedMessages;
    return this;
  }

  /**
   * Limits only the number of messages in memory. The default is 32,000 messages. The limit of
   * bytes stays a share of the heap, unless you have set it.
   *
   * @throws IllegalArgumentException if it is less than 1
   */
  public ConsumerBuilder maxInMemory(int messages) {
    this.maxMessagesInMemory = ConsumerSettingChecks.requirePositive("bound of messages", messages);
    return this;
  }

  /**
   * How far a lane may be read beyond its oldest unacknowledged message, on brokers that keep one
   * position for each lane, such as Kafka. The lane's next owner reads that far again, but skips
   * the messages that a commit has recorded as finished. The default is 100,000 messages. At the
   * limit the lane is paused until that message is acknowledged; other lanes continue. No effect on
   * other brokers.
   */
  public ConsumerBuilder maxSpan(int messages) {
    this.maxMessagesPastOldestUnacknowledged =
        ConsumerSettingChecks.requirePositive("bound of messages of a lane", messages);
    return this;
  }

  /**
   * How often progress is committed, on brokers that keep one position for each lane, such as
   * Kafka. The default is 10 ms. Unless it is set, a busy consumer with an inbox waits up to 250 ms
   * to commit messages that its inbox would skip. Reading does not wait for these commits; a
   * rebalance and closing commit at once, and wait. A longer interval saves requests to the broker,
   * but more messages are redelivered after a crash. No effect on other brokers.
   *
   * @param interval zero commits as soon as the previous commit is answered
   */
  public ConsumerBuilder commitInterval(Duration interval) {
    this.commitInterval = ConsumerSettingChecks.requireNotNegative("commitInterval", interval);
    return this;
  }

  /**
   * Gives each message this many attempts, which an outage uses up too. The default is 5 attempts
   * with waits from 100 ms to 30 s, which a message uses only while others of its type succeed.
   * Later messages of the same key wait; other keys continue.
   */
  public ConsumerBuilder retry(Retry retry) {
    this.retry = Objects.requireNonNull(retry);
    this.countsEveryFailure = true;
    return this;
  }

  /** A limit that the user has set is obeyed, and a test in memory does not wait. */
  private boolean waitsOutOutages() {
    return !countsEveryFailure
        && attemptStore == null
        && breakerGiveUpAfter == null
        && !broker.isInMemory();
  }

  /**
   * Failures that are never retried, subclasses included, as if the handler had thrown {@link
   * Unprocessable}. Of all classes named here and in {@link #retryable}, the closest superclass of
   * the thrown one decides. A wrapper such as {@link java.util.concurrent.CompletionException}
   * counts as its cause. The default is {@link Unprocessable} and {@link
   * io.bowline.message.Undecodable}.
   *
   * @throws IllegalArgumentException if no class is named, or one that is already retryable
   */
  @SafeVarargs
  @SuppressWarnings("varargs") // the array is read, and nothing is written to it
  public final ConsumerBuilder fatal(Class<? extends Throwable>... types) {
    this.failureClasses = failureClasses.withClasses(true, List.of(types));
    return this;
  }

  /**
   * Failures that are retried, subclasses included: exceptions to a wider class in {@link #fatal}.
   * To retry nothing but I/O errors, use {@code
   * fatal(Throwable.class).retryable(IOException.class)}. The default is all that are not fatal.
   *
   * @throws IllegalArgumentException if no class is named, or one that is already fatal
   */
  @SafeVarargs
  @SuppressWarnings("varargs") // the array is read, and nothing is written to it
  public final ConsumerBuilder retryable(Class<? extends Throwable>... types) {
    this.failureClasses = failureClasses.withClasses(false, List.of(types));
    return this;
  }

  /**
   * The topic for messages whose retries are used up. It receives a copy with the reason in
   * headers, see {@link DeadLetterHeaders}; the original is acknowledged after the copy was
   * confirmed. Without a dead-letter topic such a message is kept and retried at the longest
   * back-off for ever, while later messages of its key wait. The default is that of the {@code
   * TopicSpec}, or none.
   *
   * @throws IllegalArgumentException if the topic is blank or the consumed one
   */
  public ConsumerBuilder deadLetters(String topic) {
    this.deadLetterTopic =
        ConsumerSettingChecks.requireOtherTopic("dead-letter topic", this.topic, topic);
    return this;
  }

  /**
   * Parks the key of a dead-lettered message, for at most 10,000 keys: see {@link #parkKey(int)}.
   * The default is off.
   */
  public ConsumerBuilder parkKey() {
    return parkKey(DEFAULT_MAX_PARKED_KEYS);
  }

  /**
   * After a message was dead-lettered, later messages of its key follow it to the dead letters, in
   * order and without a call of the handler, until {@link ReliableConsumer#unpark}. Each copy is
   * confirmed before its original is acknowledged. The default is off, and 10,000 keys with {@link
   * #parkKey()}. It needs {@link #deadLetters(String)}. Parked keys are kept in the memory of this
   * member: a restart, or another member that takes over the lane, does not know them. At the
   * limit, a message that would park one more key is kept and retried instead.
   *
   * <p>With a {@link #retryStore} nothing is dead-lettered: the failed message and the later ones
   * stay in the store, through restarts and rebalances, until {@link
   * io.bowline.retrystore.StoredKeys} retries, skips or edits it. The limit is then that of the
   * group.
   *
   * @param maxKeys how many keys can be parked at the same time, 10,000 by default
   */
  public ConsumerBuilder parkKey(int maxKeys) {
    this.maxParkedKeys = ConsumerSettingChecks.requirePositive("bound of parked keys", maxKeys);
    return this;
  }

  /**
   * Moves a message whose next attempt is far away into this store, with all later messages of its
   * key, and acknowledges them, so that their lane continues. Any member then retries them in
   * order, up to about a second late. The default is none. All members of the group need the same
   * store: see {@link #drainRetryStore} for switching it on and off.
   *
   * <p>The store has the only copy of these messages. While it is full or cannot be reached, they
   * stay at the broker, and a newly assigned lane waits; on RocketMQ all lanes do. Messages from
   * the store take up to a quarter of the bytes of {@link #maxInMemory(int, long)} in addition. A
   * retry store cannot be combined with a version guard.
   *
   * @param backoffThreshold a longer back-off is spent in the store, also that of a {@link
   *     Postponed} message
   * @throws IllegalArgumentException if that is negative
   */
  public ConsumerBuilder retryStore(RetryStore store, Duration backoffThreshold) {
    this.storeRetriesAfter =
        ConsumerSettingChecks.requireNotNegative(
            "The time after which retries are stored", backoffThreshold);
    this.retryStore = Objects.requireNonNull(store, "store");
    return this;
  }

  /**
   * Retries the messages that are already in this store, in order, but moves no further key there.
   * This is the step between running with and without a {@link #retryStore}, because a member that
   * does not know the store would handle newer messages of a key before the stored ones. To switch
   * a store on, deploy this setting to all members first. To switch it off, run with this setting
   * until the store is empty. It replaces an earlier call of {@link #retryStore}. The default is
   * none.
   */
  public ConsumerBuilder drainRetryStore(RetryStore store) {
    this.retryStore = Objects.requireNonNull(store, "store");
    this.storeRetriesAfter = null;
    return this;
  }

  /**
   * The most that the group keeps of this topic in its {@link #retryStore}. The default is 100,000
   * keys and 1,000,000 messages. Members count every few seconds, so several together can exceed
   * it. Further messages wait in memory, and health is DEGRADED.
   */
  public ConsumerBuilder maxStored(int keys, int messages) {
    int checkedKeys = ConsumerSettingChecks.requirePositive("bound of stored keys", keys);
    this.maxStoredMessages =
        ConsumerSettingChecks.requirePositive("bound of stored messages", messages);
    this.maxStoredKeys = checkedKeys;
    this.isMaxStoredConfigured = true;
    return this;
  }

  /**
   * Counts each attempt in this store before the handler is called, so that the limit of {@link
   * #retry} holds across crashes. The default is a count in memory. While the store fails, no
   * handler is called. Needs {@link #deadLetters(String)}.
   */
  public ConsumerBuilder attempts(AttemptStore store) {
    this.attemptStore = Objects.requireNonNull(store);
    return this;
  }

  /**
   * Deduplicates messages by this store: each is claimed before its handler is called, and recorded
   * as processed before it is acknowledged. A message that was processed before is acknowledged
   * without a call of the handler; one that another member is processing waits. The default is
   * none. Best effort: after a crash between the effect and the record, the message takes effect
   * again. While the store fails, no handler is called and nothing is acknowledged. It cannot be
   * used with a handler of batches.
   */
  public ConsumerBuilder dedupe(DedupeStore store) {
    this.dedupeStore = Objects.requireNonNull(store);
    return this;
  }

  /**
   * Has the inbox or the dedupe store recognise duplicates by this header, such as {@code id} of
   * Debezium's outbox. The default is the id of the message. Each event of the topic needs a value
   * of its own. A message without the header, or with a blank one, is recognised by its id.
   * Messages that were processed before this setting was changed are not recognised after that. The
   * start fails unless the consumer has a dedupe store, or is given the handler of an inbox.
   *
   * @throws IllegalArgumentException if the name is blank
   */
  public ConsumerBuilder idHeader(String name) {
    this.dedupeIdentity = new DedupeIdResolver(Names.required("idHeader", name));
    return this;
  }

  /**
   * Declares how long after its processing a message may arrive again, where the broker cannot know
   * that, as when a sender repeats old messages. An inbox, a version guard or a {@link
   * #dedupe(DedupeStore)} store then remembers messages at least that long. If an inbox or a dedupe
   * store is set to {@linkplain Remembers remember} them for less, the consumer refuses to start.
   * The default is 7 days.
   *
   * @throws IllegalArgumentException unless it is above 0
   */
  public ConsumerBuilder redeliveredFor(Duration window) {
    this.redeliveredFor = ConsumerSettingChecks.requirePositive("redeliveredFor", window);
    return this;
  }

  /**
   * How long after it was processed a message may be replayed from the dead letters or the parking
   * topic. The default is 7 days. This time is added to {@link #redeliveredFor} if the consumer
   * makes such copies or has a {@link #retryStore}, where older messages make health DEGRADED. Use
   * 0 if nothing is ever replayed.
   *
   * @throws IllegalArgumentException if it is negative
   */
  public ConsumerBuilder replayedFor(Duration window) {
    this.replayedFor = ConsumerSettingChecks.requireNotNegative("replayedFor", window);
    return this;
  }

  /**
   * Calls this listener for lost messages: missing numbers, and losses that the broker reveals,
   * which have a {@linkplain io.bowline.gap.Gap#cause() cause}. Each gap is also logged at WARN.
   * Numbers cannot be checked on a compacted topic; where a broker passes lanes from member to
   * member, as RocketMQ does, they need a {@link #gapStore}. The consumer then logs one WARN. The
   * default is none.
   */
  public ConsumerBuilder onGap(GapListener listener) {
    this.gapListener = Objects.requireNonNull(listener);
    return this;
  }

  /**
   * Saves what the group has processed in this store before it is acknowledged, so that losses
   * around restarts and rebalances are detected too. All members must use the same store. While it
   * fails, nothing is acknowledged. The default is the store in the database of the inbox, if the
   * handler is one.
   */
  public ConsumerBuilder gapStore(GapStore store) {
    this.gapStore = Objects.requireNonNull(store);
    return this;
  }

  /**
   * Uses no gap store, not even that of an inbox. That saves a few statements a second, but a loss
   * around a restart, a rebalance or a failover of the database then stays unnoticed. The default
   * is off.
   */
  public ConsumerBuilder withoutGapStore() {
    this.gapStore = null;
    this.isGapStoreTurnedOff = true;
    return this;
  }

  /**
   * Records in this log how much producers have sent, from the watermarks that arrive, for reports.
   * The default is none. It is for producers that cannot write the log themselves; both may.
   * Failures of the log do not affect messages.
   */
  public ConsumerBuilder sentLog(SentLog log) {
    this.sentLog = Objects.requireNonNull(log);
    return this;
  }

  /**
   * How long running handlers may take to finish when their lane moves to another member of the
   * group. The default is 10 s. Messages that are not finished by then are processed again by the
   * next owner. Where the broker counts returned messages against a limit, as RabbitMQ does, up to
   * half of this time is used to handle those that have arrived.
   */
  public ConsumerBuilder leaveWithin(Duration timeout) {
    this.leaveWithin = Objects.requireNonNull(timeout);
    return this;
  }

  /**
   * How long a call of the handler or a poll may last before {@link ReliableConsumer#health}
   * reports STUCK. The default is 5 min. Nothing is interrupted. Messages that stand still make it
   * DEGRADED earlier: after 30 s, or a tenth of this time if that is longer. With a {@link
   * #rateLimit} it is at least the time of two calls.
   *
   * @throws IllegalArgumentException unless it is above 0
   */
  public ConsumerBuilder stuckAfter(Duration threshold) {
    this.stuckAfter = ConsumerSettingChecks.requirePositive("stuckAfter", threshold);
    return this;
  }

  /**
   * The most calls of the handler per second, of this member, retries included. The default is no
   * limit. Filtered messages and skipped duplicates do not count. Unused calls accumulate up to a
   * burst: the calls of 100 ms, but at least one. So any period has at most its share of the rate
   * plus one burst. Waiting messages keep their order, occupy no thread, and count as in memory.
   *
   * @throws IllegalArgumentException unless it is above 0 and at most a million
   */
  public ConsumerBuilder rateLimit(double perSecond) {
    this.maxCallsPerSecond = CallLimits.requireValidRate(perSecond);
    return this;
  }

  /**
   * Stops calling the handler while something that it depends on, such as a database, keeps
   * failing. The default is none. While the circuit is open, single messages are tried at
   * intervals, and their failures do not count as attempts. Arriving messages wait in memory,
   * within its limits.
   *
   * <p>With the default {@link #retry}, that is all. With a set number of attempts, the breaker
   * must guess, since bad messages can look like an outage. So after 30 minutes without a success
   * or a new message to try, the trial calls of messages that have failed before count as attempts.
   * The circuit stays open until a call succeeds. But if the breaker names no exceptions, and every
   * failure was one of the JDK's exceptions for bugs, it closes then, and such failures use up
   * attempts.
   */
  public ConsumerBuilder circuitBreaker(CircuitBreaker rule) {
    this.breaker = Objects.requireNonNull(rule);
    this.breakerGiveUpAfter = null;
    return this;
  }

  /**
   * Sets a circuit breaker that gives up after this time without a success or a new message to try.
   * All messages then use up their attempts as without a breaker. A shorter outage dead-letters
   * nothing, and a longer one can dead-letter the whole backlog. The default is none.
   *
   * @throws IllegalArgumentException unless the time is above 0
   */
  public ConsumerBuilder circuitBreaker(CircuitBreaker rule, Duration giveUpAfter) {
    Duration limit =
        ConsumerSettingChecks.requirePositive(
            "The time after which a circuit breaker gives up", giveUpAfter);
    circuitBreaker(rule);
    this.breakerGiveUpAfter = limit;
    return this;
  }

  /**
   * The interval between two checks of the backlog. The default is 30 s. The result is used by
   * {@link #onBacklog}, {@link #shed}, {@link ReliableConsumer#backlog} and the metric {@code
   * bowline.consumer.lag}.
   */
  public ConsumerBuilder lagEvery(Duration period) {
    this.lagCheckInterval = ConsumerSettingChecks.requirePositive("lagEvery", period);
    return this;
  }

  /**
   * Calls this listener when the backlog becomes high, and when it is low again, with advice on how
   * to drain it; both are also logged. The default is none. Each member of the group reports for
   * itself.
   */
  public ConsumerBuilder onBacklog(BacklogPolicy policy, BacklogListener listener) {
    this.backlogAlarm = new ConsumerSettings.BacklogAlarmSettings(policy, listener);
    return this;
  }

  /**
   * While the backlog is high, diverts messages that can wait to a parking topic: a copy with the
   * reason in headers is confirmed, then the original is acknowledged. If the copy is not
   * confirmed, the original is handled, with a WARN. The default is off. Replaying the parking
   * topic brings the messages back to this group alone, which does not divert them again. Choose by
   * the key alone: later messages of a key do not wait for one that was diverted. With a version
   * guard, which would wait for it, a message with a number of its key is never diverted.
   *
   * @param canWait whether a message can wait; called by handler threads. If it throws, the message
   *     is handled, with a WARN
   * @param parkingTopic the parking topic, which must exist
   * @throws IllegalArgumentException if that is blank or the consumed topic
   */
  public ConsumerBuilder shed(
      BacklogPolicy policy, Predicate<Received> canWait, String parkingTopic) {
    String checkedTopic =
        ConsumerSettingChecks.requireOtherTopic("parking topic", topic, parkingTopic);
    this.shedding = new ConsumerSettings.SheddingSettings(policy, canWait, checkedTopic);
    return this;
  }

  /**
   * Adds code that runs around every call of the handler, such as {@link HandlerInterceptor#mdc}.
   * The one that is added first is the outermost. Interceptors run outside the transaction of an
   * inbox. The default is none.
   */
  public ConsumerBuilder intercept(HandlerInterceptor interceptor) {
    interceptors.add(Objects.requireNonNull(interceptor, "interceptor"));
    return this;
  }

  /**
   * Joins the group and starts consuming.
   *
   * @throws IllegalStateException if two settings contradict each other, or the handler or dedupe
   *     store {@linkplain Remembers remembers} messages for less time than they may be delivered
   *     again, or the handler already serves another group of the topic
   * @throws TransportException if the topic, the dead-letter topic or the parking topic does not
   *     exist, or the group cannot be joined
   */
  public ReliableConsumer start(Handler handler) {
    Objects.requireNonNull(handler);
    return startConsumer(
        HandlerStores.of(handler),
        chain ->
            HandlerAdapter.ofBlockingHandler(
                chain.wrapHandler(messageFilter.wrapHandler(handler))));
  }

  /**
   * Joins the group and starts consuming, with a handler that returns before its work is done.
   * {@link #concurrency} limits the open stages; the calls share at most {@value
   * #MAX_CALLING_THREADS} threads.
   *
   * @throws TransportException if a topic does not exist, or the group cannot be joined
   */
  public ReliableConsumer startAsync(AsyncHandler handler) {
    Objects.requireNonNull(handler);
    return startConsumer(
        HandlerStores.of(handler),
        chain ->
            HandlerAdapter.ofAsyncHandler(
                chain.wrapAsyncHandler(messageFilter.wrapAsyncHandler(handler))));
  }

  /**
   * Joins the group and starts consuming, with a handler of batches: messages of one key in order,
   * or messages without a key of one lane. A batch has what is available, at most this many
   * messages; it does not wait to be full.
   *
   * @throws IllegalArgumentException unless {@code maxBatchSize} is at least 1
   * @throws TransportException if a topic does not exist, or the group cannot be joined
   */
  public ReliableConsumer startBatches(int maxBatchSize, BatchHandler handler) {
    int checkedSize = ConsumerSettingChecks.requirePositive("size of batches", maxBatchSize);
    Objects.requireNonNull(handler);
    return startConsumer(
        HandlerStores.of(handler),
        chain ->
            HandlerAdapter.ofBatchHandler(
                checkedSize, chain.wrapBatchHandler(messageFilter.wrapBatchHandler(handler))));
  }

  /**
   * Joins the group and starts consuming, with batches of many keys: what is available of one lane,
   * at most this many messages. The messages of a key are in order, and no key is in two running
   * batches. {@link #concurrency} and {@link #rateLimit} count calls.
   *
   * <p>If the handler throws anything, the messages are handled again at once in batches of half
   * the size, until the bad message is alone. That uses up no attempts. Only a message that fails
   * alone is retried, stored or dead-lettered, while later messages of its key wait and other keys
   * continue. So the work of a call must be atomic or repeatable.
   *
   * @throws IllegalArgumentException unless {@code maxBatchSize} is at least 1
   * @throws IllegalStateException as {@link #start} does, and with a {@link #dedupe(DedupeStore)}
   *     store
   * @throws TransportException if a topic does not exist, or the group cannot be joined
   */
  public ReliableConsumer startBatchesAcrossKeys(int maxBatchSize, BatchHandler handler) {
    int checkedSize = ConsumerSettingChecks.requirePositive("size of batches", maxBatchSize);
    Objects.requireNonNull(handler);
    return startConsumer(
        HandlerStores.of(handler),
        chain ->
            HandlerAdapter.ofBatchHandler(
                    checkedSize, chain.wrapBatchHandler(messageFilter.wrapBatchHandler(handler)))
                .acrossKeys());
  }

  private ReliableConsumer startConsumer(
      HandlerStores handlerStores, Function<InterceptorChain, HandlerAdapter> adapterFactory) {
    replaceStoresOfRealBrokerInTest();
    ConsumerSettings settings = buildSettings(handlerStores);
    HandlerCompatibilityCheck compatibility = new HandlerCompatibilityCheck(broker, settings);
    EarlierReleaseCheck earlierRelease = new EarlierReleaseCheck(broker, settings);
    RenamedGroupCheck renaming = new RenamedGroupCheck(broker, settings, isStartChosen);
    GroupRegistration registration = new GroupRegistration(broker, settings);
    CompletableFuture<Void> ended = new CompletableFuture<>();
    Runnable closeChecks =
        () -> {
          ended.complete(null);
          registration.close();
          renaming.close();
          earlierRelease.close();
          compatibility.close();
        };
    ReceiveEngine consumer;
    try {
      consumer =
          new ConsumerAssembler(broker, settings, compatibility, earlierRelease, renaming)
              .createEngine(adapterFactory);
      consumer.start(closeChecks);
    } catch (RuntimeException | Error failure) {
      closeChecks.run();
      throw failure;
    }
    if (!broker.isInMemory() || settings.arrival().gaps().store() != null) {
      registration.start();
      var _ = ended.thenRun(SelfCheckScheduler.start(broker, settings, consumer.meters()));
      var _ = ended.thenRun(WatermarkCheck.start(broker, settings, consumer.laneEndProofs()));
    }
    boolean locksQueues = QueueLocking.isKnownOf(broker.transport());
    ConsumerStartLogger.logConsumerStarted(settings, locksQueues);
    if (locksQueues) {
      BlockingRetryWarning.logIfRetriesWaitLong(settings);
    }
    broker.opened().accept(consumer);
    broker.audit().requestForGroup(topic, group, deadLetterTopic);
    return consumer;
  }

  private void replaceStoresOfRealBrokerInTest() {
    ServiceDescription.TestStores testStores = service == null ? null : service.testStores();
    var owner = TopicBrokerPlacement.GroupOrOutbox.group(group, topic);
    if (testStores != null
        && broker.isInMemory()
        && (PlacementStore.recordsRealBroker(retryStore, owner)
            || PlacementStore.recordsRealBroker(gapStore, owner))) {
      retryStore = PlacementStore.of(retryStore).isPresent() ? testStores.retryStore() : retryStore;
      gapStore = PlacementStore.of(gapStore).isPresent() ? testStores.gapStore() : gapStore;
      ConsumerStartLogger.logStoresReplaced(topic, group);
    }
  }

  private @Nullable RetryStoreSettings buildRetryStoreSettings(HandlerStores handlerStores) {
    if (retryStore == null && isMaxStoredConfigured) {
      throw new IllegalStateException(
          "Consumer %s of %s is not started: maxStored limits a retry store, but it has none"
              .formatted(group, topic));
    }
    if (retryStore != null && ordering.isByLane()) {
      throw new IllegalStateException(
          "Consumer %s of %s is not started: a retry store lets other keys pass a failing one, which order per lane forbids. Leave out one of the two"
              .formatted(group, topic));
    }
    Duration maxStoredAge = replayedFor.isZero() ? redeliveredFor : replayedFor;
    return retryStore == null
        ? null
        : new RetryStoreSettings(
            retryStore,
            storeRetriesAfter,
            maxStoredKeys,
            maxStoredMessages,
            maxParkedKeys,
            maxStoredAge,
            handlerStores::databaseOf);
  }

  private GapStoreChoice chooseGapStore(HandlerStores handlerStores, boolean filtersInConsumer) {
    if (gapStore != null) {
      return GapStoreChoice.named(gapStore, handlerStores);
    }
    return isGapStoreTurnedOff
        ? GapStoreChoice.turnedOff()
        : GapStoreChoice.byDefault(
            handlerStores, !tags.passesAll() && !filtersInConsumer, broker.isInMemory());
  }

  private ConsumerSettings buildSettings(HandlerStores handlerStores) {
    boolean checksNumbers = gapListener != null || gapStore != null || sentLog != null;
    TagFilter filter = checksNumbers ? tags.inConsumer() : tags;
    boolean makesCopies = deadLetterTopic != null || shedding != null || retryStore != null;
    return new ConsumerSettings(
        new SubscriptionSpec(
            topic,
            group,
            maxMessagesInMemory,
            maxMessagesPastOldestUnacknowledged,
            Objects.requireNonNullElse(commitInterval, SubscriptionSpec.DEFAULT_COMMIT_INTERVAL),
            filter),
        service,
        new ArrivalSettings(
            groupStart,
            maxBytesInMemory,
            leaveWithin,
            new GapSettings(
                topic, group, gapListener, chooseGapStore(handlerStores, checksNumbers)),
            sentLog),
        new SchedulingSettings(ordering, virtualThreads),
        new DiversionSettings(buildRetryStoreSettings(handlerStores), maxParkedKeys, shedding),
        new AdmissionSettings(
            concurrency, sharedConcurrency, maxCallsPerSecond, breaker, breakerGiveUpAfter),
        new InvocationSettings(
            handlerStores,
            hasUserFilter,
            List.copyOf(interceptors),
            attemptStore,
            dedupeStore,
            dedupeIdentity,
            new RedeliveryWindow(redeliveredFor, makesCopies ? replayedFor : Duration.ZERO),
            stuckAfter),
        new DispositionSettings(retry, waitsOutOutages(), failureClasses, deadLetterTopic),
        new SettlementSettings(commitInterval == null && handlerStores.isInbox()),
        new BacklogSettings(lagCheckInterval, backlogAlarm));
  }

  /**
   * Not for users.
   *
   * @hidden
   */
  @Internal
  @Override
  protected ConsumerInternals internals() {
    return new Hidden();
  }

  private final class Hidden implements ConsumerInternals {
    @Override
    public void describeService(ServiceDescription description) {
      service = description;
    }

    @Override
    public void leaveOutCopies(Predicate<Received> isCopy) {
      messageFilter = messageFilter.and(isCopy.negate());
    }

    @Override
    public void markStartPositionAsDefault() {
      isStartChosen = false;
    }

    @Override
    public void orderAsReceived() {
      if (ordering == Ordering.PER_KEY) {
        ordering = Ordering.PER_LANE_AS_RECEIVED;
      }
    }

    @Override
    public void shareConcurrency(SharedConcurrency consumers) {
      sharedConcurrency = consumers;
    }

    @Override
    public void rejectOn(Predicate<Throwable> failure) {
      failureClasses = failureClasses.withDeadLetterRoutePredicate(failure);
    }

    @Override
    public void setBackoff(Duration first, Duration longest) {
      retry = retry.backoff(first, longest);
    }

    @Override
    public void countEveryFailure() {
      countsEveryFailure = true;
    }

    @Override
    public ReliableConsumer startSharingTransactions(
        int maxBatchSize, BatchHandler inbox, Function<String, IllegalStateException> refusal) {
      if (!Double.isInfinite(maxCallsPerSecond)) {
        throw refusal.apply(
            "its rate limit would count transactions instead of messages. Remove the rate limit");
      }
      if (dedupeStore != null) {
        throw refusal.apply("its dedupe store claims messages one by one. Remove the store");
      }
      for (HandlerInterceptor interceptor : interceptors) {
        if (!(interceptor instanceof MdcInterceptor)) {
          throw refusal.apply(
              "its interceptor %s runs around the transaction of one message. Only HandlerInterceptor.mdc works inside a shared one. Move the code to the listener or to an aspect"
                  .formatted(interceptor.getClass().getName()));
        }
      }
      return startConsumer(
          HandlerStores.of(inbox),
          chain -> SharedTransactionCall.of(maxBatchSize, chain, messageFilter.predicate(), inbox));
    }
  }
}
