// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.Address;
import io.bowline.engine.SettingTextCleaner;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.receive.PrefetchSpillFiles;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Credentials;
import io.bowline.transport.KeyStoreFile;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The checked settings of an address, each with its default. Immutable. */
public final class RabbitSettings {
  /** The most channels of a subscription: a connection has about 2,000 for all of them. */
  public static final int MAX_CHANNELS_PER_SUBSCRIPTION = 64;

  /** The default limit of a body: RabbitMQ 4's own {@code max_message_size}. */
  static final int DEFAULT_MAX_MESSAGE_BYTES = 16 << 20;

  /** RabbitMQ refuses a larger prefetch on quorum queues. */
  static final int MAX_PREFETCH = 2000;

  /**
   * This prefetch is enough for any rate; further messages would only wait longer if the handlers
   * become slow.
   */
  private static final int DEFAULT_PREFETCH = 1000;

  /** The scheme of addresses with TLS. */
  public static final String TLS_SCHEME = "amqps";

  /** Matches a management address without TLS that has no login of its own and is not loopback. */
  private static final Pattern REMOTE_HTTP_WITHOUT_LOGIN =
      Pattern.compile(
          "(?is)http://(?![^/?#]*@|(localhost|127(\\.\\d+){3}|\\[::1])(:\\d+)?(/|$)).*");

  private static final int DEFAULT_PORT = 5672;
  private static final int TLS_PORT = 5671;

