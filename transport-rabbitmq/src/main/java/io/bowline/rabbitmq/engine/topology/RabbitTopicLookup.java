// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import io.bowline.engine.ParallelTasks;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RequestChannelPool;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.transport.Cluster;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads from the broker which topics exist and how many lanes they have: lane {@code i} exists if
 * the exchange {@code topic.lane-i} does. Caches existing topics only. Other records of the number
 * are worse: an error's text may change, a marker per bit always costs eleven queries, a message is
 * missing while another process reads it, and a queue of n messages cannot be filled atomically.
 * Thread-safe.
 */
public final class RabbitTopicLookup {
  private static final Logger log = LoggerFactory.getLogger(RabbitTopicLookup.class);
  private static final int MAX_CACHED_TOPICS = 10_000;

  private final RequestChannelPool requests;
  private final RabbitSettings settings;
  private final Map<String, TopicLayout> cachedTopics = new ConcurrentHashMap<>();

  /**
   * The type of an exchange is read only where tags are used, since the broker logs each such
   * request as an error.
   */
  private final Map<String, ExchangeType> cachedExchangeTypes = new ConcurrentHashMap<>();

  /** The number of lanes that each topic had last. It only says which markers to ask for first. */
  private final Map<String, Integer> expectedLaneCounts = new ConcurrentHashMap<>();

  /** The topics that were read for the consumers of a running start. */
  private final Map<String, TopicLayout> layoutsForStart = new ConcurrentHashMap<>();

  /**
   * An existing topic.
   *
   * @param lanes the number of lanes
   * @param createdByBowline whether Bowline created it, so that every lane has its own routing key
   * @param queue the existing queue that the topic stands for, or null if it is an exchange
   */
  public record TopicLayout(int lanes, boolean createdByBowline, @Nullable String queue) {
    public TopicLayout(int lanes, boolean createdByBowline) {
      this(lanes, createdByBowline, null);
    }

    static TopicLayout ofQueue(String queue) {
      return new TopicLayout(1, false, queue);
    }
  }

  public RabbitTopicLookup(RequestChannelPool requests, RabbitSettings settings) {
    this.requests = requests;
    this.settings = settings;
  }

  /**
   * The cached topic, or else the broker's answer.
   *
   * @throws TransportException REFUSED if there is no such exchange, UNKNOWN if no answer arrived
   */
  public TopicLayout findTopic(String topic) {
    TopicLayout known = cachedTopic(topic);
    return known == null ? reloadTopic(topic) : known;
  }

  /** Reads a topic from the broker, not from the cache, since it may have been created again. */
  public TopicLayout reloadTopic(String topic) {
    RabbitNames.requireValidNames(topic, "");
    return withChannel("find topic " + topic, channels -> loadAndCache(topic, channels));
  }

  /** As {@link #reloadTopic}, unless the topic was read for the start that is running. */
  public TopicLayout reloadUnlessReadAhead(String topic) {
    TopicLayout known = layoutsForStart.get(topic);
    return known == null ? reloadTopic(topic) : cache(topic, known);
  }

  /** Whether the topic was read for the start that is running. */
  public boolean isReadAhead(String topic) {
    return layoutsForStart.containsKey(topic);
  }

  /**
   * Reads together those of these topics that Bowline has created, and keeps the answers while the
   * task runs. A consumer of any other topic asks by itself, and so gets its own error.
   */
  public void readAheadDuring(Set<String> topics, Runnable starts) {
    try {
      tryReadAhead(topics);
      starts.run();
    } finally {
      layoutsForStart.keySet().removeAll(topics);
    }
  }

  private void tryReadAhead(Set<String> topics) {
    try {
      ParallelTasks.runConcurrently(List.copyOf(topics), this::readAhead);
    } catch (TransportException | IllegalArgumentException failure) {
      log.debug("Each consumer asks for its own topic", failure);
    }
  }

  private void readAhead(String topic) {
    RabbitNames.requireValidNames(topic, "");
    if (settings.queueMapping().queueOfTopic(topic).isEmpty()) {
      withChannel(
              "find topic " + topic,
              channels ->
                  exchangeExists(channels, topic)
                      ? Optional.of(readTopic(channels, topic))
                      : Optional.<TopicLayout>empty())
          .filter(TopicLayout::createdByBowline)
          .ifPresent(found -> layoutsForStart.put(topic, found));
    }
  }

  /** Notes the lanes of a topic, so that the next look-up can confirm them with two requests. */
  public void expectLayout(String topic, TopicLayout layout) {
    if (expectedLaneCounts.size() >= MAX_CACHED_TOPICS) {
      expectedLaneCounts.clear();
    }
    if (layout.createdByBowline()) {
      expectedLaneCounts.put(topic, layout.lanes());
    }
  }

  /** Reads a topic from the broker on these channels, and updates the cache. */
  private TopicLayout loadAndCache(String topic, AmqpChannels channels) {
    TopicLayout found;
    try {
      found = requireTopic(topic, channels);
    } catch (TransportException e) {
      if (e.verdict() == Verdict.REFUSED) {
        evictFromCache(topic);
      }
      throw e;
    }
    return cache(topic, found);
  }

