// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.audit.Fact;
import io.bowline.engine.Plural;
import io.bowline.engine.ReplayGroups;
import io.bowline.transport.Backlog;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.ConsumingConnection;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.Growable;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.EnsuredGroups;
import io.bowline.transport.engine.ReleasingSubscription;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** A client of an {@link InMemoryBroker}. */
final class MemoryTransport implements Transport, GroupStarting {
  private static final String LEASE = "lease.ms";
  private static final String LIMITS = "limits";
  private static final Duration DEFAULT_LEASE = Duration.ofSeconds(10);

  private final InMemoryBroker broker;
  private final TransportConfig config;
  private final Duration lease;
  private final Set<BrokerLimits> limits;
  private final LimitWarnings warnings = new LimitWarnings();
  private final EnsuredGroups ensured = new EnsuredGroups();
  private final Map<Long, CompletableFuture<Receipt>> inFlight = new ConcurrentHashMap<>();
  private final AtomicLong sends = new AtomicLong();
  private final ConsumingConnection consuming;
  private final Optional<Growable> growth;
  private volatile boolean closed;
  private volatile boolean crashed;

  private MemoryTransport(InMemoryBroker broker, TransportConfig config, Duration lease) {
    this.broker = broker;
    this.config = config;
    this.lease = lease;
    String brokers = config.properties().get(LIMITS);
    this.limits = brokers == null ? Set.of() : BrokerLimits.parse(brokers);
    this.consuming = new ConsumingConnection(config.events());
    this.growth = Optional.of(new MemoryGrowth(this, broker));
  }

  static MemoryTransport open(InMemoryBroker broker, TransportConfig config) {
    Duration lease = lease(config);
    return broker.answered(
        config.connectTimeout(),
        "Connecting to " + broker.address(),
        () -> new MemoryTransport(broker, config, lease));
  }

  private static Duration lease(TransportConfig config) {
    for (String name : config.properties().keySet()) {
      if (!name.equals(LEASE) && !name.equals(LIMITS)) {
        throw new TransportException(
            Verdict.REFUSED,
            "Property " + name + ": the in-memory broker knows only " + LEASE + " and " + LIMITS);
      }
    }
    String millis = config.properties().getOrDefault(LEASE, "" + DEFAULT_LEASE.toMillis());
    try {
      return Duration.ofMillis(Long.parseLong(millis));
    } catch (NumberFormatException e) {
      throw new TransportException(Verdict.REFUSED, LEASE + " must be a number of ms", e);
    }
  }

  @Override
  public int lanes(String topic) {
    return answered("Asking for the lanes of " + topic, () -> broker.existing(topic).lanes.size());
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    if (closed) {
      return CompletableFuture.failedFuture(
          new TransportException(
              Verdict.REFUSED, "Sending " + message + ": the transport was closed before"));
    }
    CompletableFuture<Receipt> answer =
        broker.intake().send(this, message, config.confirmTimeout());
    long number = sends.incrementAndGet();
    inFlight.put(number, answer);
    CompletableFuture<Receipt> unused =
        answer.whenComplete((receipt, failure) -> inFlight.remove(number));
    return answer;
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
    MemorySubscription subscription =
        answered(
            "Subscribing to " + spec.topic(),
            () -> new MemorySubscription(this, group(spec.topic(), spec.group()), lanes));
    return new ReleasingSubscription(subscription, subscription::isUnsettled, spec);
  }

  @Override
  public boolean isPlacedByEnsure(SubscriptionSpec spec) {
    return ensured.contains(spec);
  }

  @Override
  public boolean start(SubscriptionSpec spec, Optional<Instant> time) {
    checkNames(spec.topic(), spec.group());
    if (time.isPresent() && keepsNoHistory()) {
      throw new TransportException(
          Verdict.REFUSED,
          "RabbitMQ would refuse to start group %s at a time, since it keeps no history. Use fromNewest()"
              .formatted(spec.group()));
    }
    return answered(
        "Starting group " + spec.group(),
        () -> broker.existing(spec.topic()).start(spec.group(), time));
  }

  @Override
  public <C> Optional<C> capability(Class<C> type) {
    return type == Growable.class ? growth.map(type::cast) : Transport.super.capability(type);
  }

  @Override
  public BrokerAdmin admin() {
    return new Admin();
  }

  private final class Admin implements BrokerAdmin {
    @Override
    public Optional<Growable> growable() {
      return growth;
    }

    @Override
    public Provisioning provide(TopicSpec spec, Mode mode) {
      return answered("Ensuring " + spec.topic(), () -> provided(spec, mode));
    }

    @Override
    public void useQueue(String topic, String group, String queue) {}

    @Override
    public List<String> topics() {
      return answered("Listing the topics", broker::topics);
    }

