// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.audit.Audited;
import io.bowline.audit.TopicAudit;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.rocketmq.engine.audit.RocketAudit;
import io.bowline.rocketmq.engine.broker.AdminRequestSigner;
import io.bowline.rocketmq.engine.broker.BrokerDescriptions;
import io.bowline.rocketmq.engine.broker.BrokerGroupClient;
import io.bowline.rocketmq.engine.broker.FifoTopicConfig;
import io.bowline.rocketmq.engine.broker.GroupRetryTopics;
import io.bowline.rocketmq.engine.broker.LaneCountRecord;
import io.bowline.rocketmq.engine.broker.NormalTopicTracker;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.rocketmq.engine.broker.QueueLayoutRecord;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.rocketmq.engine.broker.RocketTopicDeleter;
import io.bowline.rocketmq.engine.connect.QueueLayout;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.group.BrokerCheckScheduler;
import io.bowline.rocketmq.engine.group.RetryAndLossMailbox;
import io.bowline.rocketmq.engine.group.RetryAndLossMonitor;
import io.bowline.rocketmq.engine.group.RocketGroupMember;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
import io.bowline.rocketmq.engine.message.RocketMessageConverter.SubscribedTopic;
import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.transport.Backlog;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Cluster;
import io.bowline.transport.Credentials;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.ConcurrentTopicTasks;
import io.bowline.transport.engine.TopicTask;
import io.netty.util.internal.logging.InternalLoggerFactory;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.remoting.exception.RemotingConnectException;
import org.apache.rocketmq.remoting.netty.NettyLogger;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates topics, groups and start positions, by the name server and the brokers' own ports. Needs
 * {@code rocketmq-tools}. Thread-safe: the changes of a topic or of a group run one at a time, and
 * look-ups beside them.
 */
final class RocketAdmin implements RocketTopicAdmin, BatchingAdmin {
  private static final Logger log = LoggerFactory.getLogger(RocketAdmin.class);

  private static final Pattern CONNECT_FAILURE_PATTERN =
      Pattern.compile("connect to (\\S+:\\d+) failed");

  /** As many as a broker has threads for admin requests by default. */
  private static final int MAX_CONCURRENT_TOPICS = 16;

  private static final int LOCK_STRIPES = 64;

  static {
    // Once in each JVM, RocketMQ's client redirects the log of all that uses Netty to its own.
    InternalLoggerFactory ofApplication = InternalLoggerFactory.getDefaultFactory();
    NettyLogger.initNettyLogger();
    InternalLoggerFactory.setDefaultFactory(ofApplication);
  }

  private final RocketSettings settings;
  private final RocketClient client;
  private final DefaultMQAdminExt admin;
  private final Optional<AdminTls> tls;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /** A thread takes the lock of its topic first, and then at most one of the others. */
  private final List<Object> topicLocks = newLocks();

  private final List<Object> groupLocks = newLocks();

  /** A broker creates one topic at a time, so further requests would wait within their timeout. */
  private final Object topicCreationLock = new Object();

  private final BrokerCheckScheduler checkScheduler;
  private boolean started;
  private boolean closed;

  RocketAdmin(RocketSettings settings, RocketClient client) {
    this.settings = settings;
    this.client = client;
    checkScheduler = new BrokerCheckScheduler(client.workers());
    admin =
        new DefaultMQAdminExt(
            new AdminRequestSigner(client.login()), settings.connectTimeout().toMillis());
    admin.setNamesrvAddr(settings.nameServers().orElse(""));
    // Unique, because two admins in one process would share connections, and closing one would
    // close both.
    admin.setInstanceName("bowline-" + UUID.randomUUID());
    tls =
        settings.usesTlsBeyondProxies()
            ? Optional.of(new AdminTls(client.authorities(), settings.verifiesCertificates()))
            : Optional.empty();
    NettyJarCheck.findConflict()
        .ifPresent(conflict -> log.error("RocketMQ's name server cannot be used. {}", conflict));
  }

  private interface AdminCall<T> {
    T run(DefaultMQAdminExt admin) throws Exception;
  }

  private static List<Object> newLocks() {
    return Stream.generate(Object::new).limit(LOCK_STRIPES).toList();
  }

  private static Object lockOf(List<Object> locks, String name) {
    return locks.get(Math.floorMod(name.hashCode(), LOCK_STRIPES));
  }