  /** Each known property with its unit and default, for error messages. */
  private static final Map<String, String> KNOWN_PROPERTIES =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("heartbeat", "seconds between heartbeats, 10"),
              Map.entry("connection.name", "shown in RabbitMQ's management, bowline"),
              Map.entry("address.order", "random or listed, in which hosts are tried, random"),
              Map.entry("prefetch", "messages per lane, as many as a consumer may hold, to 2000"),
              Map.entry("prefetch.disk.mib", "MiB of temporary files for large messages, 4096"),
              Map.entry("channel.rpc.timeout", "milliseconds for an answer of RabbitMQ, 10000"),
              Map.entry(
                  "write.timeout",
                  "milliseconds of a write without progress, the confirm timeout, at least 10000"),
              Map.entry("consuming.channels", "most channels for the lanes of a consumer, 64"),
              Map.entry("publishing.channels", "most channels for sending, one per lane, 1024"),
              Map.entry("publishing.window", "unconfirmed messages per lane, 200"),
              Map.entry("max.message.bytes", "largest body, 16777216"),
              Map.entry("max.outstanding.messages", "sends without an answer, 50000"),
              Map.entry("max.outstanding.bytes", "sends without an answer, 134217728"),
              Map.entry("lanes", "lanes of an exchange that Bowline did not make, 1"),
              Map.entry("queue.TOPIC", "an existing queue that is sent to, none"),
              Map.entry("queue.TOPIC/GROUP", "an existing queue that is consumed, none"),
              Map.entry("queues.expire", "milliseconds a new queue may be unused, for ever"),
              Map.entry("management", "address of the management API, for audits"),
              Map.entry("sasl.mechanism", "PLAIN or EXTERNAL, PLAIN"),
              Map.entry("ssl.trust.store", "file of the authorities trusted, the JVM's"),
              Map.entry("ssl.trust.store.password", "none"),
              Map.entry("ssl.trust.store.type", "PKCS12, JKS or PEM, PKCS12"),
              Map.entry("ssl.key.store", "file of this client's key and certificate, none"),
              Map.entry("ssl.key.store.password", "none"),
              Map.entry("ssl.key.store.type", "PKCS12, JKS or PEM, PKCS12"),
              Map.entry("ssl.verify.hostname", "true or false, true")));

  private final TransportConfig config;
  private final QueueMapping mapping;

  private RabbitSettings(TransportConfig config) {
    this.config = config;
    this.mapping = new QueueMapping(config.properties());
  }

  /**
   * Reads and checks all properties.
   *
   * @throws TransportException REFUSED if a property is unknown or out of range; the message lists
   *     the known ones
   */
  public static RabbitSettings of(TransportConfig config) {
    for (String name : config.properties().keySet()) {
      if (!KNOWN_PROPERTIES.containsKey(name) && !name.startsWith(QueueMapping.PROPERTY_PREFIX)) {
        throw invalidSettingFailure(
            "no property '" + name + "' is known to the RabbitMQ transport");
      }
    }
    RabbitSettings settings =
        new RabbitSettings(config.properties(SettingTextCleaner.cleanValues(config.properties())));
    settings.hosts();
    settings.heartbeatSeconds();
    settings.maxPrefetch();
    settings.maxSpillFileBytes();
    settings.rpcTimeout();
    settings.foreignExchangeLanes();
    settings.queueExpiry();
    if (settings.maxOutstandingBytes() < settings.maxMessageBytes()) {
      throw invalidSettingFailure("max.outstanding.bytes must be at least max.message.bytes");
    }
    settings.maxOutstandingMessages();
    settings.writeTimeout();
    settings.maxChannelsPerSubscription();
    settings.maxPublishingChannels();
    settings.maxUnconfirmedPerLane();
    settings.triesHostsInOrder();
    settings.usesCertificateLogin();
    settings.checkTls();
    return settings;
  }

  List<Address> hosts() {
    return hostsWithPorts().stream().map(Address::parseAddress).toList();
  }

  /** The hosts as {@code host:port}, for logs and error messages. */
  public List<String> hostsWithPorts() {
    return address().hosts(usesTls() ? TLS_PORT : DEFAULT_PORT);
  }

  /** Whether hosts are tried in the listed order, instead of a random one. */
  boolean triesHostsInOrder() {
    return choiceProperty("address.order", "random", "listed").equals("listed");
  }

  boolean usesTls() {
    return address().scheme().equals(TLS_SCHEME);
  }

  /** Whether the broker uses the name in our certificate as the user. */
  boolean usesCertificateLogin() {
    return choiceProperty("sasl.mechanism", "PLAIN", "EXTERNAL").equals("EXTERNAL");
  }

  boolean verifiesHostname() {
    return choiceProperty("ssl.verify.hostname", "true", "false").equals("true");
  }

  /** The trusted authorities, or null for the JVM's. */
  public @Nullable KeyStoreFile trustStore() {
    return parseKeyStoreFile("ssl.trust.store");
  }

  /** Our own certificate, or null for none. */
  public @Nullable KeyStoreFile keyStore() {
    return parseKeyStoreFile("ssl.key.store");
  }

  private @Nullable KeyStoreFile parseKeyStoreFile(String name) {
    String file = config.properties().get(name);
    String type = choiceProperty(name + ".type", "PKCS12", "JKS", "PEM");
    String password = config.properties().getOrDefault(name + ".password", "");
    return file == null ? null : new KeyStoreFile(name, file, type, password);
  }

  private void checkTls() {
    boolean verified = verifiesHostname();
    boolean stores = trustStore() != null || keyStore() != null;
    if (!usesTls() && (stores || !verified || usesCertificateLogin())) {
      throw invalidSettingFailure("ssl.… and sasl.mechanism=EXTERNAL need an amqps:// address");
    }
    if (usesTls()
        && managementAddress().filter(REMOTE_HTTP_WITHOUT_LOGIN.asMatchPredicate()).isPresent()) {
      throw invalidSettingFailure(
          "the address is amqps://, but management=http://… would send its password unencrypted."
              + " Write management=https://HOST:15671, or give that address a login of its own, as"
              + " in http://USER:PASSWORD@HOST:15672");
    }
    if (usesCertificateLogin()
        && config.credentials().isPresent()
        && managementAddress().isEmpty()) {
      throw invalidSettingFailure(
          "sasl.mechanism=EXTERNAL logs in by certificate: remove it or the supplier of"
              + " credentials");
    }
    if (usesCertificateLogin() && keyStore() == null) {
      throw invalidSettingFailure(
          "sasl.mechanism=EXTERNAL needs ssl.key.store, whose name is the user");
    }
  }

  /**
   * The login for a new connection; may wait for the user's supplier.
   *
   * @throws TransportException if there is none, or it has a token
   */
  public Credentials login() {
    Credentials login =
        config
            .credentials()
            .map(Supplier::get)
            .orElseGet(() ->
                Credentials.of(
                    address().user().orElse("guest"), address().password().orElse("guest")));
    if (login.token().isPresent()) {
      throw new TransportException(
          Verdict.REFUSED,
          "The supplied credentials have a security token, which RabbitMQ cannot use. Supply an"
              + " OAuth 2 access token as the password");
    }
    return login;
  }

  public String vhost() {
    return address().path().isEmpty() ? "/" : address().path();
  }

  /** The address of the management API, if configured. */
  public Optional<String> managementAddress() {
    return Optional.ofNullable(config.properties().get("management"));
  }

  public BrokerAddress address() {
    return config.address();
  }

  public Duration connectTimeout() {
    return config.connectTimeout();
  }

  public Duration confirmTimeout() {
    return config.confirmTimeout();
  }

  int heartbeatSeconds() {
    return intProperty("heartbeat", 10, 1, 3600);
  }

  String connectionName() {
    return config.properties().getOrDefault("connection.name", "bowline");
  }

  /** The most unsettled messages of one lane. */
  public int maxPrefetch() {
    return intProperty("prefetch", MAX_PREFETCH, 1, MAX_PREFETCH);
  }

  /** The limit of the {@link PrefetchSpillFiles} of all subscriptions. */
  public long maxSpillFileBytes() {
    return (long) intProperty("prefetch.disk.mib", 4096, 0, 1 << 20) << 20;
  }

  /**
   * The prefetch of a lane while the handlers have enough work, and wherever the prefetch cannot be
   * changed.
   */
  public int usualPrefetch() {
    return intProperty("prefetch", DEFAULT_PREFETCH, 1, MAX_PREFETCH);
  }

  /**
   * The timeout of a request on a channel. It is capped by the connect timeout, which also limits
   * leaving a group.
   */
  Duration rpcTimeout() {
    Duration asked = Duration.ofMillis(intProperty("channel.rpc.timeout", 10_000, 100, 600_000));
    return asked.compareTo(connectTimeout()) < 0 ? asked : connectTimeout();
  }

  /** The longest that a write may last without progress before the connection is cut. */
  public Duration writeTimeout() {
    long millis = intProperty("write.timeout", 0, 100, 600_000);
    return Duration.ofMillis(millis > 0 ? millis : Math.max(10_000, confirmTimeout().toMillis()));
  }

  /** The most channels for the lanes of one subscription. */
  int maxChannelsPerSubscription() {
    return intProperty(
        "consuming.channels", MAX_CHANNELS_PER_SUBSCRIPTION, 1, MAX_CHANNELS_PER_SUBSCRIPTION);
  }

  /** The most channels of the publishing connection. */
  int maxPublishingChannels() {
    return intProperty("publishing.channels", 1024, 1, 65_535);
  }

  /**
   * The most messages of a lane that may be published and not yet confirmed. {@code
   * PendingConfirms} explains the default of 200.
   */
  public int maxUnconfirmedPerLane() {
    return intProperty("publishing.window", 200, 1, 100_000);
  }

  public BrokerEvents events() {
    return config.events();
  }

  public int maxMessageBytes() {
    return intProperty("max.message.bytes", DEFAULT_MAX_MESSAGE_BYTES, 1, 512 << 20);
  }

  public int maxOutstandingMessages() {
    return intProperty("max.outstanding.messages", 50_000, 1, 10_000_000);
  }

  public int maxOutstandingBytes() {
    return intProperty("max.outstanding.bytes", 128 << 20, 1, Integer.MAX_VALUE);
  }

  /** After how long new queues of groups are deleted if they are unused; empty for never. */
  public Optional<Duration> queueExpiry() {
    int millis = intProperty("queues.expire", 0, 1_000, 86_400_000);
    return millis == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(millis));
  }

  public QueueMapping queueMapping() {
    return mapping;
  }

  public int foreignExchangeLanes() {
    return intProperty("lanes", 1, 1, TopicSpec.MAX_LANES);
  }

  private int intProperty(String name, int defaultValue, int min, int max) {
    String text = config.properties().get(name);
    if (text == null) {
      return defaultValue;
    }
    try {
      int value = Integer.parseInt(text);
      if (value >= min && value <= max) {
        return value;
      }
    } catch (NumberFormatException _) {
      // The error is reported below without the value, which may be meant for another property.
    }
    throw invalidSettingFailure("'" + name + "' must be a whole number from " + min + " to " + max);
  }

  private String choiceProperty(String name, String defaultValue, String... otherChoices) {
    String chosen = config.properties().get(name);
    if (chosen == null || chosen.equalsIgnoreCase(defaultValue)) {
      return defaultValue;
    }
    for (String other : otherChoices) {
      if (chosen.equalsIgnoreCase(other)) {
        return other;
      }
    }
    throw invalidSettingFailure(
        "'" + name + "' must be " + defaultValue + " or " + String.join(" or ", otherChoices));
  }

  private static TransportException invalidSettingFailure(String problem) {
    return new TransportException(
        Verdict.REFUSED,
        "Cannot open a RabbitMQ address: "
            + problem
            + "; the known properties are "
            + KNOWN_PROPERTIES);
  }
}
