// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static io.bowline.kafka.engine.connect.ConnectionProperties.JAAS_CONFIG;
import static io.bowline.kafka.engine.connect.ConnectionProperties.SASL_CALLBACK_HANDLER;
import static io.bowline.kafka.engine.connect.ConnectionProperties.SASL_MECHANISM;
import static io.bowline.kafka.engine.connect.ConnectionProperties.SECURITY_PROTOCOL;

import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Credentials;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts the login of an address, fixed or supplied, to settings of Kafka's clients. The
 * mechanism must be configured: trying one could reveal the password to the wrong server. Pure.
 */
final class SaslLoginSettings {
  private static final String LOGIN_MODULE_PREFIX = "org.apache.kafka.common.security.";
  private static final Pattern JAAS_OPTION_PATTERN =
      Pattern.compile("(\\w+)\\s*=\\s*[\"']((?:[^\"'\\\\]|\\\\.)*)[\"']");

  private SaslLoginSettings() {}

  /**
   * The settings for the login in an address; empty without one. A login without TLS needs {@code
   * security.protocol=SASL_PLAINTEXT}.
   *
   * @throws IllegalArgumentException with the reason, as a clause, if it conflicts with the user's
   *     own properties
   */
  static Map<String, String> settingsForAddressLogin(
      BrokerAddress address, Map<String, String> properties) {
    if (address.user().isEmpty() && address.password().isEmpty()) {
      return Map.of();
    }
    if (address.user().orElse("").isEmpty() || address.password().isEmpty()) {
      throw new IllegalArgumentException("a login in the address has a user and a password");
    }
    String options =
        " username=\"%s\" password=\"%s\""
            .formatted(
                escapeJaasValue(address.user().orElse("")),
                escapeJaasValue(address.password().orElse("")));
    return toSaslSettings(options, properties);
  }

  /**
   * The settings for a login from a supplier, without user and password.
   *
   * @param currentCredentials the supplier's present answer
   * @throws IllegalArgumentException as {@link #settingsForAddressLogin(BrokerAddress, Map)}
   */
  static Map<String, String> settingsForSuppliedLogin(
      Credentials currentCredentials, Map<String, String> properties) {
    if (currentCredentials.token().isPresent()) {
      throw new IllegalArgumentException(
          "its credentials have a token, which PLAIN and SCRAM cannot send: supply only user and"
              + " password, or configure OAUTHBEARER with Kafka's own properties");
    }
    if (properties.containsKey(SASL_CALLBACK_HANDLER)) {
      throw new IllegalArgumentException(
          "it has a supplier of credentials and the property "
              + SASL_CALLBACK_HANDLER
              + ": use one of them");
    }
    return toSaslSettings("", properties);
  }

  private static Map<String, String> toSaslSettings(
      String jaasOptions, Map<String, String> properties) {
    if (properties.containsKey(JAAS_CONFIG)) {
      throw new IllegalArgumentException(
          "it has a login and the property " + JAAS_CONFIG + ": use one of them");
    }
    Map<String, String> settings = new HashMap<>();
    String protocol = properties.getOrDefault(SECURITY_PROTOCOL, "SASL_SSL");
    if (!protocol.startsWith("SASL_")) {
      throw new IllegalArgumentException(
          "it has a login, which "
              + SECURITY_PROTOCOL
              + "="
              + protocol
              + " does not send: use SASL_SSL, or SASL_PLAINTEXT where the network is trusted");
    }
    settings.put(SECURITY_PROTOCOL, protocol);
    String mechanism = properties.getOrDefault(SASL_MECHANISM, "");
    settings.put(SASL_MECHANISM, mechanism);
    settings.put(
        JAAS_CONFIG,
        LOGIN_MODULE_PREFIX + loginModuleOf(mechanism) + " required" + jaasOptions + ";");
    return settings;
  }

  private static String loginModuleOf(String mechanism) {
    return switch (mechanism) {
      case "PLAIN" -> "plain.PlainLoginModule";
      case "SCRAM-SHA-256", "SCRAM-SHA-512" -> "scram.ScramLoginModule";
      default ->
          throw new IllegalArgumentException(
              "it has a login, so the property "
                  + SASL_MECHANISM
                  + " must say which kind: SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN; for any other,"
                  + " set "
                  + JAAS_CONFIG
                  + " and leave the login out");
    };
  }

  private static String escapeJaasValue(String text) {
    return text.replace("\\", "\\\\")
        .replace("\"", "\\\"")
        .replace("\n", "\\n")
        .replace("\r", "\\r");
  }

  /**
   * The quoted options of a JAAS configuration except the user's name, each both escaped and
   * unescaped.
   */
  static List<String> secretsIn(String jaas) {
    List<String> secrets = new ArrayList<>();
    Matcher option = JAAS_OPTION_PATTERN.matcher(jaas);
    while (option.find()) {
      if (!option.group(1).equals("username")) {
        secrets.add(option.group(2));
        secrets.add(option.group(2).replaceAll("\\\\(.)", "$1"));
      }
    }
    return secrets;
  }
}
