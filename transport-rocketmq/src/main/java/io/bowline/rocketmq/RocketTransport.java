// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.audit.TopicAudit;
import io.bowline.engine.AtRisk;
import io.bowline.engine.OncePerMinute;
import io.bowline.rocketmq.engine.admin.TopicAdmin;
import io.bowline.rocketmq.engine.connect.NamespaceCheck;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.connect.Route;
import io.bowline.rocketmq.engine.group.GroupNews;
import io.bowline.rocketmq.engine.group.ProxyConsumer;
import io.bowline.rocketmq.engine.group.RocketMember;
import io.bowline.rocketmq.engine.message.RocketMessages;
import io.bowline.rocketmq.engine.message.RocketMessages.SubscribedTopic;
import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.rocketmq.engine.message.RocketTags;
import io.bowline.rocketmq.engine.receive.Intake;
import io.bowline.rocketmq.engine.receive.Receivers;
import io.bowline.rocketmq.engine.receive.RocketSubscription;
import io.bowline.rocketmq.engine.route.TopicRoutes;
import io.bowline.rocketmq.engine.send.ProxyProducer;
import io.bowline.rocketmq.engine.send.RocketSender;
import io.bowline.transport.Backlog;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Cluster;
import io.bowline.transport.ConsumingConnection;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.Growth;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.Receipt;
import io.bowline.transport.ReceiptFuture;
import io.bowline.transport.SendCallback;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicDeleting;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.EnsuredGroups;
import io.bowline.transport.engine.ReadAheadMemory;
import io.bowline.transport.engine.ReleasingSubscription;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** RocketMQ through its proxies. Thread-safe. */
final class RocketTransport implements Transport, GroupStarting, TopicDeleting, AtRisk {
  private static final Logger log = LoggerFactory.getLogger(RocketTransport.class);

  private final RocketSettings settings;
  private final ReadAheadMemory readAhead;
  private final RocketClient client;
  private final TopicAdmin admin;
  private final RocketMessages messages;
  private final RocketSender sender;
  private final OncePerMinute warnings = new OncePerMinute();
  private final ConsumingConnection connection;
  private final ConcurrentMap<String, Integer> lanes = new ConcurrentHashMap<>();
  private final TopicRoutes routes;
  private final NamespaceCheck namespace;
  private final EnsuredGroups ensured = new EnsuredGroups();
  private volatile boolean closed;

  private RocketTransport(RocketSettings settings, RocketClient client, TopicAdmin admin) {
    this.settings = settings;
    this.client = client;
    this.admin = admin;
    messages = new RocketMessages(client.provider());
    readAhead = new ReadAheadMemory(settings.events());
    connection = new ConsumingConnection(settings.events());
    routes = new TopicRoutes(client, admin);
    namespace = new NamespaceCheck(client);
    sender = new RocketSender(settings, messages, new ProxyProducer(client, routes));
  }

