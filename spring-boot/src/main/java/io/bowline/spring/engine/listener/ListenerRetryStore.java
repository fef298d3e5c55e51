// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import static io.bowline.engine.Durations.words;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.engine.listener.ListenerProperties.StoreMode;
import io.bowline.spring.engine.listener.ListenerProperties.StoreUse;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** How one listener uses the retry store, by the properties {@code retry-store.*}. Immutable. */
public final class ListenerRetryStore {
  private static final String OF_ALL = "bowline.listener.retry-store";

  private final String id;
  private final Level own;
  private final Level all;

  /** The properties below one prefix. */
  private record Level(String prefix, StoreUse use) {
    static Level of(String id, @Nullable StoreUse use) {
      String listener = id.contains(".") ? "[" + id + "]" : "." + id;
      return new Level(
          "bowline.listeners" + listener + ".retry-store",
          use == null ? new StoreUse(null, null, null, null) : use);
    }

    /** The mode that these properties set or imply; empty if they leave it to another level. */
    Optional<StoreMode> mode() {
      return Optional.ofNullable(
          use.mode() == null && use.after() != null ? StoreMode.ON : use.mode());
    }

    void requireValid() {
      Duration after = use.after();
      if (after != null && after.isNegative()) {
        throw refused("after", "is negative: give the longest back-off to spend in memory");
      }
      StoreMode mode = use.mode();
      if (after != null && mode != null && mode != StoreMode.ON) {
        throw refused(
            "after",
            "contradicts %s.mode=%s, with which no key enters the store: remove one of them"
                .formatted(prefix, mode.name().toLowerCase(Locale.ROOT)));
      }
      requirePositive("max-keys", use.maxKeys());
      requirePositive("max-messages", use.maxMessages());
    }

    private void requirePositive(String name, @Nullable Integer limit) {
      if (limit != null && limit < 1) {
        throw refused(name, "must be at least 1, but it is " + limit);
      }
    }

    void requireNoLimits(String why) {
      if (use.maxKeys() != null || use.maxMessages() != null) {
        throw refused(
            use.maxKeys() != null ? "max-keys" : "max-messages",
            "would be ignored, since %s: set %s.after, or remove it".formatted(why, prefix));
      }
    }

    IllegalStateException refused(String name, String why) {
      return new IllegalStateException(prefix + "." + name + " " + why);
    }
  }

  ListenerRetryStore(String id, ListenerProperties properties) {
    ListenerProperties.Settings ofId = properties.own(id);
    this.id = id;
    this.own = Level.of(id, ofId == null ? null : ofId.retryStore());
    this.all = new Level(OF_ALL, properties.listener().retryStore());
  }

  /** Fails for values that are out of range or contradict each other, and for unused limits. */
  public static void requireValid(ListenerProperties properties) {
    Level all = new Level(OF_ALL, properties.listener().retryStore());
    all.requireValid();
    List<ListenerRetryStore> named =
        properties.listeners().keySet().stream()
            .map(id -> new ListenerRetryStore(id, properties))
            .toList();
    for (ListenerRetryStore one : named) {
      one.own.requireValid();
      if (!one.isUsed()) {
        one.own.requireNoLimits("this listener has no retry store");
      }
    }
    if (all.mode().orElse(StoreMode.OFF) == StoreMode.OFF
        && named.stream().noneMatch(ListenerRetryStore::isUsed)) {
      all.requireNoLimits("no listener has a retry store");
    }
  }

  private Level deciding() {
    return own.mode().isPresent() ? own : all;
  }

  private StoreMode mode() {
    return deciding().mode().orElse(StoreMode.OFF);
  }

  private <T> Optional<T> get(Function<StoreUse, @Nullable T> setting) {
    T value = setting.apply(own.use);
    return Optional.ofNullable(value != null ? value : setting.apply(all.use));
  }

  /** Whether the listener needs a store. */
  boolean isUsed() {
    return mode() != StoreMode.OFF;
  }

  /** The name of the property that gives the listener its store. */
  String property() {
    return deciding().prefix + (deciding().use.mode() == null ? ".after" : ".mode");
  }

  /** Advice on how to turn the retry store off for this listener alone. */
  String exemption() {
    return own.mode().isPresent() ? "remove " + property() : "set " + own.prefix + ".mode=off";
  }

  /** Fails if the store is on, and no key could ever enter it. */
  void requireEffective(Duration longestBackoff, boolean parksKeys) {
    if (mode() == StoreMode.ON && after().compareTo(longestBackoff) >= 0 && !parksKeys) {
      throw (own.use.after() != null ? own : all)
          .refused(
              "after",
              "has no effect on listener %s, since none of its back-offs is longer than %s. Shorten it, raise retry.max-backoff, set park-key=true, or %s"
                  .formatted(id, words(longestBackoff), exemption()));
    }
  }

  private Duration after() {
    return get(one -> one.after())
        .orElseThrow(
            () ->
                deciding()
                    .refused(
                        "mode",
                        "is on, but listener %s has no time after which a back-off is stored: set %s.after, such as 5s"
                            .formatted(id, deciding().prefix)));
  }

  void applyTo(ConsumerBuilder builder, RetryStore store) {
    if (mode() == StoreMode.ON) {
      builder.retryStore(store, after());
    } else {
      builder.drainRetryStore(store);
    }
    builder.maxStored(
        get(one -> one.maxKeys()).orElse(ConsumerBuilder.DEFAULT_MAX_STORED_KEYS),
        get(one -> one.maxMessages()).orElse(ConsumerBuilder.DEFAULT_MAX_STORED_MESSAGES));
  }
}
