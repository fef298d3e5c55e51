// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.spring.engine.access.BootPropertyReader;
import io.bowline.spring.engine.access.SpringProject;
import io.bowline.spring.engine.codec.KeyProperties;
import io.bowline.spring.engine.codec.MessageKeyConverter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.Environment;

/**
 * Boot's properties of a ported service, as defaults for Bowline's own. Empty for another service.
 * Not changed after it was returned.
 */
public final class SpringPropertyTranslation {
  /**
   * Matches the normalized names of Boot's properties that need no translation, since the
   * connection setup or the listener annotation reads them directly.
   */
  private static final Pattern PROPERTIES_READ_ELSEWHERE =
      Pattern.compile(
          "springkafka(producer|consumer|admin)?(properties)?"
              + "(bootstrapservers|security|ssl|sasl|jaas|clientdnslookup|configproviders).*"
              + "|springkafkaconsumergroupid"
              + "|springrabbitmq(host|port|addresses|virtualhost|username|password|ssl.*|dynamic)");

  private final Environment environment;
  private final @Nullable SpringProject portedFrom;
  private final Map<String, Object> bowlinePropertyDefaults = new TreeMap<>();
  private final List<String> unsupportedPropertyErrors = new ArrayList<>();
  private final Set<String> unusedProperties = new TreeSet<>();

  final Map<String, String> transportSettings = new TreeMap<>();

  /** What Boot would give Kafka's producer, and so its serializer. May hold secrets. */
  final Map<String, String> producerSettings = new TreeMap<>();

  /** What Boot would give Kafka's consumer, and so its deserializer. May hold secrets. */
  final Map<String, String> consumerSettings = new TreeMap<>();

  private SpringPropertyTranslation(Environment environment, @Nullable SpringProject portedFrom) {
    this.environment = environment;
    this.portedFrom = portedFrom;
  }

  /**
   * Translates Boot's properties, if the service is ported.
   *
   * @param brokerKind the kind of broker; empty if it is unknown
   * @throws IllegalStateException with all properties that cannot be honoured
   */
  public static SpringPropertyTranslation of(Environment environment, String brokerKind) {
    SpringProject project = SpringProject.of(environment, brokerKind).orElse(null);
    SpringPropertyTranslation all = new SpringPropertyTranslation(environment, project);
    if (project != null) {
      all.translateProperties(project, brokerKind);
    }
    return all;
  }

  private void translateProperties(SpringProject from, String brokerKind) {
    BootPropertyReader boot = from.properties(environment);
    setDefault("ported-from", from);
    setDefault("producer.order-per-lane", true);
    if (from == SpringProject.KAFKA) {
      new SpringKafkaPropertyTranslator(boot, this).translateBootProperties(brokerKind);
    } else {
      new SpringRabbitPropertyTranslator(boot, this).translateBootProperties();
    }
    if (!unsupportedPropertyErrors.isEmpty()) {
      throw new IllegalStateException(
          "bowline.ported is true, and Bowline cannot honour these properties:\n"
              + String.join("\n", unsupportedPropertyErrors));
    }
    if (!from.isForBrokerKind(brokerKind)) {
      transportSettings.clear();
    }
    unusedProperties.addAll(boot.unusedNames());
    unusedProperties.removeIf(name ->
        PROPERTIES_READ_ELSEWHERE.matcher(BootPropertyReader.normalizeName(name)).matches());
  }

  /** Sets the default of a property below {@code bowline}. */
  void setDefault(String name, Object value) {
    bowlinePropertyDefaults.put("bowline." + name, value);
  }

  /** Whether the application has set a property below {@code bowline}. */
  boolean isSetByApplication(String name) {
    return new BootPropertyReader(environment, "bowline").readText(name).isPresent();
  }

  void addUnsupportedProperty(String property, String advice) {
    unsupportedPropertyErrors.add("- " + property + ": " + advice);
  }

  Optional<SpringProject> portedFrom() {
    return Optional.ofNullable(portedFrom);
  }

  /** The names of Boot's properties that have no effect on Bowline. */
  Set<String> unusedProperties() {
    return unusedProperties;
  }

  /**
   * Creates the converter for message keys. Bowline's own properties take precedence over Boot's.
   */
  public MessageKeyConverter createKeyConverter(KeyProperties keyProperties) {
    return new MessageKeyConverter(keyProperties, producerSettings, consumerSettings);
  }

  public Map<String, String> transportSettings() {
    return Map.copyOf(transportSettings);
  }

  /** Binds Bowline's properties, with the values translated from Boot's properties as defaults. */
  public <T extends Record> T bindWithDefaults(
      String prefix, Class<T> type, T boundWithoutDefaults) {
    if (portedFrom == null) {
      return boundWithoutDefaults;
    }
    List<ConfigurationPropertySource> sources = new ArrayList<>();
    ConfigurationPropertySources.get(environment).forEach(sources::add);
    sources.add(new MapConfigurationPropertySource(bowlinePropertyDefaults));
    return new Binder(sources, new PropertySourcesPlaceholdersResolver(environment))
        .bindOrCreate(prefix, type);
  }
}
