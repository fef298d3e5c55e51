// SPDX-License-Identifier: Apache-2.0
package io.bowline;

import io.bowline.audit.AuditMode;
import io.bowline.audit.AuditRefused;
import io.bowline.audit.AuditReport;
import io.bowline.audit.Audited;
import io.bowline.audit.TopicAudit;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.ReceiveEngine;
import io.bowline.engine.Internal;
import io.bowline.engine.MissingLoggerWarning;
import io.bowline.engine.ParallelTasks;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.engine.send.RecentEpochs;
import io.bowline.replay.ReplayBuilder;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Credentials;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import io.bowline.transport.engine.BackgroundAudit;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.BrokerMeters;
import io.bowline.transport.engine.BrokerState;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.LazyTransport;
import io.bowline.transport.engine.RefusedConnectRetrier;
import io.bowline.transport.engine.TopicAuditor;
import io.bowline.transport.engine.TopicTask;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to a broker, and the producers and consumers on it. Thread-safe.
 *
 * <pre>{@code
 * try (Bowline bowline = Bowline.connect("kafka://localhost:9092")) {
 *   ReliableProducer producer = bowline.producer("trade-service").open();
 *   Receipt receipt = producer.send(Message.to("beans.deduct").key("user-7").text("100")).join();
 * }
 * }</pre>
 */