  /**
   * Runs one change of a topic at a time, with the latest credentials, since a broker has the same
   * code for outdated ones and for a missing permission.
   */
  private <T> T runExclusiveChange(String topic, String operation, AdminCall<T> call) {
    synchronized (lockOf(topicLocks, topic)) {
      client.login().renewAndWait();
      return runRequest(operation, call);
    }
  }

  private synchronized void ensureStarted(String operation) throws MQClientException {
    if (closed) {
      throw new TransportException(
          Verdict.REFUSED, operation + " failed: the transport is closed. Open another");
    }
    if (!started) {
      tls.ifPresent(one -> one.installIn(admin, new AdminRequestSigner(client.login())));
      admin.start();
      started = true;
    }
  }

  private <T> T runRequest(String operation, AdminCall<T> call) {
    long startNanos = System.nanoTime();
    try {
      ensureStarted(operation);
      return callWithLoginRetry(call);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw requestFailure(Verdict.UNKNOWN, operation, e);
    } catch (TransportException e) {
      throw e;
    } catch (MQBrokerException e) {
      throw requestFailure(Verdict.REFUSED, operation, e);
    } catch (Exception e) {
      Optional<String> handshake = tls.flatMap(one -> one.describeFailureSince(startNanos));
      if (handshake.isPresent()) {
        throw new TransportException(Verdict.UNKNOWN, operation + " failed: " + handshake.get(), e);
      }
      throw requestFailure(Verdict.UNKNOWN, operation, e);
    }
  }

  /** Repeats a refused call once, if there are new credentials. */
  private <T> T callWithLoginRetry(AdminCall<T> call) throws Exception {
    Credentials used = client.login().currentCredentials();
    try {
      return callWithFailover(call);
    } catch (MQBrokerException e) {
      RocketBrokerLookup.rethrowUnlessForbidden(e);
      if (!client.login().renewRefusedCredentials(used).join()) {
        throw e;
      }
      return callWithFailover(call);
    }
  }

  /**
   * Runs an admin call, and repeats it once for each further name server if connecting fails.
   * RocketMQ's client switches to the next name server only at the next call. If all fail, the
   * other addresses of their hosts get a second round.
   */
  private <T> T callWithFailover(AdminCall<T> call) throws Exception {
    int servers = settings.nameServers().orElse("").split(";").length;
    for (int tried = 1; ; tried++) {
      try {
        return call.run(admin);
      } catch (RemotingConnectException e) {
        if (tried >= 2 * servers || (tried == servers && !switchToReachableAddresses())) {
          throw e;
        }
        log.debug("Asking the next name server", e);
      }
    }
  }

  /** Resolves the name servers anew; returns whether the client has other addresses to try. */
  private boolean switchToReachableAddresses() {
    String configured = settings.nameServers().orElse("");
    String reachable = NameServerAddresses.chooseReachable(configured, InetAddress::getAllByName);
    tls.ifPresent(one -> one.recordChosenAddresses(configured, reachable));
    RocketBrokerLookup.internalApi(admin).updateNameServerAddressList(reachable);
    return !reachable.equals(configured);
  }

  private TransportException requestFailure(Verdict verdict, String operation, Exception cause) {
    return new TransportException(
        verdict,
        "%s by name server %s failed: %s%s"
            .formatted(
                operation,
                settings.nameServers().orElse(""),
                RocketErrorClassifier.describe(cause),
                NettyJarCheck.findConflict()
                    .map(conflict -> ". " + conflict)
                    .orElseGet(() -> adviceForUnreachableBroker(cause))),
        cause);
  }

  /** The client names the address that it could not connect to only in its exception's text. */
  private String adviceForUnreachableBroker(Exception failure) {
    Matcher address = CONNECT_FAILURE_PATTERN.matcher(String.valueOf(failure.getMessage()));
    if (!(failure instanceof RemotingConnectException)
        || !address.matches()
        || admin.getNameServerAddressList().contains(address.group(1))) {
      return "";
    }
    return ". The name server announces a broker at %s. If that broker runs, set its brokerIP1 and listenPort to an address that this service can reach"
        .formatted(address.group(1));
  }

  @Override
  public OptionalInt storedLaneCount(String topic) {
    return runRequest(
        "Asking for the lanes of " + topic, admin -> LaneCountRecord.readLaneCount(admin, topic));
  }

