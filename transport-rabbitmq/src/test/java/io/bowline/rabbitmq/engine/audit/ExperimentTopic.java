// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.Bowline;
import io.bowline.audit.Audited;
import io.bowline.audit.TopicAudit;
import io.bowline.rabbitmq.RabbitManagement;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The topic of one experiment, with the groups billing and mail. It records what the broker has
 * confirmed, and finds out how much of that is left for billing.
 */
final class ExperimentTopic implements AutoCloseable {
  static final int MESSAGES = 30;
  static final int MESSAGE_BYTES = 100;

  /** More than RabbitMQ 4's default limit of 20. */
  private static final int CRASHES = 23;

  /** Longer than each expiry of the table, plus the interval in which a queue looks for it. */
  private static final Duration IDLE_TIME = Duration.ofSeconds(8);

  private static final int LARGE_MARKER_BYTES = 100_000;
  private static final String MARKER_PREFIX = "marker-";

  final String name = "t" + UUID.randomUUID();
  final String queue = name + ".billing.0";

  /** The name of the queue for RabbitMQ's dead letters, and of their exchange. */
  final String letters = name + "-letters";

  final RabbitManagement management;

  private final String address;
  private final Set<String> missing = new HashSet<>();
  private Audited use = Audited.topic(name).groups("billing", "mail");
  private Map<String, String> userPolicy = Map.of();
  private Map<String, String> operatorPolicy = Map.of();
  private Optional<Connection> runningConsumer = Optional.empty();
  private long heldDeadLetters;

  interface ChannelAction {
    void run(Channel channel) throws Exception;
  }

  /** Everything is created and read on the first node of this address. */
  ExperimentTopic(String address) {
    this.address = address;
    management = new RabbitManagement(address.replaceAll(".*management=", ""));
  }

  ExperimentTopic ensure() {
    return ensure(TopicStorage.defaults(), address, "billing", "mail");
  }

  ExperimentTopic ensure(TopicStorage storage, String node, String... groups) {
    try (Bowline bowline = Patience.connect(node)) {
      bowline.admin().ensure(TopicSpec.of(name).lanes(1).groups(groups), storage);
    }
    return this;
  }