@SuppressWarnings("exports")
public final class Bowline extends Connected.Owner implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Bowline.class);

  private final Connected broker;
  private final Optional<BrokerMeters> meters;
  private final RecentEpochs recentProducerEpochs = new RecentEpochs();

  /**
   * The producers, consumers and relays of this connection, held weakly so that closed ones can be
   * garbage-collected.
   */
  private final Set<AutoCloseable> openClients =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private final CombinedHealth combinedHealth = new CombinedHealth();
  private volatile boolean closed;

  /**
   * Connects to the broker now if {@code prepare} is null. Otherwise connects on first use, and
   * then calls {@code prepare}.
   */
  private Bowline(Builder builder, @Nullable Consumer<Bowline> prepare) {
    TransportConfig settings = builder.toTransportConfig();
    meters =
        builder
            .telemetry
            .meters()
            .map(registry -> new BrokerMeters(registry, Transports.system(builder.address)));
    BrokerEvents measured = meters.<BrokerEvents>map(all -> all).orElse(BrokerEvents.NONE);
    BrokerState state = new BrokerState(Clock.systemUTC(), measured);
    state.acceptChange(builder.acceptBrokerChange);
    TransportConfig config = settings.events(state);
    Transport transport =
        prepare == null
            ? openTransport(config)
            : new LazyTransport(builder.address, () -> openAndPrepareTransport(prepare));
    broker =
        new Connected(transport, config, this::addClient)
            .telemetry(builder.telemetry)
            .audit(
                builder.hasChosenAudit
                    ? BackgroundAudit.NONE
                    : BackgroundAudit.of(builder.address, transport::admin));
  }

  private void addClient(AutoCloseable client) {
    openClients.add(client);
    combinedHealth.addClient(client);
  }

  /**
   * Creates the connection that a lazy connection passes to its {@code prepare} callback. It uses
   * the new transport before any other caller can.
   */
  private Bowline(Connected lazyConnection, Transport transport) {
    meters = Optional.empty();
    broker =
        new Connected(
            transport,
            lazyConnection.config(),
            lazyConnection.opened(),
            lazyConnection.state(),
            lazyConnection.telemetry(),
            lazyConnection.machine(),
            lazyConnection.retentions(),
            lazyConnection.audit());
  }

  private Transport openAndPrepareTransport(Consumer<Bowline> prepare) {
    // A transport that was closed after a failed attempt never reports that its trouble has ended.
    BrokerState state = broker.state();
    state.away().forEach(lost -> state.restored(lost.connection()));
    state.causes().forEach(blocked -> state.unblocked(blocked.cause()));
    Transport transport = Transports.open(broker.config());
    try {
      prepare.accept(new Bowline(broker, transport));
      return transport;
    } catch (RuntimeException | Error failure) {
      transport.close();
      throw failure;
    }
  }

  private Transport openTransport(TransportConfig config) {
    try {
      return RefusedConnectRetrier.connectWithin(
          config.connectTimeout(), () -> Transports.open(config));
    } catch (RuntimeException | Error unreachable) {
      meters.ifPresent(BrokerMeters::close);
      throw unreachable;
    }
  }

  /**
   * Connects to a broker with default settings.
   *
   * @param address {@code kafka://host:port}, {@code rabbitmq://user:password@host:port/vhost} or
   *     {@code rocketmq://host:port}; several hosts are separated by commas, settings of the
   *     broker's client are added as {@code ?name=value&…}
   * @throws IllegalArgumentException if the address is malformed, or its transport is not on the
   *     class path; the message names the missing artifact
   * @throws TransportException if no broker answered within the connect timeout, or a setting would
   *     break a guarantee
   */
  public static Bowline connect(String address) {
    return at(address).connect();
  }

  /**
   * Settings for a connection to a broker.
   *
   * @throws IllegalArgumentException if the address is malformed
   */
  public static Builder at(String address) {
    return new Builder(BrokerAddress.parse(address));
  }

  /**
   * Configures a producer.
   *
   * @param source the stable name of the producer, such as the service's name
   */
  public ProducerBuilder producer(String source) {
    return new ProducerBuilder(broker, source).epochs(recentProducerEpochs);
  }

  /**
   * Configures a consumer.
   *
   * @param group the members of a group share the messages; each group receives all of them. The
   *     name is stored data, like a table's: under a new one, messages are handled again, also with
   *     an inbox
   */
  public ConsumerBuilder consumer(String topic, String group) {
    return new ConsumerBuilder(broker, topic, group);
  }

  /**
   * Configures a consumer for one of the groups of a topic, with the dead-letter topic of the spec
   * if it has one. Nothing is created: {@code admin().ensure(topic)} does that.
   *
   * @param group its name is stored data, like a table's: see {@link #consumer(String, String)}
   * @throws IllegalArgumentException if the spec does not name this group
   */
  public ConsumerBuilder consumer(TopicSpec topic, String group) {
    if (!topic.groups().contains(group)) {
      throw new IllegalArgumentException(
          "The spec of %s has the groups %s, but not %s: correct the name, or add it by groups(…)"
              .formatted(topic.topic(), topic.groups(), group));
    }
    ConsumerBuilder builder = consumer(topic.topic(), group);
    return topic.deadLetters().map(builder::deadLetters).orElse(builder);
  }

  /**
   * Configures a replay of dead letters to their original topics.
   *
   * @param deadLetters the dead-letter topic
   * @param group the group whose handler failed
   */
  public ReplayBuilder replay(String deadLetters, String group) {
    return new ReplayBuilder(broker, deadLetters, group);
  }

  /** Administration of the broker. */
  public BrokerAdmin admin() {
    return broker.transport().admin();
  }

  /**
   * Audits topics: how many copies a confirmed message has, what can delete messages, and how to
   * correct unsafe settings. Changes nothing. See {@code docs/reference/audit.md}.
   *
   * @throws TransportException REFUSED if a topic does not exist; UNKNOWN if the broker did not
   *     answer a request within the connect timeout
   */
  public AuditReport audit(String... topics) {
    return audit(Stream.of(topics).map(Audited::topic).toList());
  }

  /**
   * Audits topics as {@link #audit(String...)} does, and checks that they fit their use: each group
   * receives everything, dead letters are as durable, and times are consistent.
   *
   * @throws TransportException REFUSED if a topic does not exist; UNKNOWN if the broker did not
   *     answer a request within the connect timeout
   */
  public AuditReport audit(List<Audited> topicUses) {
    return auditEach(topicUses, TopicAuditor::audit);
  }

  private AuditReport auditEach(
      List<Audited> topicUses, BiFunction<BrokerAdmin, Audited, TopicAudit> auditor) {
    if (topicUses.isEmpty()) {
      return new AuditReport(displayAddress(), List.of()); // a lazy connection stays unopened
    }
    List<TopicAudit> topics = new ArrayList<>();
    List<TopicTask> tasks = new ArrayList<>();
    for (Audited use : topicUses) {
      tasks.add(
          new TopicTask(
              Set.of(),
              (batch, inOrder) -> {
                TopicAudit audit = auditor.apply(batch, use);
                inOrder.execute(() -> topics.add(audit));
              }));
    }
    BatchingAdmin.runTasksWith(admin(), topicUses, tasks);
    topics.forEach(broker.retentions()::recordAudit);
    return new AuditReport(displayAddress(), List.copyOf(topics));
  }

  /**
   * The broker's address without its secrets.
   *
   * @hidden for the Spring starter
   */
  @Internal
  public String displayAddress() {
    return broker.config().address().toString();
  }

  /**
   * Audits topics and their use as {@link #audit(List)} does, and logs all findings. With WARN, a
   * missing topic or a failed request is an UNVERIFIABLE finding.
   *
   * @throws AuditRefused if the mode is ENFORCE and confirmed messages may be lost
   * @throws TransportException as {@link #audit(List)}; with WARN only if a lazy connection cannot
   *     be made, or the thread is interrupted
   */
  public AuditReport audit(AuditMode mode, List<Audited> topicUses) {
    AuditReport report =
        mode == AuditMode.WARN
            ? auditEach(topicUses, TopicAuditor::auditDespiteFailures)
            : audit(topicUses);
    if (mode == AuditMode.ENFORCE) {
      report.topics().forEach(broker.retentions()::recordEnforcedAudit);
    }
    TopicAuditor.logAndEnforce(mode, report);
    return report;
  }

  /**
   * The health of all running consumers and outbox relays of this connection, for a probe or a
   * status page. Does not wait, and asks neither the broker nor a database.
   *
   * <p>The status is the worst of theirs, and each reason names its consumer or relay. Let a
   * liveness probe fail only if it is STUCK, because a restart does not help while the broker or a
   * database is away. Producers are not checked, since each send reports its own outcome. So the
   * status is DEGRADED while no consumer or relay is running, and CLOSED once {@link #close} has
   * been called.
   */
  public Health health() {
    return closed
        ? new Health(Health.Status.CLOSED, List.of("The connection was closed"))
        : combinedHealth.evaluate();
  }

  /**
   * Closes the consumers, then the outbox relays and producers, and disconnects. The members of
   * each step close at the same time, each with the timeout of its own {@code close()}. Closing
   * twice does nothing.
   */
  @Override
  public void close() {
    closed = true;
    broker.audit().close();
    List<AutoCloseable> all;
    synchronized (openClients) {
      all = new ArrayList<>(openClients);
      openClients.clear();
    }
    // A handler may send, so consumers are closed first. Each drains on its own thread.
    for (AutoCloseable one : all) {
      if (one instanceof ReceiveEngine consumer) {
        consumer.beginClosing();
      }
    }
    all.stream().filter(ReliableConsumer.class::isInstance).forEach(this::closeLoggingFailure);
    closeConcurrently(all.stream().filter(one -> !(one instanceof ReliableConsumer)).toList());
    broker.state().checkThreads().close();
    broker.transport().close();
    meters.ifPresent(BrokerMeters::close);
  }

  /**
   * Not for users.
   *
   * @hidden
   */
  @Internal
  @Override
  protected Connected internals() {
    return broker;
  }

  private void closeConcurrently(List<? extends AutoCloseable> clients) {
    ParallelTasks.closeConcurrently(clients, this::closeLoggingFailure);
  }

  private void closeLoggingFailure(AutoCloseable client) {
    try {
      client.close();
    } catch (Exception | Error failure) {
      if (failure instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      log.warn("Closing {} failed; the others are closed all the same", client, failure);
    }
  }

  /** Settings for a connection to a broker. Not thread-safe. */
  public static final class Builder {
    private final BrokerAddress address;
    private final Map<String, String> clientProperties = new HashMap<>();
    private Duration connectTimeout = TransportConfig.CONNECT_TIMEOUT;
    private Duration confirmTimeout = TransportConfig.CONFIRM_TIMEOUT;
    private Telemetry telemetry = Telemetry.NONE;
    private AuditMode auditMode = AuditMode.OFF;
    private List<Audited> auditedTopics = List.of();
    private boolean hasChosenAudit;
    private boolean acceptBrokerChange;
    private @Nullable Supplier<Credentials> credentials;

    private Builder(BrokerAddress address) {
      this.address = address;
    }

    /**
     * Passes a setting to the broker's client, under the client's own name, such as Kafka's {@code
     * compression.type}. The manual's page for each broker lists them. The default is none.
     */
    public Builder property(String name, String value) {
      clientProperties.put(name, value);
      return this;
    }

    /**
     * Supplies a login that changes while the service runs, such as a password from a vault. The
     * default is the fixed login of the address. The supplier is asked again for each new
     * connection, on a thread of its own and never concurrently. If it fails or takes over 2 s, its
     * last answer is used and a warning is logged. Connecting throws {@link
     * IllegalArgumentException} if the address has a login too.
     */
    public Builder credentials(Supplier<Credentials> supplier) {
      this.credentials = Objects.requireNonNull(supplier, "supplier");
      return this;
    }

    /**
     * How long connecting waits for the broker's first answer. The default is 10 s. A JVM that is
     * still loading classes when that time ends tries its first connection up to three times.
     */
    public Builder connectTimeout(Duration timeout) {
      this.connectTimeout = timeout;
      return this;
    }

    /**
     * How long one attempt to send waits for the broker to confirm the message. The default is 30
     * s.
     */
    public Builder confirmTimeout(Duration timeout) {
      this.confirmTimeout = timeout;
      return this;
    }

    /**
     * Whether relays, and consumers with a store, continue on this broker although their store has
     * recorded another, instead of waiting for {@code bowline move}. The default is off. With this
     * setting they record the broker that they find at their start, and log a warning. What the
     * other broker still holds is left behind, and the instances that use it begin to wait. It is
     * meant for test environments and for failovers to a mirrored cluster.
     */
    public Builder acceptBrokerChange(boolean accepted) {
      this.acceptBrokerChange = accepted;
      return this;
    }

    /**
     * The registry for metrics of producers, consumers and connections. The default is none. The
     * names are in {@code docs/reference/metrics.md}. For percentiles, add a {@code MeterFilter}
     * whose {@code configure} sets {@code percentilesHistogram(true)} for a timer.
     */
    public Builder metrics(MeterRegistry registry) {
      this.telemetry = telemetry.meters(registry);
      return this;
    }

    /**
     * The registry for observations of each send and each call of a handler. Traces continue from
     * producer to consumer by headers of the messages. Without a registry, messages get no such
     * headers. The default is none.
     */
    public Builder observations(ObservationRegistry registry) {
      this.telemetry = telemetry.observations(registry);
      return this;
    }

    /**
     * Checks at {@link #connect} whether the broker's settings for these topics can lose messages.
     * With ENFORCE, the topics must exist. The default is an audit of each topic in the background,
     * at its first use, which only logs and leaves out a broker on loopback.
     *
     * @throws IllegalArgumentException if no topic is named, unless the mode is OFF
     */
    public Builder audit(AuditMode mode, String... topics) {
      return audit(mode, Stream.of(topics).map(Audited::topic).toList());
    }

    /**
     * Checks at {@link #connect} whether the broker's settings can lose messages of these topics,
     * their groups and their dead letters. With ENFORCE, the topics must exist. The default is no
     * audit.
     *
     * @throws IllegalArgumentException if no topic is named, unless the mode is OFF
     */
    public Builder audit(AuditMode mode, List<Audited> topicUses) {
      if (topicUses.isEmpty() && mode != AuditMode.OFF) {
        throw new IllegalArgumentException("An audit needs the names of the topics to look at");
      }
      this.auditMode = mode;
      this.hasChosenAudit = true;
      this.auditedTopics = List.copyOf(topicUses);
      return this;
    }

    /**
     * Connects to the broker.
     *
     * @throws IllegalArgumentException if the transport of the address is not on the class path
     * @throws TransportException as {@link Bowline#connect} and {@link #audit}
     * @throws AuditRefused if an audit is enforced and confirmed messages may be lost
     */
    public Bowline connect() {
      MicrometerJarCheck.requireObservations();
      MissingLoggerWarning.warnOnceIfNoProvider(LoggerFactory.getILoggerFactory());
      Bowline connected = new Bowline(this, null);
      try {
        if (auditMode != AuditMode.OFF) {
          connected.audit(auditMode, auditedTopics);
        }
        return connected;
      } catch (RuntimeException | Error refused) {
        connected.close();
        throw refused;
      }
    }

    /**
     * Returns at once, and connects when the broker is first needed: by a send, the start of a
     * consumer, {@link Bowline#admin} or an audit. While that fails, each such call tries again: a
     * send is REJECTED within its producer's {@code maxBlock}, and the others throw as {@link
     * #connect} does.
     *
     * @param prepare runs on another thread once the broker answers, before the audit and any other
     *     call, such as to create topics. It must use only the connection that it is given, and not
     *     close it. If it throws, the attempt fails
     */
    public Bowline connectLazily(Consumer<Bowline> prepare) {
      MissingLoggerWarning.warnOnceIfNoProvider(LoggerFactory.getILoggerFactory());
      AuditMode mode = auditMode;
      List<Audited> uses = auditedTopics;
      return new Bowline(
          this,
          prepare.andThen(reached -> {
            if (mode != AuditMode.OFF) {
              reached.audit(mode, uses);
            }
          }));
    }

    private TransportConfig toTransportConfig() {
      TransportConfig plain = TransportConfig.of(address);
      return (credentials == null ? plain : plain.credentials(credentials))
          .properties(clientProperties)
          .connectTimeout(connectTimeout)
          .confirmTimeout(confirmTimeout);
    }
  }
}
