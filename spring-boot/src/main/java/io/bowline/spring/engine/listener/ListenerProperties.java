// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.spring.engine.access.SpringProject;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.env.Environment;
import org.springframework.util.unit.DataSize;

/**
 * The properties {@code bowline.listener.*} and {@code bowline.listeners.<id>.*}.
 *
 * @param listener Settings of all listeners. An attribute of the annotation overrides them.
 * @param listeners Settings of one listener, by its id, which is its group by default. They
 *     override its annotation.
 * @param ported Whether the service keeps the order, values and start that it had with Spring Kafka
 *     or Spring AMQP. Their properties then apply to Bowline, or fail the start. If it is not set,
 *     a warning names those that are ignored. Default: false.
 * @param portedFrom What a ported service came from, where its broker does not show that, as in a
 *     test in memory. Default: found from Boot's properties or the transport.
 * @param ignoredBeans Names of a ported service's factories, error handlers and similar beans that
 *     only Spring's own listeners and templates need. Any other such bean fails the start.
 */
@ConfigurationProperties("bowline")
public record ListenerProperties(
    @DefaultValue Settings listener,
    @DefaultValue Map<String, Settings> listeners,
    boolean ported,
    @Nullable SpringProject portedFrom,
    @DefaultValue List<String> ignoredBeans) {

  /** What happens to a message whose type no method takes. */
  enum UnknownTypes {
    /** The message is dead-lettered at once. */
    DEAD_LETTER,
    /** The message is acknowledged without a call. */
    SKIP
  }

  /** Whether a listener uses the retry store. */
  enum StoreMode {
    /** Keys with a long back-off, and parked keys, wait in the retry store. */
    ON,
    /** Stored keys are retried in order, and no further key is stored. */
    DRAIN,
    /** The store is not read: stored messages would be overtaken. */
    OFF
  }

  /**
   * Settings of a listener; null where they are not set.
   *
   * @param autoStartup Whether the listener starts with the application. Otherwise the
   *     ListenerRegistry starts it. Default: true.
   * @param tags Patterns of the tags that are handled, where * is one word and # any number. Other
   *     messages are acknowledged. Default: all.
   * @param from Where a group without a position starts: oldest, newest, or a time such as
   *     2026-03-01T12:00Z. Default: oldest.
   * @param concurrency Most messages that are handled at once. Default: 16, fewer with an inbox,
   *     and 1 in a ported service that keeps the order of lanes.
   * @param deadLetters Topic for messages that cannot be processed. Without one, or if it is empty,
   *     such a message is retried for ever and blocks its key.
   * @param inbox Whether the method runs in a transaction that also records the message, so that a
   *     duplicate has no effect. Default: false.
   * @param messagesPerTransaction Most messages that share one transaction of the inbox, up to
   *     1000. The method is still called for each. If one fails, it is called again for the others,
   *     so all its effects must be in the database. Default: 1.
   * @param idHeader Header by which the inbox or dedupe store recognises duplicates, such as id of
   *     Debezium's outbox. Default: the id of the message.
   * @param retry How failed messages are tried again.
   * @param retryStore Lets keys with long back-offs wait in a database, so that their lane
   *     continues.
   * @param fatal Exceptions that are not retried, with their subclasses, in addition to
   *     Unprocessable and Undecodable.
   * @param retryable Exceptions that are retried although a superclass is fatal.
   * @param circuitBreaker Holds messages back while the handler fails again and again.
   * @param rateLimit Most calls per second in this process. Default: no limit.
   * @param orderPerLane Whether the messages of a lane are handled one at a time and in order,
   *     whatever their keys. Not with a retry store, and not on RocketMQ. Default: false, or true
   *     in a ported service.
   * @param parkKey Whether a message that failed for good stops the later messages of its key. They
   *     follow it to the dead letters or, with a retry store, wait there with it. Default: false.
   * @param unknownTypes What happens to a message whose type no method takes. If it is not set, the
   *     only method of a group still gets such a message from a sender that does not use Bowline,
   *     unless its class has a BowlineEvent annotation. Default: dead-letter.
   * @param gapStore Whether the service's database keeps what was processed, so that losses are
   *     also detected across restarts. Default: true with an inbox.
   * @param attemptStore Whether a table in the DataSource counts attempts, so that a message that
   *     crashes the service becomes a dead letter. Needs dead-letters. Default: false.
   * @param leaveWithin Longest wait for running calls when a lane is given up. A shutdown waits at
   *     least as long. Default: 10s.
   * @param stuckAfter Duration of a call after which health is DOWN. Default: 5m.
   * @param redeliveredFor How long after its processing a message may arrive again, where the
   *     broker cannot know that. The inbox remembers messages at least as long. Default: 7d.
   * @param maxInMemory Most that is held in memory.
   */
  record Settings(
      @Nullable Boolean autoStartup,
      @Nullable List<String> tags,
      @Nullable String from,
      @Nullable Integer concurrency,
      @Nullable String deadLetters,
      @Nullable Boolean inbox,
      @Nullable Integer messagesPerTransaction,
      @Nullable String idHeader,
      @DefaultValue Retries retry,
      @DefaultValue StoreUse retryStore,
      @Nullable List<Class<? extends Throwable>> fatal,
      @Nullable List<Class<? extends Throwable>> retryable,
      @DefaultValue Breaker circuitBreaker,
      @Nullable Double rateLimit,
      @Nullable Boolean orderPerLane,
      @Nullable Boolean parkKey,
      @Nullable UnknownTypes unknownTypes,
      @Nullable Boolean gapStore,
      @Nullable Boolean attemptStore,
      @Nullable Duration leaveWithin,
      @Nullable Duration stuckAfter,
      @Nullable Duration redeliveredFor,
      @DefaultValue Memory maxInMemory) {}

  /**
   * Retries.
   *
   * @param attempts Most attempts, the first included. If it is set, an outage uses them up too.
   *     Default: 5, used only while other messages succeed.
   * @param backoff Wait before the second attempt; it doubles with each one. Default: 100ms.
   * @param maxBackoff Longest wait between attempts. Default: 30s, or the first wait if that is
   *     longer.
   */
  record Retries(
      @Nullable Integer attempts, @Nullable Duration backoff, @Nullable Duration maxBackoff) {}

  /**
   * The use of the retry store: the bean of type RetryStore, or else tables in the DataSource.
   *
   * @param mode Whether the retry store is used. With drain, stored messages are retried but no
   *     further key is stored. Run all instances with drain before you change to on, and until the
   *     store is empty before you change to off. Default: on if 'after' is set, otherwise off.
   * @param after Longest wait for a retry that is spent in memory. A message that must wait longer
   *     moves to the retry store.
   * @param maxKeys Most stored keys of the topic and group. Default: 100000.
   * @param maxMessages Most stored messages of the topic and group. Default: 1000000.
   */
  record StoreUse(
      @Nullable StoreMode mode,
      @Nullable Duration after,
      @Nullable Integer maxKeys,
      @Nullable Integer maxMessages) {}

  /**
   * A circuit breaker.
   *
   * @param failures Number of consecutive failures after which the circuit breaker stops calling
   *     the listener. Without it, or with 0, there is no circuit breaker.
   * @param backoff Wait before the first probe, a single call that tests whether the listener works
   *     again. It doubles with each probe. Default: 1s.
   * @param maxBackoff Longest wait between probes. Default: 1m, or the first wait if that is
   *     longer.
   * @param exceptions Exceptions that count as failures for the circuit breaker, also as the cause
   *     of another one. Default: all.
   * @param giveUpAfter Time without a success or a new message to try, after which messages use up
   *     their attempts as without a circuit breaker. Default: none.
   */
  record Breaker(
      @Nullable Integer failures,
      @Nullable Duration backoff,
      @Nullable Duration maxBackoff,
      @Nullable List<Class<? extends Throwable>> exceptions,
      @Nullable Duration giveUpAfter) {}

  /**
   * Limits of memory.
   *
   * @param messages Most unacknowledged messages that are held in memory. Default: 32000.
   * @param bytes Most bytes of the bodies, keys and headers of the messages in memory. Default: a
   *     share of the heap, up to 64MB.
   */
  record Memory(@Nullable Integer messages, @Nullable DataSize bytes) {}

  /** Fails for a property of listeners that does not exist, such as a misspelt one. */
  public static void rejectUnknownProperties(Environment environment) {
    Binder binder = Binder.get(environment);
    BindHandler strict =
        new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter());
    binder.bind("bowline.listener", Bindable.of(Settings.class), strict);
    binder.bind("bowline.listeners", Bindable.mapOf(String.class, Settings.class), strict);
  }

  /** The settings for this id only; null if it has none. */
  @Nullable Settings settingsForListener(String id) {
    return listeners.entrySet().stream()
        .filter(entry -> normalizeId(entry.getKey()).equals(normalizeId(id)))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse(null);
  }

  /** How the names of the properties for this id begin. */
  static String prefixOf(String id) {
    return "bowline.listeners" + (id.matches("[\\w-]+") ? "." + id : "[" + id + "]");
  }

  /**
   * Ignores the case and separators of an id, which the name of an environment variable cannot
   * express.
   */
  static String normalizeId(String id) {
    return id.toLowerCase(Locale.ROOT).replaceAll("[-_.]", "");
  }
}