  /** Makes this the dead-letter or parking topic of a safe one, which is audited instead. */
  ExperimentTopic auditAs(BiFunction<Audited, String, Audited> role) {
    String source = name + "-source";
    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(source).lanes(1).groups("billing"));
    }
    use = role.apply(Audited.topic(source), name);
    return this;
  }

  /** Declares billing's queue as a quorum queue with these arguments, before ensure does. */
  ExperimentTopic declareQueue(Map<String, Object> arguments) throws Exception {
    Map<String, Object> all = new HashMap<>(arguments);
    all.put("x-queue-type", "quorum");
    all.put("x-single-active-consumer", true);
    return onChannel(channel -> channel.queueDeclare(queue, true, false, false, all));
  }

  ExperimentTopic replaceQueue() throws Exception {
    return onChannel(channel -> channel.queueDelete(queue)).ensure();
  }

  /** Declares a direct exchange for dead letters, and binds their queue by this key. */
  ExperimentTopic bindLetters(String key) throws Exception {
    return onChannel(channel -> {
      channel.exchangeDeclare(letters, "direct", true);
      channel.queueDeclare(letters, true, false, false, Map.of("x-queue-type", "quorum"));
      channel.queueBind(letters, letters, key);
    });
  }

  /** Sets the policy of billing's queue, such as {@code a=1 b=c}; an empty one deletes it. */
  ExperimentTopic policy(String settings) {
    return replacePolicy(parse(settings));
  }

  /** Sets these settings in the policy of billing's queue, and keeps its others. */
  ExperimentTopic addToPolicy(String settings) {
    Map<String, String> all = new HashMap<>(userPolicy);
    all.putAll(parse(settings));
    return replacePolicy(all);
  }

  private ExperimentTopic replacePolicy(Map<String, String> settings) {
    userPolicy = settings;
    if (userPolicy.isEmpty()) {
      management.deletePolicy(name);
    } else {
      management.policy(name, "^" + queue, toJson(userPolicy));
    }
    return awaitPolicies();
  }

  ExperimentTopic operatorPolicy(String settings) {
    operatorPolicy = parse(settings);
    management.operatorPolicy(name, "^" + queue, toJson(operatorPolicy));
    return awaitPolicies();
  }

  private Map<String, String> parse(String settings) {
    return Stream.of(settings.replace("LETTERS", letters).split(" ", -1))
        .filter(setting -> !setting.isEmpty())
        .map(setting -> setting.split("=", -1))
        .collect(toMap(pair -> pair[0], pair -> pair[1]));
  }

  private static String toJson(Map<String, String> settings) {
    return settings.entrySet().stream()
        .map(one ->
            (one.getValue().matches("\\d+") ? "\"%s\":%s" : "\"%s\":\"%s\"")
                .formatted(one.getKey(), one.getValue()))
        .collect(joining(",", "{", "}"));
  }

  /** The management API shows the policies of an existing queue some seconds late. */
  private ExperimentTopic awaitPolicies() {
    Map<String, String> expected = new HashMap<>(userPolicy);
    expected.putAll(operatorPolicy);
    Supplier<Optional<Map<String, String>>> shown =
        () ->
            describe(queue)
                .map(found ->
                    found.get("effective_policy_definition").members().entrySet().stream()
                        .collect(toMap(Map.Entry::getKey, one -> one.getValue().toString())));
    Patience.until(
        "the API shows " + expected, () -> shown.get().orElse(expected).equals(expected), shown);
    return this;
  }

  private Optional<ParsedJsonValue> describe(String queueName) {
    return ParsedJsonValue.parse(management.queues())
        .elements()
        .filter(one -> one.get("name").text().equals(queueName))
        .findAny();
  }

  private long statistic(String field) {
    return describe(queue).map(one -> one.get(field).value()).orElse(0) instanceof Number number
        ? number.longValue()
        : 0;
  }

  /** Keeps the queue in use until {@link #idle}. */
  ExperimentTopic startConsumer() throws Exception {
    Connection connection = connect(address);
    runningConsumer = Optional.of(connection);
    connection.createChannel().basicConsume(queue, false, (_, _) -> {}, _ -> {});
    return this;
  }

  TopicAudit audit() {
    try (Bowline bowline = Patience.connect(address)) {
      return bowline.audit(List.of(use)).topics().getFirst();
    }
  }

  /** Sends messages one by one, until all are confirmed or the broker refuses one. */
  ExperimentTopic fill() {
    missing.clear();
    heldDeadLetters = 0;
    try (Transport transport = Transports.open(Patience.config(address))) {
      for (int n = 0; n < MESSAGES; n++) {
        if (!send(transport)) {
          break;
        }
      }
    }
    assertTrue(missing.size() > 1, "too few messages were confirmed for an experiment");
    return this;
  }

  /** Sends until one more message is confirmed. */
  void awaitConfirm() {
    try (Transport transport = Transports.open(Patience.config(address))) {
      Patience.until("a send is confirmed", () -> send(transport));
    }
  }

  private boolean send(Transport transport) {
    String id = UUID.randomUUID().toString();
    Outgoing message = new Outgoing(id, name, 0, "k", Map.of(), new byte[MESSAGE_BYTES]);
    boolean confirmed = transport.send(message).handle((_, failure) -> failure == null).join();
    if (confirmed) {
      missing.add(id);
    }
    return confirmed;
  }

  /** Leaves the queue without a consumer for some time, or until its messages are gone. */
  void idle(boolean untilGone) throws Exception {
    close();
    if (untilGone && !userPolicy.containsKey("expires")) {
      onChannel(channel -> Patience.until("the messages have expired", () -> isEmpty(channel)));
    } else {
      // A look by AMQP would count as a use of the queue.
      Patience.holdsWithin(
          untilGone ? Patience.limit() : IDLE_TIME, () -> describe(queue).isEmpty());
    }
  }

  private boolean isEmpty(Channel channel) {
    try {
      return channel.messageCount(queue) == 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Lets consumers fetch all messages and end without an acknowledgement, again and again. */
  void crashConsumers() throws Exception {
    for (int crash = 0; crash < CRASHES; crash++) {
      onChannel(channel -> fetchAll(channel, queue, false));
    }
    onChannel(channel -> missing.removeAll(fetchAll(channel, queue, true)));
    // Only the statistics count the dead letters that wait for a route. Those that include this
    // marker are newer than the crashes.
    onChannel(channel -> publishMarker(channel, queue, LARGE_MARKER_BYTES));
    Patience.until(
        "the statistics are current", () -> statistic("message_bytes_ready") >= LARGE_MARKER_BYTES);
    heldDeadLetters = statistic("messages_dlx");
  }

  /** Consumes what is left, and counts the confirmed messages that were found nowhere. */
  long countLost() {
    for (String place : List.of(queue, letters)) {
      tryOnChannel(channel -> missing.removeAll(fetchAll(channel, place, true)));
    }
    return Math.max(0, missing.size() - heldDeadLetters);
  }

  /** Fetches messages up to a marker that is sent after them, and returns their ids. */
  private static Set<String> fetchAll(Channel channel, String queue, boolean acknowledge)
      throws Exception {
    Set<String> ids = ConcurrentHashMap.newKeySet();
    channel.basicConsume(
        queue,
        false,
        (_, message) -> {
          String id = message.getProperties().getMessageId();
          if (acknowledge || id.startsWith(MARKER_PREFIX)) {
            channel.basicAck(message.getEnvelope().getDeliveryTag(), false);
          }
          ids.add(id);
        },
        _ -> {});
    String marker = publishMarker(channel, queue, 0);
    Patience.until("the marker arrives", () -> ids.contains(marker), () -> ids);
    return ids;
  }

  private static String publishMarker(Channel channel, String queue, int bytes) throws Exception {
    String id = MARKER_PREFIX + UUID.randomUUID();
    AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder().messageId(id).build();
    channel.confirmSelect();
    do {
      // A full queue refuses it until the consumer has taken some messages.
      channel.basicPublish("", queue, properties, new byte[bytes]);
    } while (!channel.waitForConfirms(Patience.limit().toMillis()));
    return id;
  }

  ExperimentTopic onChannel(ChannelAction action) throws Exception {
    return onChannel(address, action);
  }

  ExperimentTopic onChannel(String node, ChannelAction action) throws Exception {
    Connection connection = connect(node);
    try {
      action.run(connection.createChannel());
    } finally {
      connection.abort();
    }
    return this;
  }

  /** Ignores a refusal by the broker, as for a queue that is deleted or down. */
  private void tryOnChannel(ChannelAction action) {
    try {
      onChannel(action);
    } catch (IOException | ShutdownSignalException _) {
      // Such a queue yields no messages.
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static Connection connect(String node) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(node.replace("rabbitmq://", "amqp://").replaceAll("[,?].*", ""));
    factory.setAutomaticRecoveryEnabled(false);
    return factory.newConnection();
  }

  /** Deletes the topic's queues, so that later audits have less to read. */
  void deleteQueues() {
    for (String suffix :
        List.of(".billing.0", ".billing.members", ".mail.0", ".mail.members", "-letters")) {
      tryOnChannel(channel -> channel.queueDelete(name + suffix));
    }
  }

  @Override
  public void close() {
    runningConsumer.ifPresent(Connection::abort);
    runningConsumer = Optional.empty();
  }
}
