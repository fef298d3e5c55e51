// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.engine.CauseChain;
import io.bowline.engine.Durations;
import io.bowline.engine.SettingTextCleaner;
import io.bowline.kafka.engine.SuppliedLogin;
import io.bowline.kafka.engine.TlsFiles;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.Deflater;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings of the three clients: Bowline's own, and the user's unless they break a guarantee. A
 * user's property is passed to those clients that know it; one that none knows is passed to all,
 * since a plug-in may read it. Immutable; never prints a value.
 */
public final class KafkaClientSettings {
  /** The longest interval at which producers ask for the partitions of a topic. */
  public static final Duration MAX_LANE_CHECK_INTERVAL = Duration.ofSeconds(30);

  static final Duration MIN_LANE_CHECK_INTERVAL = Duration.ofMillis(100);

  public static final int DEFAULT_PORT = 9092;
  private static final Logger LOG = LoggerFactory.getLogger(KafkaClientSettings.class);

  /** How long a send may block its caller, for room in the buffer or for the topic's partitions. */
  private static final Duration MAX_SEND_BLOCK_TIME = Duration.ofMillis(100);

  private static final String METADATA_AGE_SETTING = "metadata.max.age.ms";
  private static final Duration CONSUMER_METADATA_AGE = Duration.ofSeconds(5);

  /**
   * Caps the default request timeout, so that another broker can be reached within the confirm
   * timeout.
   */
  private static final Duration MAX_REQUEST_TIMEOUT = Duration.ofSeconds(10);

  /**
   * With the classic group protocol, a member learns of a rebalance by its next heartbeat, and a
   * partition that moves needs two rebalances. The client's default is 3 s.
   */
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(500);

  private static final int MAX_POLL_RECORDS = 500;

  /**
   * A cursor polls few records at once, since a small response may be decompressed to records of
   * many megabytes each.
   */
  private static final int CURSOR_POLL_RECORDS = 8;

  /**
   * A short {@code fetch.max.wait.ms}, for consumers whose next fetch often has to wait for an
   * earlier one that finds no records.
   */
  private static final Duration SHORT_FETCH_WAIT = Duration.ofMillis(50);

  /** The {@code batch.size} of lanes that allow large batches; the client's default is 16 KiB. */
  public static final int LARGE_BATCH_BYTES = 128 << 10;

  /**
   * The {@code batch.size} that holds all messages of one key that an outbox relay sends back to
   * back, with their headers.
   */
  public static final int PIPELINED_RELAY_BATCH_BYTES = 384 << 10;

  /** The client's default of {@code max.request.size}. */
  private static final int DEFAULT_MAX_REQUEST_BYTES = 1 << 20;

  /**
   * The size limit, before compression, for a copy of a message such as a dead letter. It is below
   * a broker's {@code socket.request.max.bytes}. A copy that is too large for its topic is
   * compressed.
   */
  public static final int MAX_UNCOMPRESSED_COPY_BYTES = 64 << 20;

  /**
   * The extra bytes that a copy of a message, such as a dead letter, may need beyond the body of
   * its original.
   */
  public static final int MESSAGE_COPY_HEADROOM_BYTES = 64 << 10;

  private final TransportConfig config;
  private final Map<String, String> userProperties;

  /**
   * The settings of the plug-ins that give each new connection the current certificates and
   * credentials.
   */
  private final Map<String, Object> plugInSettings = new HashMap<>();

  private KafkaClientSettings(TransportConfig config, Map<String, String> userProperties) {
    this.config = config;
    this.userProperties = userProperties;
    plugInSettings.putAll(TlsFiles.reloadingSettings(userProperties));
    config.credentials().map(SuppliedLogin::toClientSettings).ifPresent(plugInSettings::putAll);
  }

