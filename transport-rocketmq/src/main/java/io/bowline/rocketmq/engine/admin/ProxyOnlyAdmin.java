// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.TopicAudit;
import io.bowline.rocketmq.engine.audit.RocketBrokerChecks;
import io.bowline.rocketmq.engine.audit.RocketTopicBrokers;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.group.RetryAndLossMailbox;
import io.bowline.rocketmq.engine.group.RocketGroupMember;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
import io.bowline.transport.Backlog;
import io.bowline.transport.Cluster;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The admin without the address of a name server: topics and groups are created elsewhere.
 * Thread-safe.
 */
final class ProxyOnlyAdmin implements RocketTopicAdmin {

  private final RocketSettings settings;

  ProxyOnlyAdmin(RocketSettings settings) {
    this.settings = settings;
  }

  @Override
  public OptionalInt storedLaneCount(String topic) {
    return OptionalInt.empty();
  }

  @Override
  public Predicate<String> prepareGroup(String topic, String group) {
    return _ -> true;
  }

  @Override
  public boolean storeGroupStart(String topic, String group, Optional<Instant> startTime) {
    throw new TransportException(
        Verdict.REFUSED,
        "The proxy at %s cannot choose where group %s of topic %s starts: add namesrv=host:9876 to the address"
            .formatted(settings.endpoints(), group, topic));
  }

  @Override
  public void startRetryAndLossMonitor(
      RocketGroupMember member, RocketMessageConverter messages, RetryAndLossMailbox news) {
    // Nothing can be watched without a name server; prepareGroup has warned about that.
  }

  @Override
  public Provisioning provide(TopicSpec topic, Mode mode) {
    throw new TransportException(
        Verdict.REFUSED,
        "Topic '%s' cannot be created or described by the proxy at %s: add namesrv=host:9876 to the address"
            .formatted(topic.topic(), settings.endpoints()));
  }

  @Override
  public List<String> topics() {
    throw new TransportException(
        Verdict.REFUSED,
        "The proxy at %s cannot list topics: add namesrv=host:9876 to the address"
            .formatted(settings.endpoints()));
  }

  @Override
  public List<String> groups(String topic) {
    throw new TransportException(
        Verdict.REFUSED,
        "The proxy at %s cannot list the groups of topic %s: add namesrv=host:9876 to the address"
            .formatted(settings.endpoints(), topic));
  }

  @Override
  public Backlog backlog(String topic, String group) {
    throw new TransportException(
        Verdict.REFUSED,
        "The backlog of topic '%s' for group '%s' cannot be read from the proxy at %s: add"
                .formatted(topic, group, settings.endpoints())
            + " namesrv=host:9876 to the address");
  }

  @Override
  public Optional<Cluster> cluster() {
    return Optional.of(new Cluster(settings.namespace(), Set.of(), Set.of()));
  }

  @Override
  public TopicAudit audit(String topic) {
    Fact<RocketTopicBrokers> brokers =
        Fact.unknown("the proxy does not report it", "add namesrv=host:9876 to the address");
    return new TopicAudit(
        topic,
        Durability.UNVERIFIED,
        Fact.unknown("the proxy does not report it", "add namesrv=host:9876 to the address"),
        new RocketBrokerChecks(topic, brokers).checkAll());
  }

  @Override
  public void close() {
    // This admin has no connections to close.
  }
}
