// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.engine.Durations;
import io.bowline.engine.SettingTextCleaner;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Credentials;
import io.bowline.transport.KeyStoreFile;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The checked settings of an address. Immutable. */
public final class RocketSettings {
  static final int DEFAULT_PORT = 8081;

  /** The most messages that a proxy returns at once. */
  public static final int MAX_MESSAGES_PER_RECEIVE = 32;

  /** The time for a request of a member, besides its long polling; proxies require 5 s. */
  public static final Duration CONSUMER_REQUEST_TIMEOUT = Duration.ofSeconds(5);

  private static final int SEND_DEADLINE_IN_CONFIRM_TIMEOUTS = 10;
  private static final Duration MAX_INVISIBLE_TIME = Duration.ofHours(12);
  private static final Duration UNLIMITED_WAIT = Duration.ofNanos(Long.MAX_VALUE);
  private static final List<String> LOOPBACK_HOSTS =
      List.of("127.0.0.1", "localhost", "[::1]", "::1");

  /** Each option with its default; the documentation explains them. */
  private static final Map<String, String> DEFAULTS =
      Map.ofEntries(
          Map.entry("namesrv", ""),
          Map.entry("cluster", ""),
          Map.entry("namespace", ""),
          Map.entry("token", ""),
          Map.entry("lanes", "64"),
          Map.entry("queues", "8"),
          Map.entry("invisible", "30s"),
          Map.entry("await", "5s"),
          Map.entry("receivers", "4"),
          Map.entry("master.wait", ""),
          Map.entry("ssl", "auto"),
          Map.entry("ssl.verify", "true"),
          Map.entry("ssl.trust.store", ""),
          Map.entry("ssl.trust.store.password", ""),
          Map.entry("ssl.trust.store.type", "PKCS12"));

  private final TransportConfig config;
  private final int defaultLanes;
  private final int queuesPerBroker;
  private final int maxOpenReceivesPerMaster;
  private final Duration invisibleTime;
  private final Duration longPollTimeout;
  private final Duration maxWaitForAbsentMaster;
  private final String endpoints;
  private final boolean sslEnabled;
  private final boolean verifiesCertificates;

  private RocketSettings(TransportConfig config) {
    this.config = config;
    defaultLanes = intOption("lanes", TopicSpec.MAX_LANES);
    queuesPerBroker = intOption("queues", TopicSpec.MAX_LANES);
    maxOpenReceivesPerMaster = intOption("receivers", 64);
    invisibleTime = durationOption("invisible", MAX_INVISIBLE_TIME);
    longPollTimeout = durationOption("await", Duration.ofSeconds(20));
    maxWaitForAbsentMaster =
        textOption("master.wait").isEmpty()
            ? UNLIMITED_WAIT
            : durationOption("master.wait", Duration.ofDays(365));
    endpoints = String.join(";", config.address().hosts(DEFAULT_PORT));
    sslEnabled = shouldUseTls();
    verifiesCertificates = sslEnabled && choiceOption("ssl.verify", "true", "false").equals("true");
    if (!verifiesCertificates && trustStore() != null) {
      throw invalidOptionFailure(
          "RocketMQ option 'ssl.trust.store' needs ssl=true and ssl.verify=true");
    }
    if (config.address().user().isPresent() && config.address().password().isEmpty()) {
      throw invalidOptionFailure(
          "The address names an access key and no secret; expected rocketmq://key:secret@host");
    }
    if (config.credentials().isPresent() && textOption("token").isPresent()) {
      throw invalidOptionFailure(
          "RocketMQ option 'token' cannot be combined with supplied credentials: supply it by"
              + " Credentials.token");
    }
    if (config.address().user().isEmpty() && textOption("token").isPresent()) {
      throw invalidOptionFailure(
          "RocketMQ option 'token' needs an access key and a secret in the address");
    }
  }

  /**
   * Reads the options.
   *
   * @throws TransportException REFUSED if one is unknown or invalid
   */
  public static RocketSettings of(TransportConfig config) {
    for (String name : config.properties().keySet()) {
      if (!DEFAULTS.containsKey(name)) {
        throw invalidOptionFailure(
            "RocketMQ option '"
                + name
                + "' is not known; known are "
                + new TreeSet<>(DEFAULTS.keySet()));
      }
    }
    return new RocketSettings(
        config.properties(SettingTextCleaner.cleanValues(config.properties())));
  }

  /** The proxies in the client's format: {@code host:port;host:port}. */
  public String endpoints() {
    return endpoints;
  }

  public BrokerAddress address() {
    return config.address();
  }

  /** The name servers as {@code host:port;host:port}, if configured; the admin needs them. */
  public Optional<String> nameServers() {
    return textOption("namesrv")
        .filter(servers -> !servers.equals("none"))
        .map(servers -> servers.replace(',', ';'));
  }

  /**
   * Refuses a consumer whose user has not decided about the name server.
   *
   * @throws TransportException REFUSED if the option {@code namesrv} is not set
   */
  public void requireNameServerChoice(String topic, String group) {
    if (textOption("namesrv").isEmpty()) {
      throw invalidOptionFailure(
          ("Group %s of topic %s needs the option namesrv, since the proxy at %s alone lets a new"
               + " group skip the stored messages, and delivers no earlier retries. Add"
               + " namesrv=host:9876 to the address. If you cannot reach a name server, create an"
               + " orderly group before anything is sent, and add namesrv=none")
              .formatted(group, topic, endpoints));
    }
  }

  /** How long lanes wait for an absent master, as a phrase of a message. */
  public String describeMasterWait() {
    return maxWaitForAbsentMaster.equals(UNLIMITED_WAIT)
        ? "until they are back or given up"
        : "for up to " + Durations.format(maxWaitForAbsentMaster) + " (master.wait)";
  }

