// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextFileReader;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Durations;
import io.bowline.engine.SettingTextCleaner;
import io.bowline.transport.TransportException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command-line options that say how to connect to a broker. */
public final class BrokerConnectionOptions {
  /** The longest timeout that clients get: 20 days, since they count milliseconds in an int. */
  static final Duration MAX_TIMEOUT = Duration.ofDays(20);

  @Parameters(
      index = "0",
      paramLabel = "ADDRESS",
      description = "The broker: kafka://…, rabbitmq://…, amqp[s]://… or rocketmq://…")
  private String address = "";

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description =
          "A file with the password of the user in the address; or set "
              + Terminal.BROKER_PASSWORD_VARIABLE
              + ".")
  private @Nullable Path passwordFile;

  @Option(
      names = "--property",
      paramLabel = "NAME=VALUE",
      description = "A setting of the broker's client; may be repeated.")
  private Map<String, String> properties = new LinkedHashMap<>();

  @Option(
      names = "--properties-file",
      paramLabel = "FILE",
      description = "A Java properties file with such settings.")
  private @Nullable Path propertiesFile;

  @Option(
      names = "--timeout",
      paramLabel = "SPAN",
      defaultValue = "10s",
      description = "The longest wait for an answer of the broker, ${DEFAULT-VALUE} by default.")
  private Duration timeout = Duration.ofSeconds(10);

  private final Map<String, String> defaultProperties = new LinkedHashMap<>();
  private final Terminal terminal;
  private String passwordEnvironmentVariable = Terminal.BROKER_PASSWORD_VARIABLE;

  public BrokerConnectionOptions(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Takes the connection settings from a command that declares its own options for them. */
  BrokerConnectionOptions(
      Terminal terminal,
      String address,
      @Nullable Path passwordFile,
      String passwordEnvironmentVariable,
      @Nullable Path propertiesFile,
      Duration timeout) {
    this(terminal);
    this.address = address;
    this.passwordFile = passwordFile;
    this.passwordEnvironmentVariable = passwordEnvironmentVariable;
    this.propertiesFile = propertiesFile;
    this.timeout = timeout;
  }

  /** The broker's address as the user typed it; it may contain secrets. */
  public String address() {
    return address;
  }

  /** The kind of broker that the address names, such as {@code kafka}. */
  public String brokerKind() {
    String plain = SettingTextCleaner.cleanAddress(address);
    String scheme = plain.substring(0, Math.max(0, plain.indexOf("://")));
    return scheme.startsWith("amqp") ? "rabbitmq" : scheme;
  }

  /** Sets a default for a property of the broker's client, which the user's options override. */
  public void setDefaultProperty(String name, String value) {
    defaultProperties.put(name, value);
  }

  public Duration timeout() {
    return Durations.min(timeout, MAX_TIMEOUT);
  }

  /**
   * Connects to the broker.
   *
   * @throws WrongUsage if the address is invalid
   * @throws Unreachable if the broker is unavailable or refuses the login
   */
  public Bowline connect() {
    try {
      return WrongUsage.wrapIllegalArgument(() -> newBowlineBuilder().connect());
    } catch (TransportException away) {
      throw new Unreachable(String.valueOf(away.getMessage()), away);
    }
  }

  private Bowline.Builder newBowlineBuilder() {
    Bowline.Builder builder =
        Bowline.at(addressWithPassword())
            .audit(AuditMode.OFF)
            .connectTimeout(timeout())
            .confirmTimeout(timeout());
    readClientProperties().forEach(builder::property);
    return builder;
  }

  private String addressWithPassword() {
    String plain = SettingTextCleaner.cleanAddress(address);
    return Password.readAndRegisterSecret(passwordFile, passwordEnvironmentVariable, terminal)
        .filter(_ -> plain.contains("://"))
        .map(password -> password.addToAddress(plain, false))
        .orElse(plain);
  }

  private Map<String, String> readClientProperties() {
    Map<String, String> all = new LinkedHashMap<>(defaultProperties);
    if (propertiesFile != null) {
      all.putAll(TextFileReader.readProperties(propertiesFile));
    }
    all.forEach(terminal.secrets()::addSecretsInSetting);
    all.putAll(properties);
    return all;
  }
}