  /**
   * Checks the user's settings.
   *
   * @throws TransportException REFUSED for a property or a part of the address that would break a
   *     guarantee; it says why
   */
  public static KafkaClientSettings of(TransportConfig config) {
    if (!config.address().path().isEmpty()) {
      throw openFailure(config, "a kafka:// address has no path: remove what follows the hosts");
    }
    Map<String, String> user = new TreeMap<>(config.address().query());
    user.putAll(config.properties());
    user.replaceAll(KafkaClientSettings::cleanPlainValue);
    refuseUnsafe(config, user);
    try {
      user.putAll(ConnectionProperties.normalize(config.address(), user));
      user.putAll(SaslLoginSettings.settingsForAddressLogin(config.address(), user));
      config
          .credentials()
          .ifPresent(
              login -> user.putAll(SaslLoginSettings.settingsForSuppliedLogin(login.get(), user)));
      ConnectionProperties.validateLoginProperties(user);
    } catch (IllegalArgumentException e) {
      throw openFailure(config, e.getMessage());
    }
    user.keySet().forEach(KafkaClientSettings::warnIfUnknown);
    return new KafkaClientSettings(config, Map.copyOf(user));
  }

  /**
   * Removes the quotes that a properties file keeps. They may belong to a name or to the value of a
   * plug-in, and {@link ConnectionProperties} cleans the settings of the login.
   */
  private static String cleanPlainValue(String name, String value) {
    return isKafkaClientProperty(name)
            && !name.matches("(security|sasl|ssl)\\..*|client\\.(id|rack)")
        ? SettingTextCleaner.cleanValue(value)
        : value;
  }

  /**
   * Reports all unsafe properties at once, since a file that was written for a plain client has
   * several.
   */
  private static void refuseUnsafe(TransportConfig config, Map<String, String> properties) {
    List<String> unsafe = new ArrayList<>();
    properties.forEach((name, value) ->
        RefusedProperties.reason(name, value)
            .ifPresent(why ->
                unsafe.add("property " + name + (isSecret(name) ? "" : "=" + value) + ": " + why)));
    if (!unsafe.isEmpty()) {
      String remedy = unsafe.size() == 1 ? "the property" : "these properties";
      throw openFailure(config, String.join("; ", unsafe) + ". Remove " + remedy);
    }
  }

  private static void warnIfUnknown(String name) {
    if (name.startsWith("schema.registry.") || name.startsWith("basic.auth.")) {
      LOG.warn(
          "The property {} configures a serializer, and has no effect on the connection", name);
    } else if (!isKafkaClientProperty(name)) {
      LOG.warn(
          "Kafka's clients do not know the property {}. It is passed on, since a plug-in may read"
              + " it. Check its spelling",
          name);
    }
  }

  /** Whether one of Kafka's clients knows a property. */
  private static boolean isKafkaClientProperty(String name) {
    return ProducerConfig.configNames().contains(name)
        || ConsumerConfig.configNames().contains(name)
        || AdminClientConfig.configNames().contains(name);
  }

  private static TransportException openFailure(TransportConfig config, @Nullable String why) {
    return new TransportException(
        Verdict.REFUSED, "Cannot open " + config.address() + ", " + why + ".");
  }

  public Map<String, Object> forProducer() {
    Map<String, Object> settings = commonSettings(ProducerConfig.configNames());
    Duration confirm = config.confirmTimeout();
    Duration block = Durations.min(MAX_SEND_BLOCK_TIME, confirm.dividedBy(10));
    Duration delivery = confirm.minus(block);
    // A linger delays callers that wait for each receipt, and pipelined sends fill batches without
    // it.
    settings.putIfAbsent("linger.ms", 0);
    Duration room = delivery.minus(parseDuration(settings, "linger.ms").orElse(Duration.ZERO));
    if (room.toMillis() < 1) {
      throw openFailure(
          config,
          "linger.ms leaves no time to send within the confirm timeout of %s. Lower it, or raise"
                  .formatted(confirm)
              + " the confirm timeout");
    }
    settings.putIfAbsent(
        "request.timeout.ms",
        toPositiveMillis(Durations.min(MAX_REQUEST_TIMEOUT, delivery.dividedBy(2))));
    if (parseDuration(settings, "request.timeout.ms").orElse(room).compareTo(room) > 0) {
      // The request timeout is capped, or a dead connection would outlast the sends that wait
      // for it.
      settings.put("request.timeout.ms", toPositiveMillis(room));
    }
    settings.put("acks", "all");
    settings.put("enable.idempotence", true);
    settings.put("max.block.ms", toPositiveMillis(block));
    // KafkaSender enforces the deadlines: the client's timeout would count the time behind
    // earlier messages.
    settings.put("delivery.timeout.ms", Integer.MAX_VALUE);
    settings.put("key.serializer", ByteArraySerializer.class);
    settings.put("value.serializer", ByteArraySerializer.class);
    return settings;
  }