  @Override
  public void requireTopicIsMissing(String topic) {
    boolean registered =
        runRequest("Asking for topic " + topic, _ -> !brokersUnlessAway(topic).isEmpty());
    // A proxy that honours a namespace has other topics than the name server.
    if (registered && settings.namespace().isEmpty()) {
      throw new TransportException(
          Verdict.UNKNOWN,
          "The name server has topic %s, but the proxy at %s does not report it yet. If that lasts, check that the proxy uses the name server %s"
              .formatted(topic, settings.endpoints(), settings.nameServers().orElse("")));
    }
  }

  /**
   * The brokers of a topic; none if it does not exist.
   *
   * @throws TransportException UNKNOWN if the brokers that would have it are away
   */
  private Collection<BrokerData> brokersUnlessAway(String topic) throws Exception {
    // The brokers are listed first, so that one which returns meanwhile has its topics registered.
    Collection<BrokerData> running = requireRunningBrokers("Whether topic " + topic + " exists");
    Collection<BrokerData> brokers = RocketBrokerLookup.brokersOfTopic(admin, topic);
    if (brokers.isEmpty()) {
      QueueLayoutRecord.requireAllRecordedBrokers(admin, topic, running);
    }
    return brokers;
  }

  /** The brokers of all clusters, if the configured cluster has one. */
  private Collection<BrokerData> requireRunningBrokers(String question) throws Exception {
    Collection<BrokerData> brokers = admin.examineBrokerClusterInfo().getBrokerAddrTable().values();
    if (brokers.stream()
        .noneMatch(broker -> settings.cluster().map(broker.getCluster()::equals).orElse(true))) {
      throw new TransportException(
          Verdict.UNKNOWN,
          "%s is not known, since name server %s lists no broker%s. Start the broker, or wait until it is back"
              .formatted(
                  question,
                  settings.nameServers().orElse(""),
                  settings.cluster().map(name -> " of cluster " + name).orElse("")));
    }
    return brokers;
  }

  @Override
  public QueueLayout storedLayout(String topic) {
    return runRequest(
        "Asking for the recorded masters of " + topic,
        admin -> QueueLayoutRecord.read(admin, topic));
  }

  @Override
  public void storeLayout(String topic, QueueLayout layout) {
    runRequest(
        "Recording the masters of " + topic,
        admin -> {
          QueueLayoutRecord.write(admin, topic, layout);
          return true;
        });
  }

  @Override
  public Optional<QueueLayout> registeredLayout(String topic) {
    return runRequest(
        "Asking for the masters of " + topic,
        admin -> QueueLayoutRecord.fetchLiveWritableLayout(admin, topic));
  }

  @Override
  public BrokerAdmin openBatch(List<Audited> topicUses) {
    return new RocketAdminBatch(this, admin, new BrokerDescriptions(admin));
  }

  @Override
  public void runTasks(List<Audited> topicUses, List<TopicTask> tasks) {
    BrokerDescriptions shared = new BrokerDescriptions(admin);
    Supplier<BrokerAdmin> newBatch = () -> new RocketAdminBatch(this, admin, shared);
    List<TopicTask> remaining = tasks;
    if (!tasks.isEmpty() && !tasks.getFirst().changedTopics().isEmpty()) {
      // The first change runs alone, so that a broker that hangs costs one timeout. Changes wait
      // for each other's locks, so concurrent ones would time out one after the other.
      ConcurrentTopicTasks.run(tasks.subList(0, 1), 1, newBatch);
      remaining = tasks.subList(1, tasks.size());
    }
    ConcurrentTopicTasks.run(remaining, MAX_CONCURRENT_TOPICS, newBatch);
  }

  @Override
  public Provisioning provide(TopicSpec spec, Mode mode) {
    return provide(spec, mode, new BrokerDescriptions(admin));
  }

  /** Creates or compares a topic. The descriptions serve only the report, and no change. */
  Provisioning provide(TopicSpec spec, Mode mode, BrokerDescriptions descriptions) {
    String topic = RocketNames.toBrokerTopic(spec.topic());
    String what = (mode == Mode.MAKE ? "Creating topic " : "Checking topic ") + topic;
    Provisioning found = runRequest(what, _ -> describeProvisioning(descriptions, spec, mode));
    if (mode == Mode.MAKE && found.lanes() == spec.lanes()) {
      runExclusiveChange(topic, what, admin -> ensureTopic(admin, topic, spec.lanes()));
      awaitTopicVisibleAtProxy(topic);
      spec.groups().forEach(group -> prepareGroup(topic, RocketNames.toBrokerGroup(group)));
    }
    return found;
  }