  private TopicLayout cache(String topic, TopicLayout found) {
    if (cachedTopics.size() >= MAX_CACHED_TOPICS) {
      cachedTopics.clear();
      cachedExchangeTypes.clear();
    }
    cachedTopics.put(topic, found);
    return found;
  }

  private TopicLayout requireTopic(String topic, AmqpChannels channels) {
    Optional<UserNamedQueue> queue =
        settings.queueMapping().queueOfTopic(topic).map(UserNamedQueue::new);
    if (queue.isPresent()) {
      queue.get().requireExists(channels);
      if (cachedTopic(topic) == null) {
        queue.get().logSendingLimitations(topic);
      }
      return TopicLayout.ofQueue(queue.get().name());
    }
    if (exchangeExists(channels, topic)) {
      return readTopic(channels, topic);
    }
    if (settings.queueMapping().groupOf(topic, topic).isEmpty()) {
      throw missingTopicFailure(topic);
    }
    new UserNamedQueue(topic).requireExists(channels); // a queue consumed under its own name
    return TopicLayout.ofQueue(topic);
  }

  /**
   * Identifies the cluster by its virtual host and its name. A name such as rabbit@host identifies
   * only one node, since each node reports its own until the cluster is given a name.
   */
  public Cluster cluster() {
    String name = withChannel("name its cluster", AmqpChannels::clusterName);
    Set<String> ids = name.isEmpty() ? Set.of() : Set.of(name);
    return new Cluster(
        settings.vhost().equals("/") ? "" : settings.vhost(),
        name.contains("@") ? Set.of() : ids,
        ids);
  }

  /** The size limit that the address configures, since AMQP does not report that of the broker. */
  public int maxMessageBytes() {
    return settings.maxMessageBytes();
  }

  /** The cached topic, or null. */
  public @Nullable TopicLayout cachedTopic(String topic) {
    return cachedTopics.get(topic);
  }

  /** Removes a topic from the cache. */
  public void evictFromCache(String topic) {
    cachedTopics.remove(topic);
    layoutsForStart.remove(topic);
    cachedExchangeTypes.remove(topic);
  }

  /** The cached type of an exchange, or null. */
  public @Nullable ExchangeType cachedExchangeType(String topic) {
    return cachedExchangeTypes.get(topic);
  }

  /** Asks the broker for the type of an exchange that exists. */
  public ExchangeType loadExchangeType(String topic) {
    ExchangeType type =
        withChannel(
            "read exchange " + topic, channels -> ExchangeType.readFromBroker(channels, topic));
    cachedExchangeTypes.put(topic, type);
    return type;
  }

  /** Runs requests on a channel of the consuming connection, which no alarm blocks. */
  public <T> T withChannel(String operation, Function<AmqpChannels, T> action) {
    return requests.withChannel(operation, action);
  }

  /** Sends one request, as {@link AmqpChannels#runRequest} does. */
  public void runRequest(String operation, AmqpChannels.ChannelRequest request) {
    withChannel(
        operation,
        channels -> {
          channels.runRequest(operation, request);
          return true;
        });
  }

  /** The lanes of a topic whose exchange exists. */
  public TopicLayout readTopic(AmqpChannels channels, String topic) {
    if (!exchangeExists(channels, RabbitNames.laneCountGuardExchange(topic))) {
      return new TopicLayout(settings.foreignExchangeLanes(), false);
    }
    IntPredicate laneExists =
        lane -> exchangeExists(channels, RabbitNames.laneMarkerExchange(topic, lane));
    int expected = expectedLaneCounts.getOrDefault(topic, 0);
    boolean isAsExpected =
        expected > 0 && laneExists.test(expected - 1) && !laneExists.test(expected);
    TopicLayout found = new TopicLayout(isAsExpected ? expected : countLanes(laneExists), true);
    expectLayout(topic, found);
    return found;
  }

  public boolean exchangeExists(AmqpChannels channels, String exchange) {
    return channels.exists(
        "look for exchange " + exchange, channel -> channel.exchangeDeclarePassive(exchange));
  }

  /** Finds the number of lanes, which have no gaps, by doubling and then halving. */
  static int countLanes(IntPredicate laneExists) {
    int known = 0;
    int missing = 1;
    while (missing <= TopicSpec.MAX_LANES && laneExists.test(missing - 1)) {
      known = missing;
      missing *= 2;
    }
    missing = Math.min(missing, TopicSpec.MAX_LANES + 1);
    while (missing - known > 1) {
      int middle = (known + missing) >>> 1;
      if (laneExists.test(middle - 1)) {
        known = middle;
      } else {
        missing = middle;
      }
    }
    return Math.max(1, known);
  }

  private TransportException missingTopicFailure(String topic) {
    return new TransportException(
        Verdict.REFUSED,
        "Topic '%s': no exchange of that name in virtual host %s of %s. If the broker has lost it, restart the services that create it, receivers first. Otherwise create it by bowline.create-topics=always or bowline.topics in Spring Boot, bowline ensure ADDRESS TOPIC, or admin().ensure(…)"
                .formatted(topic, settings.vhost(), settings.hostsWithPorts())
            + ", or declare the exchange yourself. For an existing queue, add queue.TOPIC=QUEUE to"
            + " the address for sending, and queue.TOPIC/GROUP=QUEUE for consuming");
  }
}
