// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import static io.bowline.engine.Durations.format;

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
public final class ListenerRetryStoreSettings {
  private static final String ALL_LISTENERS_PROPERTY_PREFIX = "bowline.listener.retry-store";

  private final String listenerId;
  private final PrefixedProperties perListenerProperties;
  private final PrefixedProperties allListenersProperties;

  /**
   * The retry-store properties under one prefix: that of a single listener, or that of all
   * listeners.
   */
  private record PrefixedProperties(String prefix, StoreUse use) {
    static PrefixedProperties of(String id, @Nullable StoreUse use) {
      return new PrefixedProperties(
          ListenerProperties.prefixOf(id) + ".retry-store",
          use == null ? new StoreUse(null, null, null, null) : use);
    }

    /**
     * The retry store's mode that the properties under this prefix set or imply; empty if they do
     * neither.
     */
    Optional<StoreMode> mode() {
      return Optional.ofNullable(
          use.mode() == null && use.after() != null ? StoreMode.ON : use.mode());
    }

    void requireValid() {
      Duration after = use.after();
      if (after != null && after.isNegative()) {
        throw propertyError("after", "is negative: give the longest back-off to spend in memory");
      }
      StoreMode mode = use.mode();
      if (after != null && mode != null && mode != StoreMode.ON) {
        throw propertyError(
            "after",
            "contradicts %s.mode=%s, with which no key enters the store: remove one of them"
                .formatted(prefix, mode.name().toLowerCase(Locale.ROOT)));
      }
      requirePositive("max-keys", use.maxKeys());
      requirePositive("max-messages", use.maxMessages());
    }

    private void requirePositive(String name, @Nullable Integer limit) {
      if (limit != null && limit < 1) {
        throw propertyError(name, "must be at least 1, but it is " + limit);
      }
    }

    void requireNoLimits(String whyLimitsAreIgnored) {
      if (use.maxKeys() != null || use.maxMessages() != null) {
        throw propertyError(
            use.maxKeys() != null ? "max-keys" : "max-messages",
            "would be ignored, since %s: set %s.after, or remove it"
                .formatted(whyLimitsAreIgnored, prefix));
      }
    }

    IllegalStateException propertyError(String name, String why) {
      return new IllegalStateException(prefix + "." + name + " " + why);
    }
  }

  ListenerRetryStoreSettings(String listenerId, ListenerProperties properties) {
    ListenerProperties.Settings ofId = properties.settingsForListener(listenerId);
    this.listenerId = listenerId;
    this.perListenerProperties =
        PrefixedProperties.of(listenerId, ofId == null ? null : ofId.retryStore());
    this.allListenersProperties =
        new PrefixedProperties(ALL_LISTENERS_PROPERTY_PREFIX, properties.listener().retryStore());
  }

  /** Fails for values that are out of range or contradict each other, and for unused limits. */
  public static void requireValid(ListenerProperties properties) {
    PrefixedProperties all =
        new PrefixedProperties(ALL_LISTENERS_PROPERTY_PREFIX, properties.listener().retryStore());
    all.requireValid();
    List<ListenerRetryStoreSettings> named =
        properties.listeners().keySet().stream()
            .map(id -> new ListenerRetryStoreSettings(id, properties))
            .toList();
    for (ListenerRetryStoreSettings one : named) {
      one.perListenerProperties.requireValid();
      if (!one.isUsed()) {
        one.perListenerProperties.requireNoLimits("this listener has no retry store");
      }
    }
    if (all.mode().orElse(StoreMode.OFF) == StoreMode.OFF
        && named.stream().noneMatch(ListenerRetryStoreSettings::isUsed)) {
      all.requireNoLimits("no listener has a retry store");
    }
  }

  private PrefixedProperties propertiesThatDecideMode() {
    return perListenerProperties.mode().isPresent()
        ? perListenerProperties
        : allListenersProperties;
  }

  private StoreMode effectiveMode() {
    return propertiesThatDecideMode().mode().orElse(StoreMode.OFF);
  }

  private <T> Optional<T> resolveSetting(Function<StoreUse, @Nullable T> setting) {
    T value = setting.apply(perListenerProperties.use);
    return Optional.ofNullable(value != null ? value : setting.apply(allListenersProperties.use));
  }

  /** Whether a property says if the listener has a retry store, be it only to turn that off. */
  boolean isConfigured() {
    return propertiesThatDecideMode().mode().isPresent();
  }

  /** Whether the listener needs a store. */
  boolean isUsed() {
    return effectiveMode() != StoreMode.OFF;
  }

  /** The name of the property that gives the listener its store. */
  String enablingProperty() {
    return propertiesThatDecideMode().prefix
        + (propertiesThatDecideMode().use.mode() == null ? ".after" : ".mode");
  }

  /** Advice on how to turn the retry store off for this listener alone. */
  String describeHowToDisable() {
    return perListenerProperties.mode().isPresent()
        ? "remove " + enablingProperty()
        : "set " + perListenerProperties.prefix + ".mode=off";
  }

  /** Fails if the store is on, and no key could ever enter it. */
  void requireKeysCanEnterStore(Duration longestBackoff, boolean parksKeys) {
    if (effectiveMode() == StoreMode.ON
        && requireBackoffThreshold().compareTo(longestBackoff) >= 0
        && !parksKeys) {
      throw (perListenerProperties.use.after() != null
              ? perListenerProperties
              : allListenersProperties)
          .propertyError(
              "after",
              "has no effect on listener %s, since none of its back-offs is longer than %s. Shorten it, raise retry.max-backoff, set park-key=true, or %s"
                  .formatted(listenerId, format(longestBackoff), describeHowToDisable()));
    }
  }

  private Duration requireBackoffThreshold() {
    return resolveSetting(one -> one.after())
        .orElseThrow(() ->
            propertiesThatDecideMode()
                .propertyError(
                    "mode",
                    "is on, but listener %s has no time after which a back-off is stored: set %s.after, such as 5s"
                        .formatted(listenerId, propertiesThatDecideMode().prefix)));
  }

  void applyTo(ConsumerBuilder builder, RetryStore store) {
    if (effectiveMode() == StoreMode.ON) {
      builder.retryStore(store, requireBackoffThreshold());
    } else {
      builder.drainRetryStore(store);
    }
    builder.maxStored(
        resolveSetting(one -> one.maxKeys()).orElse(ConsumerBuilder.DEFAULT_MAX_STORED_KEYS),
        resolveSetting(one -> one.maxMessages())
            .orElse(ConsumerBuilder.DEFAULT_MAX_STORED_MESSAGES));
  }
}
