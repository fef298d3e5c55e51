// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.admin;

import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.rabbitmq.engine.audit.RabbitAudit;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.GroupRoutingCheck;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The {@linkplain BatchingAdmin#openBatch batch} of RabbitMQ. AMQP cannot ask for several topics
 * together, so it reads the lanes of each topic once, and the lists of the management API. It
 * offers only what an audit and a provisioning call. Confined to one thread.
 */
final class RabbitAdminBatch implements BrokerAdmin, GroupRoutingCheck {
  private final RabbitAdmin single;
  private final RabbitTopicLookup topics;
  private final RabbitAudit audit;
  private final Map<String, TopicLayout> layoutsOfExistingTopics = new HashMap<>();

  RabbitAdminBatch(RabbitAdmin single, RabbitTopicLookup topics, RabbitAudit audit) {
    this.single = single;
    this.topics = topics;
    this.audit = audit;
  }

  @Override
  public Provisioning provide(TopicSpec spec, Mode mode) {
    return provide(spec, TopicStorage.defaults(), mode);
  }

  @Override
  public Provisioning provide(TopicSpec spec, TopicStorage storage, Mode mode) {
    return single.provide(spec, storage, mode, layoutsOfExistingTopics);
  }

  @Override
  public Backlog backlog(String topic, String group) {
    return single.countBacklog(topic, group, audit);
  }

  @Override
  public TopicAudit audit(String topic) {
    return auditForGroups(topic, List.of());
  }

  @Override
  public TopicAudit auditForGroups(String topic, List<String> groups) {
    return audit.auditTopic(
        topic, layoutsOfExistingTopics.computeIfAbsent(topic, topics::reloadTopic), groups);
  }

  @Override
  public Optional<Finding> findRoutingProblem(Finding.Check check, String topic, String group) {
    return audit.findRoutingProblem(check, topic, group);
  }

  @Override
  public boolean needsWatermarkTopic(String topic) {
    return single.needsWatermarkTopic(topic);
  }
}
