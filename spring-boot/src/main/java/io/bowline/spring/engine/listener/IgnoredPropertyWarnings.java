// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.audit.AuditMode;
import io.bowline.spring.BowlineProperties;
import io.bowline.spring.engine.access.BootPropertyReader;
import io.bowline.spring.engine.lifecycle.BrokerConnection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.BoundConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ClassUtils;

/**
 * Warns of properties that have no effect. They do not end the start, since the application may
 * read them itself. Only names are logged: a value may be a secret.
 */
public final class IgnoredPropertyWarnings {
  private static final Logger log = LoggerFactory.getLogger(IgnoredPropertyWarnings.class);

  private static final List<String> CONNECTION_PROPERTIES =
      List.of(
          "bowline.address",
          "bowline.properties",
          "bowline.connect-timeout",
          "bowline.confirm-timeout",
          "bowline.accept-broker-change",
          "spring.kafka",
          "spring.rabbitmq");

  /** The variables and system properties of Bowline's command line, demo and testkit. */
  private static final String TOOL_SETTINGS_REGEX =
      "bowline\\.(containers|classpath|terminal|root|long|seed|patience(\\.seconds)?|optional-servers"
          + "|mongod|postgresql|mariadb|mysql|rabbitmq4|\\w+\\.image|server\\.\\w+\\.classpath)";

  /**
   * The testkit's servers. Their variables are often set for a whole machine or build. In a file,
   * and without the testkit, such a name is a misspelt {@code bowline.address}.
   */
  private static final String TEST_SERVER_REGEX =
      "bowline\\.(kafka|rabbitmq|rocketmq|postgres|mariadb|redis|zookeeper|mongodb)\\.address";

  private IgnoredPropertyWarnings() {}

  /**
   * Warns of properties under {@code bowline} that no class of properties has bound, and of
   * durations that seem to lack their unit.
   */
  public static void warnOfUnknown(ApplicationContext context) {
    Stream.of(context.getBeanNamesForAnnotation(ConfigurationProperties.class))
        .filter(name -> name.startsWith("bowline"))
        .forEach(context::getBean); // lazy beans have not bound their properties yet
    BootPropertyReader all = new BootPropertyReader(context.getEnvironment(), "bowline");
    context
        .getBeanProvider(BoundConfigurationProperties.class)
        .ifUnique(bound -> bound.getAll().keySet().forEach(name -> all.markUsed(name.toString())));
    Set<String> unknown = all.unusedNames();
    boolean hasTestkit =
        ClassUtils.isPresent("io.bowline.testkit.Patience", context.getClassLoader());
    unknown.removeIf(name -> name.matches(TOOL_SETTINGS_REGEX));
    unknown.removeIf(name ->
        name.matches(TEST_SERVER_REGEX)
            && (hasTestkit || isEnvironmentVariable(name, context.getEnvironment())));
    if (!unknown.isEmpty()) {
      log.warn(
          "Bowline does not use the properties {}. Check their spelling in"
              + " docs/reference/spring-properties.md, or remove them",
          unknown);
    }
    context
        .getBeanProvider(BoundConfigurationProperties.class)
        .ifUnique(bound -> MissingUnitWarnings.checkProperties(bound, context.getEnvironment()));
  }

  private static boolean isEnvironmentVariable(String name, Environment environment) {
    return environment instanceof ConfigurableEnvironment sources
        && sources.getPropertySources().stream()
            .filter(SystemEnvironmentPropertySource.class::isInstance)
            .anyMatch(variables -> variables.containsProperty(name));
  }

  /** Warns of topics or an audit without a broker. */
  public static void warnOfUnusedTopicsOrAudit(
      BowlineProperties settings, BrokerConnection connection) {
    boolean hasTopics = !settings.topics().isEmpty();
    if (!connection.hasAddress()
        && (hasTopics || (settings.audit() != null && settings.audit() != AuditMode.OFF))) {
      log.warn(
          "{} is not used, since there is no broker. {}",
          hasTopics ? "bowline.topics" : "bowline.audit",
          BrokerConnection.SET_ADDRESS_ADVICE);
    }
  }

  /**
   * Warns that a listener's {@code from} has no effect, since {@code bowline.topics} has given its
   * group a position.
   */
  static void warnOfIgnoredStartPosition(ListenerSettings.AnnotationValues listener) {
    log.warn(
        "The property 'from' of listener {} has no effect, except on Kafka: bowline.topics names"
            + " its group {}, which therefore began at the oldest message of topic {}. Use a new"
            + " group that bowline.topics does not name, or remove 'from'",
        listener.id(),
        listener.group(),
        String.join(", ", listener.topics().names()));
  }

  /**
   * Warns of connection properties in an application that declares its own {@code Bowline} bean.
   */
  public static void warnOfIgnoredConnectionProperties(Environment environment) {
    Set<String> set = new TreeSet<>();
    CONNECTION_PROPERTIES.forEach(
        name -> set.addAll(new BootPropertyReader(environment, name).unusedNames()));
    if (!set.isEmpty()) {
      log.warn(
          "The application declares a bean of type Bowline, to which the starter cannot apply {}."
              + " Pass the address, login, TLS and timeouts to its builder, or remove the bean",
          set);
    }
  }
}