  @Override
  public void delete(TopicSpec spec) {
    String topic = RocketNames.toBrokerTopic(spec.topic());
    List<String> groups = spec.groups().stream().map(RocketNames::toBrokerGroup).toList();
    runExclusiveChange(
        topic,
        "Deleting topic " + topic,
        admin -> {
          RocketTopicDeleter.deleteWithGroups(admin, clusterMasters(admin), topic, groups);
          return true;
        });
  }

  /** Describes the present state of a topic and its groups, before anything is created. */
  private Provisioning describeProvisioning(
      BrokerDescriptions descriptions, TopicSpec spec, Mode mode) throws Exception {
    String topic = RocketNames.toBrokerTopic(spec.topic());
    RocketTopicComparison provision = new RocketTopicComparison(admin, descriptions, spec, mode);
    Collection<BrokerData> brokers = descriptions.readBrokersOfTopic(topic);
    if (brokers.isEmpty()) {
      return provision.describeNewTopic(clusterMasters(admin), settings.queuesPerBroker());
    }
    int lanes = descriptions.readLaneCount(topic).orElse(settings.defaultLanes());
    return provision.describeExistingTopic(
        lanes,
        RocketBrokerLookup.availableMasters(brokers),
        RocketBrokerLookup.namesWithoutMaster(brokers));
  }

  private boolean ensureTopic(DefaultMQAdminExt admin, String topic, int lanes) throws Exception {
    Collection<BrokerData> brokers = RocketBrokerLookup.brokersOfTopic(admin, topic);
    Map<String, TopicConfig> found = new LinkedHashMap<>();
    for (String master :
        brokers.isEmpty() ? Set.<String>of() : RocketBrokerLookup.availableMasters(brokers)) {
      TopicConfig config = admin.examineTopicConfig(master, topic);
      FifoTopicConfig.requireFifo(config);
      found.put(master, config);
    }
    // The number of lanes is written first, so that a client which sees the topic sees its
    // lanes.
    LaneCountRecord.writeToNameServers(admin, topic, lanes);
    for (Map.Entry<String, TopicConfig> one : found.entrySet()) {
      if (LaneCountRecord.decodeFromFlags(one.getValue().getTopicSysFlag()).isEmpty()) {
        admin.createAndUpdateTopicConfig(
            one.getKey(), FifoTopicConfig.withLanes(one.getValue(), lanes));
      }
    }
    if (brokers.isEmpty()) {
      synchronized (topicCreationLock) {
        createTopic(admin, topic, lanes);
      }
    } else {
      QueueLayout recorded = QueueLayoutRecord.read(admin, topic);
      if (!recorded.queuesByMaster().isEmpty()) {
        QueueLayoutRecord.write(admin, topic, recorded); // for name servers that lack it
      }
    }
    return true;
  }

  private void createTopic(DefaultMQAdminExt admin, String topic, int lanes) throws Exception {
    Set<String> masters = clusterMasters(admin);
    if (!QueueLayoutRecord.read(admin, topic).queuesByMaster().isEmpty()) {
      // Clears the layout record left by a deleted topic of the same name.
      QueueLayoutRecord.write(admin, topic, QueueLayout.NONE);
    }
    for (String master : masters) {
      admin.createAndUpdateTopicConfig(
          master, FifoTopicConfig.newConfig(topic, settings.queuesPerBroker(), lanes));
    }
    RocketTopicComparison.describeQueueShortage(lanes, masters.size() * settings.queuesPerBroker())
        .ifPresent(
            shortage -> log.info("Topic {} was created with {} lanes{}", topic, lanes, shortage));
    // Waits until all masters have registered the topic: a proxy that is asked earlier would
    // spread the lanes over only some of them.
    long end = System.nanoTime() + settings.connectTimeout().toNanos();
    while (RocketBrokerLookup.brokersOfTopic(admin, topic).size() < masters.size()
        && System.nanoTime() - end < 0) {
      RocketClient.pauseBeforeRetry();
    }
  }

  private Set<String> clusterMasters(DefaultMQAdminExt admin) throws Exception {
    return RocketBrokerLookup.mastersOfCluster(admin, settings.cluster());
  }

  /** The topics with a stored number of lanes. */
  @Override
  public List<String> topics() {
    return runRequest(
        "Listing the topics",
        admin -> {
          Set<String> recorded =
              LaneCountRecord.recordedTopics(
                  admin,
                  RocketBrokerLookup.availableMasters(requireRunningBrokers("Which topics exist")));
          return admin.fetchAllTopicList().getTopicList().stream()
              .filter(recorded::contains)
              .sorted()
              .toList();
        });
  }

