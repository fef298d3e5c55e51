// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.transport.engine.TransportCapabilityLookup;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates between capabilities and the deprecated methods that they replace. A class that
 * overrides such a method gets the capability from it. In any other class, the method answers from
 * the capability. So old and new transports, wrappers and callers can be combined.
 */
@SuppressWarnings("deprecation")
final class DeprecatedSpiBridge {
  private static final Map<Class<?>, Set<String>> METHODS_BY_CAPABILITY =
      Map.of(
          LanePausing.class,
              Set.of("pausableLanes", "limitReached", "waiting", "handsOutAfterSettling"),
          LossFacts.class, Set.of("handsOutInTurns", "compacts", "filtersAtBroker", "lateness"),
          Prefetching.class, Set.of("prefetches", "demand", "pollPrefetched"),
          DryRunning.class, Set.of("onlyLooks"),
          GroupStarting.class, Set.of("startGroup"),
          HeaderCodec.class, Set.of("encodeHeaderValue", "decodeHeaderValue"),
          Growable.class, Set.of("growable"));

  /** The names of the methods of the SPI that a class overrides. */
  private static final ClassValue<Set<String>> OVERRIDDEN_SPI_METHODS =
      new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
          return Arrays.stream(type.getMethods())
              .filter(method -> method.getDeclaringClass() != Transport.class)
              .filter(method -> method.getDeclaringClass() != Subscription.class)
              .filter(DeprecatedSpiBridge::isSpiMethod)
              .map(Method::getName)
              .collect(Collectors.toSet());
        }
      };

  private DeprecatedSpiBridge() {}

  private static boolean isSpiMethod(Method method) {
    return Stream.of(Transport.class, Subscription.class)
        .flatMap(spi -> Arrays.stream(spi.getMethods()))
        .anyMatch(
            known ->
                known.getName().equals(method.getName())
                    && Arrays.equals(known.getParameterTypes(), method.getParameterTypes()));
  }

  private static boolean overridesDeprecatedMethod(Object target, Class<?> capability) {
    return !Collections.disjoint(
        OVERRIDDEN_SPI_METHODS.get(target.getClass()),
        METHODS_BY_CAPABILITY.getOrDefault(capability, Set.of()));
  }

  static <C> Optional<C> findOrAdaptCapability(Transport transport, Class<C> type) {
    if (!overridesDeprecatedMethod(transport, type)) {
      return castIfInstance(type, transport);
    }
    return type == Growable.class
        ? transport.growable().map(type::cast)
        : castIfInstance(type, new LegacyTransportAdapter(transport));
  }

  static <C> Optional<C> findOrAdaptCapability(Subscription subscription, Class<C> type) {
    if (!overridesDeprecatedMethod(subscription, type)) {
      return castIfInstance(type, subscription);
    }
    return type == Prefetching.class && !subscription.prefetches()
        ? Optional.empty()
        : castIfInstance(type, new LegacySubscriptionAdapter(subscription));
  }

  private static <C> Optional<C> castIfInstance(Class<C> type, Object candidate) {
    return type.isInstance(candidate) ? Optional.of(type.cast(candidate)) : Optional.empty();
  }

  /**
   * The capability to which a deprecated method delegates; empty if the transport overrides such a
   * method, since the two would then call each other.
   */
  static <C> Optional<C> capabilityUnlessOverridden(Transport transport, Class<C> type) {
    return overridesDeprecatedMethod(transport, type)
        ? Optional.empty()
        : transport.capability(type);
  }

  static <C> Optional<C> capabilityUnlessOverridden(Subscription subscription, Class<C> type) {
    return overridesDeprecatedMethod(subscription, type)
        ? Optional.empty()
        : subscription.capability(type);
  }

  static LanePausing lanePausing(Subscription subscription) {
    return capabilityUnlessOverridden(subscription, LanePausing.class)
        .orElse(TransportCapabilityLookup.NO_PAUSING);
  }

  static LossFacts lossFacts(Subscription subscription) {
    return capabilityUnlessOverridden(subscription, LossFacts.class)
        .orElse(TransportCapabilityLookup.DEFAULT_LOSS_FACTS);
  }

  static GroupStarting groupStarting(Transport transport) {
    return capabilityUnlessOverridden(transport, GroupStarting.class)
        .orElse(TransportCapabilityLookup.NO_GROUP_STARTING);
  }

  static HeaderCodec headerCodec(Transport transport) {
    return capabilityUnlessOverridden(transport, HeaderCodec.class)
        .orElse(TransportCapabilityLookup.TEXT_HEADER_CODEC);
  }

  private record LegacyTransportAdapter(Transport legacy) implements GroupStarting, HeaderCodec {
    @Override
    public boolean start(SubscriptionSpec spec, Optional<Instant> time) {
      return legacy.startGroup(spec, time);
    }

    @Override
    public byte[] encode(Object value) {
      return legacy.encodeHeaderValue(value);
    }

    @Override
    public Object decode(byte[] encoded) {
      return legacy.decodeHeaderValue(encoded);
    }
  }

  private record LegacySubscriptionAdapter(Subscription legacy)
      implements LanePausing, LossFacts, Prefetching, DryRunning {
    @Override
    public int laneCount() {
      return legacy.pausableLanes();
    }

    @Override
    public Optional<String> laneLimit(int lane) {
      return legacy.limitReached(lane);
    }

    @Override
    public Map<Integer, Integer> fencedLanes() {
      return legacy.waiting();
    }

    @Override
    public boolean deliversAfterSettling() {
      return legacy.handsOutAfterSettling();
    }

    @Override
    public boolean deliversInTurns() {
      return legacy.handsOutInTurns();
    }

    @Override
    public boolean isCompacted() {
      return legacy.compacts();
    }

    @Override
    public boolean isFiltered() {
      return legacy.filtersAtBroker();
    }

    @Override
    public Duration maxLateness() {
      return legacy.lateness();
    }

    @Override
    public void reportDemand(boolean hasIdleHandlers, Set<Integer> starvedLanes) {
      legacy.demand(hasIdleHandlers, starvedLanes);
    }

    @Override
    public List<Delivery> takePrefetched(int max) {
      return legacy.pollPrefetched(max);
    }

    @Override
    public void beginDryRun() {
      legacy.onlyLooks();
    }
  }
}
