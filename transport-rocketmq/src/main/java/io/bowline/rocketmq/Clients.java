// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.AbstractSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.TransactionChecker;
import org.apache.rocketmq.client.java.impl.ClientImpl;
import org.jspecify.annotations.Nullable;

/**
 * Builds and starts the client's producers and consumers. It uses the client's own builders or, if
 * certificates are verified, assembles the parts itself, because a builder starts its result before
 * it could get {@linkplain VerifiedChannels verified channels}. Thread-safe.
 */
final class Clients {
  private static final String PRODUCER =
      "org.apache.rocketmq.client.java.impl.producer.ProducerImpl";
  private static final String CONSUMER =
      "org.apache.rocketmq.client.java.impl.consumer.SimpleConsumerImpl";

  private final ClientServiceProvider builders;
  private final @Nullable VerifiedChannels channels;

  Clients(ClientServiceProvider builders, @Nullable VerifiedChannels channels) {
    this.builders = builders;
    this.channels = channels;
  }

  /** A producer that never retries by itself, and loads the routes of these topics. */
  Producer producer(ClientConfiguration configuration, String... topics) throws ClientException {
    if (channels == null) {
      return builders
          .newProducerBuilder()
          .setClientConfiguration(configuration)
          .setTopics(topics)
          .setMaxAttempts(1)
          .build();
    }
    Set<String> known = ConcurrentHashMap.newKeySet();
    known.addAll(Set.of(topics));
    return (Producer) started(madeProducer(configuration, known));
  }

  /**
   * A producer for all topics, which announces none. The client announces each topic that it ever
   * tried, and a proxy refuses the whole session if one of them is not permitted. Only
   * transactional messages need the announcement.
   */
  Producer sender(ClientConfiguration configuration) throws ClientException {
    ClientImpl made;
    try {
      made = madeProducer(configuration, new NoTopics());
    } catch (TransportException otherClient) {
      return producer(configuration);
    }
    return (Producer) started(made);
  }

  /** Stays empty. */
  private static final class NoTopics extends AbstractSet<String> {
    @Override
    public boolean add(String topic) {
      return false;
    }

    @Override
    public Iterator<String> iterator() {
      return Collections.emptyIterator();
    }

    @Override
    public int size() {
      return 0;
    }
  }

  private static ClientImpl madeProducer(ClientConfiguration configuration, Set<String> topics) {
    Class<?>[] types = {ClientConfiguration.class, Set.class, int.class, TransactionChecker.class};
    return made(PRODUCER, types, configuration, topics, 1, null);
  }

  /** A member of a group that reads one topic; a receive waits this long. */
  SimpleConsumer consumer(
      ClientConfiguration configuration,
      String group,
      String topic,
      FilterExpression tags,
      Duration await)
      throws ClientException {
    Map<String, FilterExpression> topics = new ConcurrentHashMap<>();
    topics.put(topic, tags);
    if (channels == null) {
      return builders
          .newSimpleConsumerBuilder()
          .setClientConfiguration(configuration)
          .setConsumerGroup(group)
          .setAwaitDuration(await)
          .setSubscriptionExpressions(topics)
          .build();
    }
    Class<?>[] types = {ClientConfiguration.class, String.class, Duration.class, Map.class};
    return (SimpleConsumer) started(made(CONSUMER, types, configuration, group, await, topics));
  }

  private ClientImpl started(ClientImpl client) {
    if (channels != null) {
      channels.give(client);
    }
    client.startAsync().awaitRunning();
    return client;
  }

  private static ClientImpl made(String type, Class<?>[] types, @Nullable Object... arguments) {
    try {
      Constructor<?> constructor = Class.forName(type).getDeclaredConstructor(types);
      constructor.setAccessible(true);
      return (ClientImpl) constructor.newInstance(arguments);
    } catch (InvocationTargetException e) {
      throw new IllegalStateException("RocketMQ's client cannot be created: " + e.getCause(), e);
    } catch (ReflectiveOperationException | RuntimeException e) {
      throw new TransportException(Verdict.REFUSED, VerifiedChannels.OTHER_CLIENT, e);
    }
  }
}