  /** Waits until the proxy reports a new topic. */
  private void awaitTopicVisibleAtProxy(String topic) {
    long end = System.nanoTime() + settings.connectTimeout().toNanos();
    while (!client.topicExists(topic)) {
      if (System.nanoTime() - end > 0) {
        throw new TransportException(
            Verdict.UNKNOWN,
            "Topic %s was created, but the proxy at %s did not report it within %s"
                .formatted(topic, settings.endpoints(), settings.connectTimeout()));
      }
      RocketClient.pauseBeforeRetry();
    }
  }

  @Override
  public Predicate<String> prepareGroup(String topic, String group) {
    return this.<Predicate<String>>runExclusiveChange(
        topic,
        "Preparing group " + group + " for topic " + topic,
        admin -> {
          try {
            return prepareGroupAtMasters(admin, topic, group)::contains;
          } catch (MQBrokerException e) {
            RocketBrokerLookup.rethrowUnlessForbidden(e);
            log.warn(
                "Whether group {} keeps order and starts with the oldest message of topic {} cannot"
                    + " be verified: {}. Grant Get on both and List on Group:*, or create the"
                    + " group by ensure with another user",
                group,
                topic,
                e.getErrorMessage());
            return _ -> true;
          }
        });
  }

  /**
   * Ensures that the group exists and has start positions in the topic's queues, and returns the
   * names of the masters at which that was done.
   */
  private List<String> prepareGroupAtMasters(DefaultMQAdminExt admin, String topic, String group)
      throws Exception {
    Collection<BrokerData> brokers = RocketBrokerLookup.brokersOfTopic(admin, topic);
    if (brokers.isEmpty()) {
      return List.of();
    }
    Set<String> masters = RocketBrokerLookup.mastersOfSameClusters(admin, brokers);
    Map<String, SubscriptionGroupConfig> differing;
    synchronized (lockOf(groupLocks, group)) {
      differing = new OrderedGroupSetup(admin, group).ensureGroup(masters);
    }
    boolean normal = false;
    for (String master : RocketBrokerLookup.availableMasters(brokers)) {
      new BrokerGroupClient(admin, master).ensureOldestStartPositions(topic, group);
      normal |=
          FifoTopicConfig.messageTypeOf(admin.examineTopicConfig(master, topic))
              .equals(NormalTopicTracker.TYPE);
    }
    MissingGuaranteeWarning.describe(topic, normal, group, differing)
        .filter(throttledLog::allows)
        .ifPresent(line -> log.warn("{}", line));
    List<String> headless = RocketBrokerLookup.namesWithoutMaster(brokers);
    if (!headless.isEmpty()) {
      log.warn(
          "Brokers {} of topic {} have no master. The members of group {} read them when they are"
              + " back",
          headless,
          topic,
          group);
    }
    return brokers.stream()
        .map(BrokerData::getBrokerName)
        .filter(name -> !headless.contains(name))
        .toList();
  }

  @Override
  public boolean storeGroupStart(String topic, String group, Optional<Instant> startTime) {
    return runExclusiveChange(
        topic,
        "Storing the start of group " + group + " in topic " + topic,
        admin -> {
          synchronized (lockOf(groupLocks, group)) {
            return new StartPositionWriter(admin, topic, group)
                .storeStartIfNewGroup(requireBrokers(topic), startTime);
          }
        });
  }

  @Override
  public void startRetryAndLossMonitor(
      RocketGroupMember member, RocketMessageConverter messages, RetryAndLossMailbox news) {
    String topic = RocketNames.toBrokerTopic(member.topic().name());
    String group = RocketNames.toBrokerGroup(member.group());
    GroupRetryTopics topics =
        runRequest("Watching group " + group, admin -> new GroupRetryTopics(admin, topic, group));
    new RetryAndLossMonitor(topics, member, messages, news, checkScheduler).start();
  }

  @Override
  public Backlog backlog(String topic, String group) {
    String asked = RocketNames.toBrokerTopic(topic);
    String reader = RocketNames.toBrokerGroup(group);
    Backlog left =
        runRequest(
            "Counting what is left of topic " + asked + " for group " + reader,
            admin ->
                new RocketBacklogQuery(admin, asked, reader)
                    .fetchBacklog(
                        QueueLayoutRecord.requireAllRecordedBrokers(
                            admin, asked, requireBrokers(asked))));
    return new Backlog(
        topic, group, left.messages(), left.lanes(), left.quality(), left.age(), left.heldBack());
  }

