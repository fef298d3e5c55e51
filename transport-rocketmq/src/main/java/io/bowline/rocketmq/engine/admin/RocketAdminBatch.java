// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.audit.TopicAudit;
import io.bowline.rocketmq.engine.audit.RocketAudit;
import io.bowline.rocketmq.engine.broker.BrokerDescriptions;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.engine.BatchingAdmin;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * The {@linkplain BatchingAdmin#openBatch batch} of RocketMQ. Its brokers describe one topic at a
 * time, so it reads each description once, and counts each backlog once for both checks of an
 * audit. It offers only what an audit and a provisioning call. Confined to one thread.
 */
final class RocketAdminBatch implements BrokerAdmin {
  private final RocketAdmin single;
  private final DefaultMQAdminExt client;
  private final RocketAudit audit;
  private final Map<List<String>, Backlog> backlogsByTopicAndGroup = new HashMap<>();
  private BrokerDescriptions descriptions;

  RocketAdminBatch(RocketAdmin single, DefaultMQAdminExt client, BrokerDescriptions descriptions) {
    this.single = single;
    this.client = client;
    this.descriptions = descriptions;
    audit = new RocketAudit(client, descriptions);
  }

  @Override
  public Provisioning provide(TopicSpec spec, Mode mode) {
    BrokerDescriptions beforeChange = descriptions;
    if (mode == Mode.MAKE) {
      descriptions = new BrokerDescriptions(client);
    }
    return single.provide(spec, mode, beforeChange);
  }

  @Override
  public Backlog backlog(String topic, String group) {
    return backlogsByTopicAndGroup.computeIfAbsent(
        List.of(topic, group), _ -> single.backlog(topic, group));
  }

  @Override
  public TopicAudit audit(String topic) {
    return single.auditTopic(topic, audit);
  }
}
