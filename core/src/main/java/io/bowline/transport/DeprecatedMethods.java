// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.transport.engine.Capabilities;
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
final class DeprecatedMethods {
  private static final Map<Class<?>, Set<String>> REPLACED =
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
  private static final ClassValue<Set<String>> OWN_METHODS =
      new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
          return Arrays.stream(type.getMethods())
              .filter(method -> method.getDeclaringClass() != Transport.class)
              .filter(method -> method.getDeclaringClass() != Subscription.class)
              .filter(DeprecatedMethods::isOfSpi)
              .map(Method::getName)
              .collect(Collectors.toSet());
        }
      };

  private DeprecatedMethods() {}

  private static boolean isOfSpi(Method method) {
    return Stream.of(Transport.class, Subscription.class)
        .flatMap(spi -> Arrays.stream(spi.getMethods()))
        .anyMatch(
            known ->
                known.getName().equals(method.getName())
                    && Arrays.equals(known.getParameterTypes(), method.getParameterTypes()));
  }

  private static boolean overrides(Object target, Class<?> capability) {
    return !Collections.disjoint(
        OWN_METHODS.get(target.getClass()), REPLACED.getOrDefault(capability, Set.of()));
  }

  static <C> Optional<C> capability(Transport transport, Class<C> type) {
    if (!overrides(transport, type)) {
      return as(type, transport);
    }
    return type == Growable.class
        ? transport.growable().map(type::cast)
        : as(type, new OfTransport(transport));
  }

  static <C> Optional<C> capability(Subscription subscription, Class<C> type) {
    if (!overrides(subscription, type)) {
      return as(type, subscription);
    }
    return type == Prefetching.class && !subscription.prefetches()
        ? Optional.empty()
        : as(type, new OfSubscription(subscription));
  }

  private static <C> Optional<C> as(Class<C> type, Object candidate) {
    return type.isInstance(candidate) ? Optional.of(type.cast(candidate)) : Optional.empty();
  }

  /** The capability behind a deprecated method; empty if it would call that method again. */
  static <C> Optional<C> successor(Transport transport, Class<C> type) {
    return overrides(transport, type) ? Optional.empty() : transport.capability(type);
  }

  static <C> Optional<C> successor(Subscription subscription, Class<C> type) {
    return overrides(subscription, type) ? Optional.empty() : subscription.capability(type);
  }

  static LanePausing lanePausing(Subscription subscription) {
    return successor(subscription, LanePausing.class).orElse(Capabilities.NO_PAUSING);
  }

  static LossFacts lossFacts(Subscription subscription) {
    return successor(subscription, LossFacts.class).orElse(Capabilities.USUAL_FACTS);
  }

  static GroupStarting groupStarting(Transport transport) {
    return successor(transport, GroupStarting.class).orElse(Capabilities.NO_STARTING);
  }

  static HeaderCodec headerCodec(Transport transport) {
    return successor(transport, HeaderCodec.class).orElse(Capabilities.AS_TEXT);
  }

  private record OfTransport(Transport old) implements GroupStarting, HeaderCodec {
    @Override
    public boolean start(SubscriptionSpec spec, Optional<Instant> time) {
      return old.startGroup(spec, time);
    }

    @Override
    public byte[] encode(Object value) {
      return old.encodeHeaderValue(value);
    }

    @Override
    public Object decode(byte[] encoded) {
      return old.decodeHeaderValue(encoded);
    }
  }

  private record OfSubscription(Subscription old)
      implements LanePausing, LossFacts, Prefetching, DryRunning {
    @Override
    public int laneCount() {
      return old.pausableLanes();
    }

    @Override
    public Optional<String> laneLimit(int lane) {
      return old.limitReached(lane);
    }

    @Override
    public Map<Integer, Integer> fencedLanes() {
      return old.waiting();
    }

    @Override
    public boolean deliversAfterSettling() {
      return old.handsOutAfterSettling();
    }

    @Override
    public boolean deliversInTurns() {
      return old.handsOutInTurns();
    }

    @Override
    public boolean isCompacted() {
      return old.compacts();
    }

    @Override
    public boolean isFiltered() {
      return old.filtersAtBroker();
    }

    @Override
    public Duration maxLateness() {
      return old.lateness();
    }

    @Override
    public void reportDemand(boolean idle, Set<Integer> starved) {
      old.demand(idle, starved);
    }

    @Override
    public List<Delivery> takePrefetched(int max) {
      return old.pollPrefetched(max);
    }

    @Override
    public void beginDryRun() {
      old.onlyLooks();
    }
  }
}