  /**
   * Whether Bowline may raise {@code batch.size} to this size: the user has set neither it nor
   * {@code buffer.memory}, and such a batch fits into a request.
   */
  public boolean allowsBatchesOf(int bytes) {
    return !userProperties.containsKey("batch.size")
        && !userProperties.containsKey("buffer.memory")
        && maxRequestBytes() >= bytes;
  }

  /**
   * The settings for one of the numbered producers through which an outbox relay sends the messages
   * of one key back to back.
   */
  public Map<String, Object> forPipelinedRelayProducer(int producerNumber) {
    Map<String, Object> settings = forProducer();
    settings.put("max.in.flight.requests.per.connection", 1);
    if (!userProperties.containsKey("linger.ms")) {
      settings.put("linger.ms", 1); // else the first of the relay's messages is sent alone
    }
    settings.computeIfPresent("client.id", (_, id) -> id + "-outbox-" + producerNumber);
    return settings;
  }

  /**
   * The settings of a producer that compresses oversized copies of messages, such as dead letters.
   * Its size limits are raised, since Kafka's client compares them with the uncompressed size.
   */
  public Map<String, Object> forCompressingProducer(String codec) {
    Map<String, Object> settings = forProducer();
    int largest = Math.max(MAX_UNCOMPRESSED_COPY_BYTES, maxRequestBytes());
    settings.put("compression.type", codec);
    settings.put("compression.gzip.level", Deflater.BEST_COMPRESSION);
    settings.put("max.request.size", largest);
    settings.put("buffer.memory", largest);
    settings.put("linger.ms", 0);
    settings.computeIfPresent("client.id", (_, id) -> id + "-" + codec);
    return settings;
  }

  /** The producer's {@code max.request.size}. */
  public int maxRequestBytes() {
    Object size = forProducer().getOrDefault("max.request.size", DEFAULT_MAX_REQUEST_BYTES);
    return Integer.parseInt(size.toString().trim());
  }

  /**
   * Adapts the read-ahead bounds to the user's settings: they grow with a larger {@code
   * fetch.max.bytes}.
   */
  public ReadAheadLimits adjustReadAhead(ReadAheadLimits defaults) {
    long bytes = defaults.fetchBytes();
    try {
      bytes =
          Math.max(
              bytes, Long.parseLong(userProperties.getOrDefault("fetch.max.bytes", "0").trim()));
    } catch (NumberFormatException _) {
      LOG.debug("fetch.max.bytes is not a number, which the client reports");
    }
    return new ReadAheadLimits(
        defaults.laneCount(), bytes, hasInterceptors(), bytes > defaults.fetchBytes());
  }

  /** How long a group keeps a member without heartbeats. Both protocols default to 45 s. */
  public Duration sessionTimeout() {
    return parseDuration(userProperties, "session.timeout.ms").orElse(Duration.ofSeconds(45));
  }

  private boolean hasInterceptors() {
    return !userProperties.getOrDefault("interceptor.classes", "").isBlank();
  }

  /** The settings of a consumer of a topic with this many lanes. */
  public Map<String, Object> forConsumer(SubscriptionSpec spec, int lanes) {
    return forConsumer(
        spec, ReadAheadLimits.forGuaranteedBytes(ReadAheadLimits.FETCH_BYTES, lanes));
  }

  /**
   * The settings of a consumer whose fetches fit into these bounds, unless the user has set their
   * size.
   */
  public Map<String, Object> forConsumer(SubscriptionSpec spec, ReadAheadLimits bounds) {
    boolean stalls =
        KafkaClientVersion.hasIdleLaneFetchStall(KafkaClientVersion.readFromClassPath());
    Map<String, Object> settings =
        forConsumer(spec, bounds, stalls ? SHORT_FETCH_WAIT : ReadAheadLimits.FETCH_WAIT);
    if (!userProperties.containsKey("fetch.max.bytes")
        && !userProperties.containsKey("max.partition.fetch.bytes")) {
      settings.put("fetch.max.bytes", bounds.maxResponseBytes());
    }
    return settings;
  }