  /** The cluster in which topics are created; only needed if there are several. */
  public Optional<String> cluster() {
    return textOption("cluster");
  }

  public String namespace() {
    return textOption("namespace").orElse("");
  }

  /** The number of lanes that is assumed for a topic whose number is not stored in RocketMQ. */
  public int defaultLanes() {
    return defaultLanes;
  }

  /** How many queues a new topic gets on each broker. */
  public int queuesPerBroker() {
    return queuesPerBroker;
  }

  /** How many receives a subscription may have open at each master. */
  public int maxOpenReceivesPerMaster() {
    return maxOpenReceivesPerMaster;
  }

  /** How long a received message is invisible to other members without a renewal. */
  public Duration invisibleTime() {
    return invisibleTime;
  }

  /** How long one receive waits for a first message. */
  public Duration longPollTimeout() {
    return longPollTimeout;
  }

  public boolean sslEnabled() {
    return sslEnabled;
  }

  /** Whether TLS also covers the name servers and the brokers' own ports. */
  public boolean usesTlsBeyondProxies() {
    return sslEnabled
        && nameServers().isPresent()
        && !textOption("ssl").equals(Optional.of("proxy"));
  }

  /** Whether the certificates of servers are verified. */
  public boolean verifiesCertificates() {
    return verifiesCertificates;
  }

  /** The authorities for the servers' certificates; null for those of the JVM. */
  @Nullable KeyStoreFile trustStore() {
    String name = "ssl.trust.store";
    String password = textOption(name + ".password").orElse("");
    return textOption(name)
        .map(file ->
            new KeyStoreFile(
                name, file, choiceOption(name + ".type", "PKCS12", "JKS", "PEM"), password))
        .orElse(null);
  }

  /** The login in the address, with the option token. */
  Optional<Credentials> fixedCredentials() {
    return address()
        .user()
        .map(user -> Credentials.of(user, address().password().orElse("")))
        .map(keys -> textOption("token").map(keys::token).orElse(keys));
  }

  Optional<Supplier<Credentials>> suppliedCredentials() {
    return config.credentials();
  }

  /** How long lanes wait for an absent master, before they move to the others. */
  public Duration maxWaitForAbsentMaster() {
    return maxWaitForAbsentMaster;
  }

  /** The time for a request that shares its connection with sends, and may wait behind them. */
  public Duration lookupTimeout() {
    return Collections.max(List.of(CONSUMER_REQUEST_TIMEOUT, config.confirmTimeout()));
  }

  /** Describes the use of TLS, for the log. */
  public String describeTls() {
    if (!sslEnabled) {
      return "off";
    }
    String scope = nameServers().isEmpty() || usesTlsBeyondProxies() ? "on" : "on for proxies only";
    return verifiesCertificates ? scope : scope + ", certificates not verified";
  }

  public BrokerEvents events() {
    return config.events();
  }

  public Duration connectTimeout() {
    return config.connectTimeout();
  }

  public Duration confirmTimeout() {
    return config.confirmTimeout();
  }

  /**
   * The gRPC deadline of a send request, which is ten confirm timeouts. Only a send that waits
   * behind steadily answered ones reaches it; other sends are cancelled when they are overdue.
   */
  public Duration sendRequestTimeout() {
    return config.confirmTimeout().multipliedBy(SEND_DEADLINE_IN_CONFIRM_TIMEOUTS);
  }

  private Optional<String> textOption(String option) {
    String value = config.properties().getOrDefault(option, DEFAULTS.get(option));
    return Optional.ofNullable(value).map(String::strip).filter(given -> !given.isEmpty());
  }

  private int intOption(String option, int max) {
    String value = textOption(option).orElse("");
    if (value.matches("\\d{1,9}")) {
      int number = Integer.parseInt(value);
      if (number >= 1 && number <= max) {
        return number;
      }
    }
    throw invalidOptionFailure(
        "RocketMQ option '" + option + "' must be 1 to " + max + ", but it was '" + value + "'");
  }

  private Duration durationOption(String option, Duration max) {
    String value = textOption(option).orElse("");
    Duration given = Durations.parse(value).orElse(null);
    if (given != null && given.compareTo(max) <= 0) {
      return given;
    }
    throw invalidOptionFailure(
        "RocketMQ option '%s' must be a time such as 500ms, 30s or 2m, at most %ds, but it was '%s'"
            .formatted(option, max.toSeconds(), value));
  }

  /**
   * Whether to use TLS, as the option {@code ssl} says. With {@code auto}, TLS is used unless all
   * hosts are loopback addresses.
   */
  private boolean shouldUseTls() {
    return switch (choiceOption("ssl", "true", "false", "auto", "proxy")) {
      case "true", "proxy" -> true;
      case "false" -> false;
      default ->
          !config.address().hosts(DEFAULT_PORT).stream().allMatch(RocketSettings::isLoopback);
    };
  }

  private String choiceOption(String option, String... choices) {
    String value = textOption(option).orElse("");
    if (!List.of(choices).contains(value)) {
      throw invalidOptionFailure(
          "RocketMQ option '%s' is one of %s, but it was '%s'"
              .formatted(option, List.of(choices), value));
    }
    return value;
  }

  private static boolean isLoopback(String hostAndPort) {
    return LOOPBACK_HOSTS.contains(hostAndPort.substring(0, hostAndPort.lastIndexOf(':')));
  }

  private static TransportException invalidOptionFailure(String message) {
    return new TransportException(Verdict.REFUSED, message);
  }
}
