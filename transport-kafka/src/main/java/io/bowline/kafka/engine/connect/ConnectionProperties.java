// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.engine.SettingTextCleaner;
import io.bowline.transport.BrokerAddress;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Normalizes and validates the user's properties for hosts, TLS and login, which are often pasted
 * from a provider's page. Errors are {@link IllegalArgumentException}s with the reason as a clause.
 */
final class ConnectionProperties {
  static final String SECURITY_PROTOCOL = "security.protocol";
  static final String SASL_MECHANISM = "sasl.mechanism";
  static final String JAAS_CONFIG = "sasl.jaas.config";
  static final String SASL_CALLBACK_HANDLER = "sasl.client.callback.handler.class";
  static final String MALFORMED_JAAS_MESSAGE =
      JAAS_CONFIG
          + " is malformed; expected <login module> required username=\"…\" password=\"…\"; with"
          + " straight quotes, and a backslash before a quote in a value";

  private static final String BOOTSTRAP_SERVERS = "bootstrap.servers";
  private static final List<String> PASSWORD_MECHANISMS =
      List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512");

  /**
   * The SASL mechanisms that are converted to upper case. A plug-in may name its own in lower case.
   */
  private static final String STANDARD_MECHANISMS_REGEX =
      "(?i)PLAIN|SCRAM-.*|GSSAPI|OAUTHBEARER|AWS_MSK_IAM";

  /**
   * Matches a JAAS configuration that is empty or ends with a semicolon, which a comment may
   * follow.
   */
  private static final Pattern TERMINATED_JAAS =
      Pattern.compile("(?s)|.*;\\s*(?://[^\"']*|/\\*.*\\*/)?");

  /**
   * Matches a quoted value or a blank. Text copied from a web page has no-break spaces, which are
   * kept only within a value.
   */
  private static final Pattern QUOTED_OR_BLANK =
      Pattern.compile("(\"(?:[^\"\\\\]++|\\\\.)*+\"|'(?:[^'\\\\]++|\\\\.)*+')|\\h");

  private ConnectionProperties() {}

  /**
   * Returns the user's security, SASL and TLS properties in the form that the client needs, and
   * always the bootstrap servers.
   */
  static Map<String, String> normalize(BrokerAddress address, Map<String, String> userProperties) {
    Map<String, String> clean = SettingTextCleaner.cleanValues(userProperties);
    clean.keySet().removeIf(name -> !name.matches("(security|sasl|ssl)\\..*"));
    clean.computeIfPresent(SECURITY_PROTOCOL, (_, value) -> value.toUpperCase(Locale.ROOT));
    clean.computeIfPresent(
        SASL_MECHANISM,
        (_, value) ->
            value.matches(STANDARD_MECHANISMS_REGEX) ? value.toUpperCase(Locale.ROOT) : value);
    clean.computeIfPresent(JAAS_CONFIG, (_, value) -> normalizeJaas(value));
    clean.put(
        BOOTSTRAP_SERVERS,
        String.join(
            ",", mergeServers(address, userProperties.getOrDefault(BOOTSTRAP_SERVERS, ""))));
    return clean;
  }

  private static String normalizeJaas(String jaasConfig) {
    String text =
        QUOTED_OR_BLANK.matcher(jaasConfig).replaceAll(ConnectionProperties::replaceUnquotedBlank);
    return TERMINATED_JAAS.matcher(text).matches() ? text : text + ";";
  }

  private static String replaceUnquotedBlank(MatchResult found) {
    return found.group(1) == null ? " " : "$1";
  }

  /**
   * Merges the hosts of the address with those of {@code bootstrap.servers}. Throws if the two
   * lists share no host, since they may then name different clusters.
   */
  private static Set<String> mergeServers(BrokerAddress address, String bootstrapServers) {
    Set<String> servers = new LinkedHashSet<>(address.hosts(KafkaClientSettings.DEFAULT_PORT));
    if (bootstrapServers.isBlank()) {
      return servers;
    }
    List<String> listed = parseServers(bootstrapServers);
    List<String> named = servers.stream().map(host -> host.toLowerCase(Locale.ROOT)).toList();
    if (Collections.disjoint(listed, named)) {
      throw new IllegalArgumentException(
          "property %s names other hosts, %s, so the properties may be those of another cluster. Write one of these hosts in the address, or remove the property"
              .formatted(BOOTSTRAP_SERVERS, String.join(",", listed)));
    }
    servers.addAll(listed);
    return servers;
  }

  /**
   * Parses {@code bootstrap.servers} into hosts with ports. A listener's name before a host is
   * ignored, as Kafka's client does.
   */
  private static List<String> parseServers(String property) {
    try {
      String hosts =
          SettingTextCleaner.cleanValue(property)
              .replaceAll("\\w+://|,$", "")
              .toLowerCase(Locale.ROOT);
      return BrokerAddress.parse("kafka://" + hosts).hosts(KafkaClientSettings.DEFAULT_PORT);
    } catch (IllegalArgumentException malformed) {
      throw new IllegalArgumentException(
          "property "
              + BOOTSTRAP_SERVERS
              + " is not a list such as host:9092,host:9092. Correct or remove it",
          malformed);
    }
  }

  /** Refuses a login that cannot work, and for which the client would only report a timeout. */
  static void validateLoginProperties(Map<String, String> normalizedProperties) {
    if (!normalizedProperties.getOrDefault(SECURITY_PROTOCOL, "").startsWith("SASL_")) {
      return;
    }
    String jaas = normalizedProperties.getOrDefault(JAAS_CONFIG, "");
    if (jaas.isEmpty()
        && normalizedProperties.containsKey("sasl.username")
        && System.getProperty("java.security.auth.login.config") == null) {
      throw new IllegalArgumentException(
          "sasl.username is a property of librdkafka. Use your provider's properties for Java, with"
              + " "
              + JAAS_CONFIG);
    }
    if (jaas.matches("(?s)org\\.apache\\.kafka\\.\\S+\\.(Plain|Scram)LoginModule\\s.*")
        && !PASSWORD_MECHANISMS.contains(normalizedProperties.getOrDefault(SASL_MECHANISM, ""))
        && !normalizedProperties.containsKey(SASL_CALLBACK_HANDLER)) {
      throw new IllegalArgumentException(
          "%s has a password, so the property %s must be one of %s"
              .formatted(JAAS_CONFIG, SASL_MECHANISM, PASSWORD_MECHANISMS));
    }
  }
}
