// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry.engine;

import io.micrometer.common.KeyValues;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationFilter;
import io.micrometer.observation.ObservationHandler.AllMatchingCompositeObservationHandler;
import io.micrometer.observation.ObservationHandler.CompositeObservationHandler;
import io.micrometer.observation.ObservationHandler.FirstMatchingCompositeObservationHandler;
import io.micrometer.observation.ObservationPredicate;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationRegistry.ObservationConfig;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configuration of a registry that only turns observations into meters: Micrometer's own
 * handler for that, and at most Spring Boot's properties. Micrometer has no API for reading it, so
 * reflection is used, and whatever is not recognized counts as another configuration. Thread-safe.
 */
final class MetersOnlyObservationConfig {
  private static final Logger log = LoggerFactory.getLogger(MetersOnlyObservationConfig.class);

  /**
   * The classes by which Spring Boot 3 and 4 apply {@code management.observations}. They read only
   * an observation's name.
   */
  private static final Set<String> BOOT_PROPERTY_FILTERS =
      Set.of(
          "org.springframework.boot.actuate.autoconfigure.observation.PropertiesObservationFilterPredicate",
          "org.springframework.boot.micrometer.observation.autoconfigure.PropertiesObservationFilterPredicate");

  /**
   * The field with the only option of Micrometer's meter handler: its name up to 1.17, and from
   * 1.18.
   */
  private static final Set<String> LONG_TASK_TIMER_FIELDS =
      Set.of("shouldCreateLongTaskTimer", "includeActiveObservationLongTaskTimer");

  final MeterRegistry meters;

  /** Whether running observations have a long task timer. */
  final boolean hasLongTaskTimer;

  private final RegistryComponents registryComponents;
  private final int initialComponentCount;

  /**
   * The observation registry's own lists of handlers, conventions, predicates and filters, which
   * can only grow.
   */
  private record RegistryComponents(
      Collection<?> handlers,
      Collection<?> conventions,
      Collection<?> predicates,
      Collection<?> filters) {
    int size() {
      return handlers.size() + conventions.size() + predicates.size() + filters.size();
    }
  }

  private MetersOnlyObservationConfig(
      MeterRegistry meters,
      boolean hasLongTaskTimer,
      RegistryComponents registryComponents,
      int initialComponentCount) {
    this.meters = meters;
    this.hasLongTaskTimer = hasLongTaskTimer;
    this.registryComponents = registryComponents;
    this.initialComponentCount = initialComponentCount;
  }

  /**
   * Reads a registry's configuration; null if the registry does more than turn observations into
   * meters.
   */
  static @Nullable MetersOnlyObservationConfig of(ObservationRegistry registry) {
    try {
      return registry.getClass() == ObservationRegistry.create().getClass()
          ? readConfig(registry.observationConfig())
          : null;
    } catch (ReflectiveOperationException | RuntimeException | LinkageError unknown) {
      log.debug("The configuration of the observation registry cannot be read", unknown);
      return null;
    }
  }

  private static @Nullable MetersOnlyObservationConfig readConfig(ObservationConfig config)
      throws ReflectiveOperationException {
    Map<String, @Nullable Object> lists = readFields(config);
    RegistryComponents parts =
        new RegistryComponents(
            collectionField(lists, "observationHandlers"),
            collectionField(lists, "observationConventions"),
            collectionField(lists, "observationPredicates"),
            collectionField(lists, "observationFilters"));
    int size = parts.size();
    List<?> handlers = flattenHandlers(parts.handlers).toList();
    if (lists.size() != 4
        || handlers.size() != 1
        || handlers.getFirst().getClass() != DefaultMeterObservationHandler.class
        || !parts.conventions.isEmpty()
        || !Stream.concat(parts.predicates.stream(), parts.filters.stream())
            .allMatch(one -> BOOT_PROPERTY_FILTERS.contains(one.getClass().getName()))) {
      return null;
    }
    Map<String, @Nullable Object> options = readFields(handlers.getFirst());
    return options.remove("meterRegistry") instanceof MeterRegistry meters
            && options.size() == 1
            && LONG_TASK_TIMER_FIELDS.containsAll(options.keySet())
        ? new MetersOnlyObservationConfig(meters, options.containsValue(true), parts, size)
        : null;
  }

  private static Collection<?> collectionField(Map<String, @Nullable Object> fields, String name)
      throws NoSuchFieldException {
    if (fields.get(name) instanceof Collection<?> list) {
      return list;
    }
    throw new NoSuchFieldException(name);
  }

  private static Map<String, @Nullable Object> readFields(Object target)
      throws IllegalAccessException {
    Map<String, @Nullable Object> values = new HashMap<>();
    for (Field field : target.getClass().getDeclaredFields()) {
      if (!Modifier.isStatic(field.getModifiers())) {
        field.setAccessible(true);
        values.put(field.getName(), field.get(target));
      }
    }
    return values;
  }

  /** Unwraps the composite handlers into which Spring Boot groups the observation handlers. */
  private static Stream<Object> flattenHandlers(Collection<?> handlers) {
    return handlers.stream()
        .flatMap(one ->
            one.getClass() == FirstMatchingCompositeObservationHandler.class
                    || one.getClass() == AllMatchingCompositeObservationHandler.class
                ? flattenHandlers(((CompositeObservationHandler) one).getHandlers())
                : Stream.of(one));
  }

  /** Whether nothing was added to the registry since it was read. */
  boolean isRegistryUnchanged() {
    return registryComponents.size() == initialComponentCount;
  }

  boolean isEnabled(String observationName) {
    return registryComponents.predicates.stream()
        .allMatch(
            one -> ((ObservationPredicate) one).test(observationName, newContext(observationName)));
  }

  /** The tags of an ended observation, with those that filters add. */
  KeyValues applyFilters(String name, KeyValues tags) {
    Observation.Context context = newContext(name).addLowCardinalityKeyValues(tags);
    for (Object filter : registryComponents.filters) {
      context = ((ObservationFilter) filter).map(context);
    }
    return context.getLowCardinalityKeyValues();
  }

  private static Observation.Context newContext(String name) {
    Observation.Context context = new Observation.Context();
    context.setName(name);
    return context;
  }
}