  private Map<String, Object> forConsumer(
      SubscriptionSpec spec, ReadAheadLimits bounds, Duration fetchWait) {
    Map<String, Object> settings = commonSettings(ConsumerConfig.configNames());
    settings.putIfAbsent("fetch.max.bytes", (int) bounds.fetchBytes());
    // The group's leader notices new partitions only when its metadata expires; the client's
    // default is 5 min.
    settings.putIfAbsent(METADATA_AGE_SETTING, toPositiveMillis(CONSUMER_METADATA_AGE));
    settings.putIfAbsent("max.partition.fetch.bytes", bounds.maxPartitionFetchBytes());
    // A user who sets fetch.min.bytes wants fetches to wait, so the wait is then not shortened.
    if (!settings.containsKey("fetch.min.bytes")) {
      settings.putIfAbsent("fetch.max.wait.ms", toPositiveMillis(fetchWait));
    }
    // The operating system sizes the receive buffer. With the client's 64 KiB the broker waits
    // while records are handed out.
    settings.putIfAbsent("receive.buffer.bytes", -1);
    int records = hasInterceptors() ? bounds.maxLargeRecordsPerPoll() : MAX_POLL_RECORDS;
    settings.putIfAbsent("max.poll.records", Math.min(records, spec.maxUnsettled()));
    // Only committed records are read by default, since the sender of an aborted transaction
    // regards its messages as never sent.
    settings.putIfAbsent("isolation.level", "read_committed");
    Object protocol = settings.getOrDefault("group.protocol", "classic");
    if (!"consumer".equalsIgnoreCase(protocol.toString())) {
      settings.putIfAbsent(
          "partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
      settings.putIfAbsent(
          "heartbeat.interval.ms",
          toPositiveMillis(Durations.min(HEARTBEAT_INTERVAL, sessionTimeout().dividedBy(3))));
    }
    settings.put("group.id", spec.group());
    settings.put("enable.auto.commit", false);
    settings.put("auto.offset.reset", "none");
    settings.put("allow.auto.create.topics", false);
    settings.put("key.deserializer", ByteArrayDeserializer.class);
    settings.put("value.deserializer", ByteArrayDeserializer.class);
    return settings;
  }

  /** How often a producer asks for the partitions of its topics. */
  public Duration laneCountCheckInterval() {
    Duration longest = MAX_LANE_CHECK_INTERVAL;
    Duration wanted =
        Durations.min(longest, parseDuration(forAdmin(), METADATA_AGE_SETTING).orElse(longest));
    return wanted.compareTo(MIN_LANE_CHECK_INTERVAL) < 0 ? MIN_LANE_CHECK_INTERVAL : wanted;
  }

  /** The settings of a consumer without a group. */
  public Map<String, Object> forCursor() {
    Map<String, Object> settings =
        forConsumer(
            new SubscriptionSpec("any", "none", CURSOR_POLL_RECORDS),
            ReadAheadLimits.forGuaranteedBytes(ReadAheadLimits.FETCH_BYTES, 1),
            SHORT_FETCH_WAIT);
    settings.keySet().removeIf(name -> name.startsWith("group."));
    return settings;
  }

  /** The settings of a cursor, of which these replace their namesakes. */
  public Map<String, Object> forCursor(Map<String, Object> further) {
    Map<String, Object> settings = forCursor();
    settings.putAll(further);
    return settings;
  }

  public Map<String, Object> forAdmin() {
    Map<String, Object> settings = commonSettings(AdminClientConfig.configNames());
    Duration wait = config.connectTimeout();
    settings.putIfAbsent(
        "request.timeout.ms", toPositiveMillis(Durations.min(MAX_REQUEST_TIMEOUT, wait)));
    // The client refuses a request timeout that exceeds that of the whole call.
    Duration request = parseDuration(settings, "request.timeout.ms").orElse(wait);
    Duration call = request.compareTo(wait) > 0 ? request : wait;
    settings.putIfAbsent("default.api.timeout.ms", toPositiveMillis(call));
    // While no broker answers, the client's own rebootstrap logs hundreds of lines a second.
    // SharedAdminClient opens a new client instead.
    settings.putIfAbsent("metadata.recovery.strategy", "none");
    return settings;
  }

  /** How long a call of the admin client may take. */
  Duration adminCallTimeout() {
    return parseDuration(forAdmin(), "default.api.timeout.ms").orElse(config.connectTimeout());
  }

  /** The hosts of the address, each with its port. */
  List<String> hosts() {
    return config.address().hosts(DEFAULT_PORT);
  }

  /**
   * The settings of the admin client for the checks of running consumers. It has its own id, since
   * two clients with one id would collide in JMX.
   */
  public Map<String, Object> forBackgroundAdmin() {
    Map<String, Object> settings = forAdmin();
    settings.computeIfPresent("client.id", (_, id) -> id + "-checks");
    return settings;
  }

  /** A setting in milliseconds; empty if it is not a number, which the client reports. */
  private static Optional<Duration> parseDuration(Map<String, ?> settings, String name) {
    try {
      return Optional.ofNullable(settings.get(name))
          .map(value -> Duration.ofMillis(Long.parseLong(value.toString().trim())));
    } catch (NumberFormatException _) {
      return Optional.empty();
    }
  }

  private Map<String, Object> commonSettings(Set<String> namesKnownToClient) {
    Map<String, Object> settings = new HashMap<>(plugInSettings);
    userProperties.forEach((name, value) -> {
      if (namesKnownToClient.contains(name) || !isKafkaClientProperty(name)) {
        settings.put(name, value);
      }
    });
    return settings;
  }

  /**
   * Describes why a client could not be created, by the innermost causes: the outer exceptions give
   * no reason.
   */
  public String describeOpenFailure(RuntimeException failure) {
    List<Throwable> causes = CauseChain.of(failure);
    Set<String> said = new LinkedHashSet<>();
    for (Throwable cause : causes.subList(Math.max(0, causes.size() - 2), causes.size())) {
      String message = Objects.requireNonNullElse(cause.getMessage(), "");
      boolean isPlain =
          cause instanceof KafkaException || cause instanceof IllegalArgumentException;
      if (!message.equals(String.valueOf(cause.getCause()))
          && !message.startsWith("Failed to create new")) {
        said.add(isPlain ? message : cause.getClass().getSimpleName() + " " + message);
      }
    }
    String text = String.join(": ", said);
    if (text.contains("'KafkaClient' entry")) {
      text = "the login needs " + ConnectionProperties.JAAS_CONFIG + ", or a JAAS file. " + text;
    }
    // The JAAS parser's error quotes any word that it cannot parse, which may be a part of a
    // password.
    return text.contains("JAAS config")
            && userProperties.containsKey(ConnectionProperties.JAAS_CONFIG)
        ? ConnectionProperties.MALFORMED_JAAS_MESSAGE
        : withoutSecrets(text.isEmpty() ? failure.getMessage() : text);
  }

  /** The client's error about its settings, without values, which may be secret. */
  String withoutSecrets(@Nullable String text) {
    String safe = text == null ? "no reason given" : text;
    for (Map.Entry<String, String> property : userProperties.entrySet()) {
      if (isSecret(property.getKey())) {
        safe = maskSecret(property.getValue(), safe);
        for (String quoted : SaslLoginSettings.secretsIn(property.getValue())) {
          safe = maskSecret(quoted, safe);
        }
      }
    }
    return maskSecret(config.address().password().orElse(""), safe);
  }

  private static String maskSecret(String secret, String text) {
    return secret.isEmpty() ? text : text.replace(secret, "***");
  }

  /** The {@code security.protocol} in capitals. */
  public String securityProtocol() {
    return userProperties.getOrDefault(ConnectionProperties.SECURITY_PROTOCOL, "PLAINTEXT");
  }

  private static boolean isSecret(String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    if (lower.matches("ssl\\.keystore\\.(location|type)")) {
      return false;
    }
    return lower.contains("password")
        || lower.endsWith("user.info")
        || lower.contains("jaas")
        || lower.contains("secret")
        || lower.contains("key")
        || lower.contains("token");
  }

  /**
   * Converts a timeout for Kafka, which reads it as an int and treats zero as invalid or as no wait
   * at all.
   */
  public static int toPositiveMillis(Duration duration) {
    return Math.clamp(duration.toMillis(), 1, Integer.MAX_VALUE);
  }
}