  static RocketTransport open(RocketSettings settings) {
    RocketClient client = new RocketClient(settings);
    TopicAdmin admin = TopicAdmin.of(settings, client);
    try {
      client.reach();
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
    RocketTransport transport = new RocketTransport(settings, client, admin);
    log.info("Connected to {}, TLS {}", settings.address(), settings.tls());
    if (settings.sslEnabled() && !settings.verifiesCertificates()) {
      log.warn(
          "Any server can pretend to be {}: ssl.verify=false accepts any certificate",
          settings.address());
    }
    return transport;
  }

  @Override
  public int lanes(String topic) {
    Integer known = lanes.get(topic);
    if (known != null) {
      return known;
    }
    if (!client.exists(RocketNames.topic(topic))) {
      throw noSuchTopic(topic);
    }
    saw(topic);
    OptionalInt recorded = admin.lanes(RocketNames.topic(topic));
    int asked = recorded.orElse(settings.lanes());
    if (recorded.isEmpty() && settings.namesrv().isPresent()) {
      log.info(
          "Topic {} has no record of its number of lanes: {} are used, as the option lanes says."
              + " All services must use the same number",
          topic,
          asked);
    }
    lanes.put(topic, asked);
    return asked;
  }

  @Override
  public void ping(String topic) {
    client.exists(RocketNames.topic(topic));
  }

  /** Notifies the sender and the namespace check that a topic exists. */
  private void saw(String topic) {
    sender.saw(topic);
    namespace.checkBy(RocketNames.topic(topic));
  }

  @Override
  public List<String> risks() {
    return namespace.risks();
  }

  private TransportException noSuchTopic(String topic) {
    return new TransportException(
        Verdict.REFUSED,
        "RocketMQ at %s has no topic '%s': create it by bowline.create-topics=always or bowline.topics in Spring Boot, bowline ensure ADDRESS TOPIC, admin().ensure(…) or mqadmin updateTopic -a"
                .formatted(settings.endpoints(), RocketNames.topic(topic))
            + " +message.type=FIFO");
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    ReceiptFuture result = new ReceiptFuture();
    sender.handOver(message, result);
    return result;
  }

  @Override
  public void handOver(Outgoing message, SendCallback callback) {
    sender.handOver(message, callback);
  }

  @Override
  public void dropWithdrawnSends() {
    sender.dropWithdrawnSends();
  }

  /**
   * RocketMQ does not keep the order of pipelined sends. The proxy uses a pool of threads, so sends
   * of one message group that are in flight together may be stored in any order, even if none of
   * them fails.
   */
  @Override
  public boolean keepsPipelinedOrder() {
    return false;
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener listener) {
    String topic = RocketNames.topic(spec.topic());
    String group = RocketNames.group(spec.group());
    SubscribedTopic subscribed = new SubscribedTopic(spec.topic(), lanes(spec.topic()));
    Route route = routes.lookUp(topic).route();
    namespace.checkBy(topic);
    Predicate<String> prepared = admin.prepare(topic, group);
    ProxyConsumer consumer = new ProxyConsumer(client, topic, group, spec.tags());
    RocketMember member =
        new RocketMember(
            consumer,
            subscribed,
            spec.group(),
            RocketTags.areFiltered(spec.tags()),
            settings,
            warnings,
            new Preparation(topic, group));
    int receives = Math.min(settings.receivers(), spec.maxUnsettled());
    int batch = Math.min(RocketSettings.MAX_BATCH, spec.maxUnsettled() / receives);
    Receivers.Plan plan = new Receivers.Plan(receives, batch, prepared);
    Receivers receivers =
        new Receivers(member, routes.of(topic), plan, connection, client.workers());
    GroupNews news = new GroupNews(receivers::wake);
    try {
      consumer.join(route);
      admin.watch(member, messages, news);
    } catch (RuntimeException e) {
      consumer.close();
      throw e;
    }
    Intake intake =
        Intake.of(spec.maxUnsettled(), settings.invisible(), receives, readAhead.share());
    RocketSubscription subscription =
        new RocketSubscription(member, receivers, intake, news, messages, listener);
    subscription.start();
    return new ReleasingSubscription(subscription, subscription::isUnsettled, spec);
  }

  /** Prepares the group of a member again, in the background and once at a time. */
  private final class Preparation implements Supplier<CompletableFuture<Predicate<String>>> {
    private final String topic;
    private final String group;
    private CompletableFuture<Predicate<String>> last =
        CompletableFuture.completedFuture(master -> false);
    private boolean waiting;

    Preparation(String topic, String group) {
      this.topic = topic;
      this.group = group;
    }

    /**
     * Queues a preparation unless one is queued. One that has already begun may have missed a new
     * master.
     */
    @Override
    public synchronized CompletableFuture<Predicate<String>> get() {
      if (!waiting) {
        waiting = true;
        last =
            last.handle((done, failure) -> true)
                .thenApplyAsync(ended -> run(), client.workers().blocking);
      }
      return last;
    }

    private Predicate<String> run() {
      synchronized (this) {
        waiting = false;
      }
      try {
        return admin.prepare(topic, group);
      } catch (TransportException e) {
        if (warnings.allows("prepare " + group)) {
          log.warn("Whether group {} exists and keeps order cannot be verified", group, e);
        }
        throw e;
      }
    }
  }

  @Override
  public boolean isPlacedByEnsure(SubscriptionSpec spec) {
    return ensured.contains(spec);
  }

  @Override
  public boolean start(SubscriptionSpec spec, Optional<Instant> time) {
    lanes(spec.topic()); // refuses a missing topic
    return admin.start(RocketNames.topic(spec.topic()), RocketNames.group(spec.group()), time);
  }

  @Override
  public void delete(TopicSpec topic) {
    admin.delete(topic);
    lanes.remove(topic.topic());
  }

  @Override
  public BrokerAdmin admin() {
    return new Remembering();
  }

  /** An admin that remembers the topics and groups that it has ensured. */
  private final class Remembering implements BrokerAdmin {
    @Override
    public Provisioning provide(TopicSpec spec, Mode mode) {
      Provisioning found = admin.provide(spec, mode);
      if (mode == Mode.MAKE && found.lanes() == spec.lanes()) {
        routes.lookUp(RocketNames.topic(spec.topic())); // records the topic's masters
        saw(spec.topic());
        lanes.put(spec.topic(), spec.lanes());
        ensured.add(spec);
      }
      return found;
    }

    @Override
    public Growth planGrowth(String topic, int lanes) {
      throw new TransportException(
          Verdict.REFUSED,
          "Topic %s cannot grow on RocketMQ: its queues limit how much is delivered at once, and"
                  .formatted(topic)
              + " keys would lose their order between them. Raise concurrency, add members, or use"
              + " batches. For more lanes, create a new topic, and switch the consumers after the"
              + " old one is drained");
    }

    @Override
    public List<String> topics() {
      return admin.topics();
    }

    @Override
    public Backlog backlog(String topic, String group) {
      return admin.backlog(topic, group);
    }

    @Override
    public List<String> groups(String topic) {
      return admin.groups(topic);
    }

    @Override
    public boolean filtersStoredMessages() {
      return true;
    }

    @Override
    public Optional<BacklogCursor> browse(String topic, String group) {
      return admin.cursor(new SubscribedTopic(topic, lanes(topic)), group, messages);
    }

    @Override
    public OptionalLong maxMessageBytes(String topic) {
      return admin.maxMessageBytes(topic);
    }

    @Override
    public Optional<Cluster> cluster() {
      return admin.cluster();
    }

    @Override
    public Map<String, String> versions() {
      return admin.versions();
    }

    @Override
    public TopicAudit audit(String topic) {
      return admin.audit(topic);
    }
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    sender.close();
    routes.close();
    client.close();
    admin.close();
    log.info("Disconnected from {}", settings.address());
  }
}
