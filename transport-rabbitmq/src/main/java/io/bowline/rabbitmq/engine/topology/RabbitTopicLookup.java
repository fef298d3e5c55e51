// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RequestChannelPool;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.transport.Cluster;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the broker which topics exist and how many lanes they have: lane {@code i} exists if
 * the exchange {@code topic.lane-i} does. Caches existing topics only. Other records of the number
 * are worse: an error's text may change, a marker per bit always costs eleven queries, a message is
 * missing while another process reads it, and a queue of n messages cannot be filled atomically.
 * Thread-safe.
 */
public final class RabbitTopicLookup {
  private static final int MAX_CACHED_TOPICS = 10_000;

  private final RequestChannelPool requests;
  private final RabbitSettings settings;
  private final Map<String, TopicLayout> cachedTopics = new ConcurrentHashMap<>();

  /**
   * The type of an exchange is read only where tags are used, since the broker logs each such
   * request as an error.
   */
  private final Map<String, ExchangeType> cachedExchangeTypes = new ConcurrentHashMap<>();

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
    return new TopicLayout(
        countLanes(lane -> exchangeExists(channels, RabbitNames.laneMarkerExchange(topic, lane))),
        true);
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
