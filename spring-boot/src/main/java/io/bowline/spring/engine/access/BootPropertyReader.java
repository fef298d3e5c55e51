// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * The properties under a prefix, and which of them were used. Boot's own classes for them need a
 * broker's client, and are in another package in each version. Not thread-safe.
 */
public final class BootPropertyReader {
  private static final Logger log = LoggerFactory.getLogger(BootPropertyReader.class);

  private final Environment environment;
  private final Binder binder;
  private final String prefix;
  private final Set<String> usedNames = new HashSet<>();

  public BootPropertyReader(Environment environment, String prefix) {
    this.environment = environment;
    this.binder = Binder.get(environment);
    this.prefix = prefix;
  }

  /** The whole name of a property. */
  public String fullName(String name) {
    return prefix + "." + name;
  }

  /** The text of a property; empty if the property is missing or set to an empty text. */
  public Optional<String> readText(String name) {
    return bindAndMarkUsed(name, Bindable.of(String.class)).filter(StringUtils::hasLength);
  }

  public Optional<Boolean> readFlag(String name) {
    return bindAndMarkUsed(name, Bindable.of(Boolean.class));
  }

  List<String> readList(String name) {
    return bindAndMarkUsed(name, Bindable.listOf(String.class)).orElse(List.of());
  }

  /** Reads a map, whose entries count as unused until they are passed to {@link #markUsed}. */
  public Map<String, String> readMap(String name) {
    return bindAndMarkUsed(name, Bindable.mapOf(String.class, String.class)).orElse(Map.of());
  }

  public <T> Optional<T> readValue(String name, Class<T> type) {
    return bindAndMarkUsed(name, Bindable.of(type));
  }

  private <T> Optional<T> bindAndMarkUsed(String name, Bindable<T> type) {
    Optional<T> value = Optional.ofNullable(binder.bind(fullName(name), type).orElse(null));
    value.ifPresent(_ -> markUsed(fullName(name)));
    return value;
  }

  /** Marks a property as used, by its full name. */
  public void markUsed(String name) {
    usedNames.add(normalizeName(name));
  }

  /** The sorted names of the properties that have a value and were not used. */
  public Set<String> unusedNames() {
    ConfigurationPropertyName root = ConfigurationPropertyName.of(prefix);
    Set<String> names = new TreeSet<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource listed) {
        listed.stream()
            .filter(name -> root.equals(name) || root.isAncestorOf(name))
            .filter(name -> !usedNames.contains(normalizeName(name.toString())))
            .filter(name -> hasValue(source, name))
            .forEach(name -> names.add(name.toString()));
      }
    }
    return names;
  }

  private static boolean hasValue(
      ConfigurationPropertySource source, ConfigurationPropertyName name) {
    ConfigurationProperty property = source.getConfigurationProperty(name);
    return property != null && !"".equals(property.getValue());
  }

  /** Warns of unused properties, unless the service has set {@code bowline.ported}. */
  void warnOfUnusedProperties() {
    Set<String> names = unusedNames();
    if (!names.isEmpty() && !binder.bind(SpringProject.PORTED_PROPERTY, Boolean.class).isBound()) {
      log.warn(
          "Bowline takes address, login and TLS from {}.*, and does not use {}. Set"
              + " bowline.ported=true to keep their effect, or false if they are not meant for"
              + " Bowline",
          prefix,
          names);
    }
  }

  /**
   * Normalizes a property name, so that all its spellings, and all elements of a list, give the
   * same text.
   */
  public static String normalizeName(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("\\[\\d+]|[^a-z0-9]", "");
  }
}