  @Override
  public Optional<BacklogCursor> openCursor(
      SubscribedTopic topic, String group, RocketMessageConverter messages) {
    String asked = RocketNames.toBrokerTopic(topic.name());
    String reader = RocketNames.toBrokerGroup(group);
    String what = "Reading what is left of topic " + asked + " for group " + reader;
    RocketBacklogCursor cursor =
        new RocketBacklogCursor(topic, messages, read -> runRequest(what, _ -> read.call()));
    return runRequest(
        what,
        admin ->
            cursor.open(
                admin,
                QueueLayoutRecord.requireAllRecordedBrokers(admin, asked, requireBrokers(asked)),
                reader));
  }

  /** The groups with a position in the topic. Two hyphens in a name are shown as a dot. */
  @Override
  public List<String> groups(String topic) {
    String asked = RocketNames.toBrokerTopic(topic);
    return runRequest(
        "Listing the groups of topic " + asked,
        admin -> {
          Set<String> groups = new TreeSet<>();
          for (String master : RocketBrokerLookup.requireMasters(brokersUnlessAway(asked))) {
            RocketBrokerLookup.internalApi(admin)
                .queryTopicConsumeByWho(master, asked, settings.connectTimeout().toMillis())
                .getGroupList()
                .forEach(name -> groups.add(RocketNames.fromBrokerName(name)));
          }
          return List.copyOf(groups);
        });
  }

  @Override
  public OptionalLong maxMessageBytes(String topic) {
    return runRequest(
        "Asking for the largest message",
        admin -> {
          LongStream.Builder limits = LongStream.builder();
          for (String master : clusterMasters(admin)) {
            try {
              Optional.ofNullable(admin.getBrokerConfig(master).getProperty("maxMessageSize"))
                  .map(Long::valueOf)
                  .ifPresent(limits::add);
            } catch (MQBrokerException e) {
              RocketBrokerLookup.rethrowUnlessForbidden(e);
            }
          }
          return limits.build().min();
        });
  }

  @Override
  public Optional<Cluster> cluster() {
    Set<String> names = new TreeSet<>();
    Set<String> addresses = new TreeSet<>();
    try {
      for (BrokerData broker :
          runRequest(
              "Listing the brokers",
              admin -> admin.examineBrokerClusterInfo().getBrokerAddrTable().values())) {
        names.add(broker.getCluster());
        addresses.addAll(broker.getBrokerAddrs().values());
      }
    } catch (TransportException unknown) {
      // Not fatal, since sending and receiving need only the proxy.
      log.debug("The cluster is known only by its address", unknown);
    }
    return Optional.of(new Cluster(settings.namespace(), names, addresses));
  }

  @Override
  public Map<String, String> versions() {
    return runRequest(
        "Asking for the versions of the brokers",
        admin -> {
          Set<String> found = new TreeSet<>();
          for (String master : clusterMasters(admin)) {
            found.add(
                admin
                    .fetchBrokerRuntimeStats(master)
                    .getTable()
                    .getOrDefault("brokerVersionDesc", "unknown"));
          }
          return Map.of("broker", "RocketMQ " + String.join(", ", found));
        });
  }

  @Override
  public TopicAudit audit(String topic) {
    return auditTopic(topic, new RocketAudit(admin, new BrokerDescriptions(admin)));
  }

  TopicAudit auditTopic(String topic, RocketAudit audit) {
    String asked = RocketNames.toBrokerTopic(topic);
    return RocketAudit.auditTopic(
        topic,
        () ->
            runRequest(
                "Reading the brokers of topic " + asked,
                _ -> audit.readBrokerFacts(asked, requireBrokers(asked))));
  }

  /** The brokers of a topic that must exist. */
  private Collection<BrokerData> requireBrokers(String topic) throws Exception {
    Collection<BrokerData> brokers = RocketBrokerLookup.brokersOfTopic(admin, topic);
    if (brokers.isEmpty()) {
      brokers = brokersUnlessAway(topic);
    }
    if (brokers.isEmpty()) {
      throw new TransportException(
          Verdict.REFUSED,
          "Topic %s is on no broker that name server %s knows. Check its name"
              .formatted(topic, settings.nameServers().orElse("")));
    }
    return brokers;
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (started) {
      started = false;
      // The shutdown waits some seconds for the admin's threads, so it runs in the background.
      Threads.start("bowline-rocketmq-closing", admin::shutdown);
    }
  }
}
