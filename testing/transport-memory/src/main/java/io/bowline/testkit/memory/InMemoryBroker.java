// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.engine.Names;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import io.bowline.transport.Verdict;
import java.lang.invoke.MethodHandles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A broker in the memory of this JVM, for tests. {@code Bowline.connect("memory://tests")} connects
 * to {@code InMemoryBroker.named("tests")}, which can also cause faults and show the stored
 * messages.
 *
 * <p>It passes the same conformance tests as every transport: order in a lane, lanes shared by the
 * members of a group, and redelivery of released and unsettled messages. Results of sends are
 * delivered on a separate thread. Topics must be created. Thread-safe.
 *
 * <p>A member that does not poll for 10 s is removed; {@code memory://tests?lease.ms=500} changes
 * that time for the members of one transport.
 *
 * <p>With {@code memory://tests?limits=kafka}, a connection meets the default limits of that broker
 * on names and sizes, in place of {@link #MESSAGE_LIMIT}. The other values are {@code rabbitmq},
 * which also keeps messages only for existing groups, {@code rocketmq} and {@code all}.
 */
public final class InMemoryBroker {
  /**
   * The maximum number of messages in a lane. Beyond it, the oldest are deleted if all groups have
   * received them.
   */
  public static final int LANE_CAPACITY = 100_000;

  /** The default of {@link #limitMessages}, in bytes of body and headers. */
  public static final int MESSAGE_LIMIT = 4 * 1024 * 1024;

  private static final Map<String, InMemoryBroker> BROKERS_BY_NAME = new ConcurrentHashMap<>();

  static {
    // If core is a module, initializing Transports exports its engines to the class path.
    try {
      MethodHandles.lookup().ensureInitialized(Transports.class);
    } catch (IllegalAccessException impossible) {
      throw new LinkageError("Transports is not accessible", impossible);
    }
  }

  private final String name;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition stateChanged = lock.newCondition();
  private final Map<String, MemoryTopic> topics = new TreeMap<>();
  private final MemorySendProcessor sendProcessor = new MemorySendProcessor(this);
  private long stateChangeCount;
  private boolean paused;
  private boolean killed;

  private InMemoryBroker(String name) {
    this.name = name;
  }

  /**
   * Returns the broker with this name in this JVM, creating it on the first call.
   *
   * @throws IllegalArgumentException if the name is blank
   */
  public static InMemoryBroker named(String name) {
    return BROKERS_BY_NAME.computeIfAbsent(
        Names.required("broker name", name), InMemoryBroker::new);
  }

  /** The address for clients: {@code memory://name}. */
  public String address() {
    return "memory://" + name;
  }

  /** Stops answering until {@link #resume}: sends end as UNKNOWN, and are stored later. */
  public void pause() {
    changeAndSignal(() -> paused = true);
  }

  /** Continues after {@link #pause}. */
  public void resume() {
    changeAndSignal(() -> paused = false);
  }

  /**
   * Stops the broker like a crash: sends in flight end as UNKNOWN and members are removed. Stored
   * messages are kept.
   */
  public void kill() {
    changeAndSignal(() -> {
      killed = true;
      paused = false;
      sendProcessor.cutConnections();
      removeMembers(_ -> true);
    });
  }

  /** Restarts the broker after {@link #kill}. */
  public void start() {
    changeAndSignal(() -> killed = false);
  }

  /**
   * Fails the next sends without storing them; {@link Verdict#UNKNOWN} is like a connection that
   * failed before the message arrived.
   */
  public void failNext(int sends, Verdict verdict) {
    changeAndSignal(() -> sendProcessor.failNext(sends, verdict));
  }

  /**
   * Fails the sends that match as {@link Verdict#NOT_STORED}, like an offline topic or lane, until
   * the next call: {@code failMatching(message -> false)} ends it.
   */
  public void failMatching(Predicate<Outgoing> filter) {
    Objects.requireNonNull(filter, "which");
    changeAndSignal(() -> sendProcessor.failMatching(filter));
  }

  /**
   * Stores the next sends, but ends them as UNKNOWN, like a connection that failed before the
   * confirm.
   */
  public void cutAfterStoring(int sends) {
    changeAndSignal(() -> sendProcessor.storeNextWithoutConfirm(sends));
  }

  /** Refuses messages with more than this many bytes of body and headers. */
  public void limitMessages(int maxMessageBytes) {
    changeAndSignal(() -> sendProcessor.limitMessageSize(maxMessageBytes));
  }

  /** Deletes stored messages, so that no group receives them any more. */
  public int lose(String topic, Predicate<Outgoing> filter) {
    return withLock(() -> requireTopic(topic).deleteMatching(filter));
  }

  /**
   * Adds lanes until a topic has this many, as a broker's own tool would: unlike {@code
   * admin().grow}, without regard to the order of keys.
   */
  public void addLanes(String topic, int totalLanes) {
    changeAndSignal(() -> requireTopic(topic).growToLanes(totalLanes));
  }

  /**
   * Ends a client as if it had crashed: its members are removed, its sends end as UNKNOWN and its
   * polls fail.
   *
   * @throws IllegalArgumentException if it is not a transport of this broker
   */
  public void crash(Transport transport) {
    if (!(transport instanceof MemoryTransport client) || !client.isClientOf(this)) {
      throw new IllegalArgumentException("Not a transport of " + address() + ": " + transport);
    }
    client.crash();
  }

  /**
   * Removes all members of a group, as if their leases had expired. They join again when they poll.
   */
  public void expireMembers(String topic, String group) {
    changeAndSignal(() -> requireTopic(topic).getOrCreateGroup(group).removeMembers(_ -> true));
  }

  /** The stored messages of a topic, by lane, oldest first. */
  public List<Outgoing> stored(String topic) {
    return withLock(() -> {
      List<Outgoing> all = new ArrayList<>();
      requireTopic(topic).lanes.forEach(lane -> lane.forEach(kept -> all.add(kept.message())));
      return all;
    });
  }

  /** The number of messages of a topic that a group has not accepted. */
  public int unaccepted(String topic, String group) {
    return withLock(() ->
        requireTopic(topic).getOrCreateGroup(group).lanes.stream()
            .mapToInt(GroupLaneQueue::unacceptedCount)
            .sum());
  }

  @Override
  public String toString() {
    return address();
  }

  MemorySendProcessor sendProcessor() {
    return sendProcessor;
  }

  /** Whether the broker answers. Guarded by the lock. */
  boolean isReachable() {
    return !paused && !killed;
  }

  boolean isKilled() {
    return killed;
  }

  @Nullable MemoryTopic findTopic(String topic) {
    return topics.get(topic);
  }

  MemoryTopic requireTopic(String topic) {
    MemoryTopic found = topics.get(topic);
    if (found == null) {
      throw new TransportException(
          Verdict.REFUSED,
          "Topic "
              + topic
              + " does not exist on "
              + address()
              + ": ensure it first, in Spring Boot by bowline.topics");
    }
    return found;
  }

  List<String> topicNames() {
    return topics.keySet().stream().sorted().toList();
  }

  void createTopic(String topic, int lanes) {
    topics.put(topic, new MemoryTopic(lanes));
  }

  void removeMembers(Predicate<MemoryGroupMember> filter) {
    topics
        .values()
        .forEach(topic -> topic.groups.values().forEach(group -> group.removeMembers(filter)));
  }

  <T> T withLock(Supplier<T> work) {
    lock.lock();
    try {
      return work.get();
    } finally {
      lock.unlock();
    }
  }

  /** Changes the state and notifies waiting threads. */
  void changeAndSignal(Runnable work) {
    lock.lock();
    try {
      work.run();
      stateChangeCount++;
      stateChanged.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Waits for a change, at most this long. The caller holds the lock. */
  void awaitChange(long timeoutNanos) throws InterruptedException {
    long before = stateChangeCount;
    long left = timeoutNanos;
    while (stateChangeCount == before && left > 0) {
      left = stateChanged.awaitNanos(left);
    }
  }

  /**
   * Waits until the broker answers; returns false if it did not in time. The caller holds the lock.
   */
  boolean awaitReachable(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    boolean interrupted = false;
    while (!isReachable() && !interrupted && deadline - System.nanoTime() > 0) {
      try {
        awaitChange(deadline - System.nanoTime());
      } catch (InterruptedException _) {
        interrupted = true;
        Thread.currentThread().interrupt();
      }
    }
    return isReachable();
  }

  /** Runs an operation that must be answered within the connect timeout. */
  <T> T runWhenReachable(Duration timeout, String description, Supplier<T> work) {
    return withLock(() -> {
      if (!awaitReachable(timeout)) {
        throw new TransportException(
            Verdict.UNKNOWN,
            description
                + ": no answer from "
                + address()
                + " within "
                + timeout
                + "; is it running?");
      }
      return work.get();
    });
  }
}
