// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;

/**
 * The descriptions and settings of the topics of one audit or provisioning, and the cluster's
 * brokers. Immutable.
 */
public record PrefetchedTopics(
    PrefetchedAnswers<String, TopicDescription> descriptions,
    PrefetchedAnswers<String, TopicOrBrokerConfig> settings,
    PrefetchedAnswers<String, Collection<Node>> brokers) {

  /** Has no answers, so that everything is asked for when it is needed. */
  public static final PrefetchedTopics NONE =
      new PrefetchedTopics(
          PrefetchedAnswers.none(), PrefetchedAnswers.none(), PrefetchedAnswers.none());

  private static final String CLUSTER = "cluster";

  /** Describes these topics, and reads the settings of those that exist. Never throws. */
  public static PrefetchedTopics fetch(
      Supplier<Admin> admin, BatchedAdminLookups lookups, Set<String> topics, Duration timeout) {
    PrefetchedAnswers<String, TopicDescription> descriptions =
        PrefetchedAnswers.fetch(topics, timeout, lookups::topics);
    List<String> existing =
        topics.stream().filter(topic -> descriptions.valueOf(topic).isPresent()).toList();
    if (existing.isEmpty()) {
      return NONE;
    }
    return new PrefetchedTopics(
        descriptions,
        PrefetchedAnswers.fetch(existing, timeout, lookups::settings),
        PrefetchedAnswers.fetch(
            List.of(CLUSTER), timeout, _ -> _ -> admin.get().describeCluster().nodes()));
  }

  /** Returns the brokers, or asks for them if they were not prefetched. */
  public Future<Collection<Node>> getOrAskForBrokers(Supplier<Admin> admin) {
    return brokers.getOrAsk(CLUSTER, () -> admin.get().describeCluster().nodes());
  }
}