    @Override
    public Backlog backlog(String topic, String group) {
      String what = "Counting the backlog of " + topic + " for group " + group;
      return answered(what, () -> left(topic, group));
    }

    @Override
    public Fact<Boolean> hasMembers(String topic, String group) {
      return answered(
          "Looking up the members of group " + group,
          () -> {
            Group found = broker.existing(topic).groups.get(group);
            return Fact.of(found != null && found.hasMembers());
          });
    }

    @Override
    public List<String> groups(String topic) {
      return answered(
          "Listing the groups of " + topic,
          () -> broker.existing(topic).groups.keySet().stream().sorted().toList());
    }

    @Override
    public Optional<BacklogCursor> browse(String topic, String group) {
      return answered(
          "Reading the backlog of " + topic + " for group " + group,
          () -> {
            Topic found = broker.existing(topic);
            return Optional.ofNullable(found.groups.get(group))
                .map(one -> new MemoryCursor(found.lanes, one));
          });
    }
  }

  private Backlog left(String topic, String group) {
    Group found = broker.existing(topic).groups.get(group);
    if (found == null) {
      throw new TransportException(
          Verdict.REFUSED,
          "Group %s of topic %s does not exist on %s: ensure it, or let a member subscribe, first"
              .formatted(group, topic, broker));
    }
    return found.backlog(topic, group);
  }

  private Provisioning provided(TopicSpec spec, Mode mode) {
    checkNames(spec.topic(), "");
    spec.groups().forEach(group -> checkNames(spec.topic(), group));
    List<Part> parts = new ArrayList<>();
    Topic found = broker.find(spec.topic());
    String wanted = Plural.of(spec.lanes(), "lane");
    int lanes = found == null ? spec.lanes() : found.lanes.size();
    parts.add(
        found == null
            ? Part.absent(mode, "topic " + spec.topic(), wanted)
            : Part.compared("topic " + spec.topic(), wanted, Plural.of(lanes, "lane")));
    if (lanes == spec.lanes()) {
      for (String group : spec.groups()) {
        String what = "group %s of topic %s".formatted(group, spec.topic());
        boolean there = found != null && found.groups.containsKey(group);
        parts.add(there ? Part.compared(what, "kept", "kept") : Part.absent(mode, what, "kept"));
      }
      if (mode == Mode.MAKE) {
        make(spec);
      }
    }
    return new Provisioning(spec.topic(), lanes, parts);
  }

  private void make(TopicSpec spec) {
    if (broker.find(spec.topic()) == null) {
      broker.create(spec.topic(), spec.lanes());
    }
    spec.groups().forEach(group -> group(spec.topic(), group));
    ensured.add(spec);
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    CompletableFuture<Void> answers =
        CompletableFuture.allOf(inFlight.values().toArray(CompletableFuture[]::new));
    try {
      answers.get(config.confirmTimeout().toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException ended) {
      // The future of each send has its result.
    }
    dropMembers();
  }

  @Override
  public String toString() {
    return broker.address();
  }

  Set<BrokerLimits> limits() {
    return limits;
  }

  /** Whether a message reaches only the groups that exist when it is sent. */
  boolean keepsNoHistory() {
    return limits.contains(BrokerLimits.RABBITMQ);
  }

  private void checkNames(String topic, String group) {
    limits.forEach(real -> real.checkNames(topic, group));
    if (limits.isEmpty()) {
      warnings.checkNames(topic, group);
    }
  }

  LimitWarnings warnings() {
    return warnings;
  }

  /** Returns a group, creating it if necessary. The caller holds the broker's lock. */
  private Group group(String topic, String name) {
    checkNames(topic, name);
    Topic found = broker.existing(topic);
    // On RabbitMQ, the group of a replay is created before the first dead letter.
    if (keepsNoHistory() && !ReplayGroups.isOne(name)) {
      found.start(name, Optional.empty());
    }
    return found.group(name);
  }

  boolean isOf(InMemoryBroker other) {
    return broker == other;
  }

  boolean isCrashed() {
    return crashed;
  }

  void crash() {
    crashed = true;
    closed = true;
    dropMembers();
  }

  InMemoryBroker broker() {
    return broker;
  }

  Duration connectTimeout() {
    return config.connectTimeout();
  }

  ConsumingConnection consuming() {
    return consuming;
  }

  Membership join(Group group) {
    Membership member = new Membership(group, this, lease.toNanos());
    group.join(member);
    return member;
  }

  private void dropMembers() {
    broker.change(() -> broker.drop(member -> member.transport == this));
  }

  private <T> T answered(String what, Supplier<T> work) {
    return broker.answered(config.connectTimeout(), what, work);
  }
}
