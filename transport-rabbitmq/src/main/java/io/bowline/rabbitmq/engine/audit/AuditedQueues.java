// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.audit.Fact;
import io.bowline.rabbitmq.engine.audit.ManagementApi.ListedQueue;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The queues that one audit judges, by their role. The settings of each role are read apart, since
 * those of a new temporary queue may be unreadable.
 *
 * @param own those that the audited service relies on
 * @param others the remaining queues of the topic
 * @param deadLetters those to which the broker dead-letters from the own ones, also in several
 *     steps
 * @param temporary the names of all exclusive and auto-delete queues
 */
record AuditedQueues(
    Fact<List<RabbitQueueInfo>> own,
    Fact<List<RabbitQueueInfo>> others,
    Fact<List<RabbitQueueInfo>> deadLetters,
    Set<String> temporary) {

  /**
   * Reads the queues of a topic for a service with these groups, or with unknown ones if none is
   * named.
   */
  static Fact<AuditedQueues> read(
      ManagementApi api,
      String topic,
      List<String> groups,
      QueueMapping mapping,
      RabbitRoutingChecks routing) {
    return api.listQueues(topic)
        .then(all -> {
          List<ListedQueue> ofTopic = all.stream().filter(ListedQueue::wanted).toList();
          List<ListedQueue> own = selectOwn(ofTopic, topic, groups, mapping);
          Fact<List<RabbitQueueInfo>> settings = api.readSettings(own);
          return Fact.of(
              new AuditedQueues(
                  settings,
                  api.readSettings(ofTopic.stream().filter(queue -> !own.contains(queue)).toList()),
                  readDeadLetterQueues(api, settings.value().orElse(List.of()), routing),
                  all.stream()
                      .filter(ListedQueue::isTemporary)
                      .map(ListedQueue::name)
                      .collect(Collectors.toSet())));
        });
  }

  private static List<ListedQueue> selectOwn(
      List<ListedQueue> queues, String topic, List<String> groups, QueueMapping mapping) {
    List<ListedQueue> ofGroups = new ArrayList<>();
    for (ListedQueue queue : queues) {
      String group = RabbitNames.groupOf(topic, queue.name());
      boolean isLane = !group.equals(queue.name());
      if (mapping.isMappedToTopic(topic, queue.name())
          || (isLane && (!queue.isTemporary() || groups.contains(group)))) {
        ofGroups.add(queue);
      }
    }
    // If no group has a queue, as on an existing dead-letter exchange, the others hold the only
    // copy.
    return groups.isEmpty() || ofGroups.isEmpty()
        ? queues.stream().filter(queue -> !queue.isTemporary() || ofGroups.contains(queue)).toList()
        : ofGroups;
  }

  private static Fact<List<RabbitQueueInfo>> readDeadLetterQueues(
      ManagementApi api, List<RabbitQueueInfo> own, RabbitRoutingChecks routing) {
    List<RabbitQueueInfo> found = new ArrayList<>();
    Set<String> visited = new HashSet<>();
    List<RabbitQueueInfo> sources = own;
    while (!sources.isEmpty()) {
      Set<String> targets = new HashSet<>();
      for (RabbitQueueInfo source : sources) {
        visited.add(source.name());
        targets.addAll(routing.deadLetterQueuesOf(source));
      }
      targets.removeAll(visited);
      Fact<List<RabbitQueueInfo>> next = api.findQueues(targets).then(api::readSettings);
      if (next.value().isEmpty()) {
        return next;
      }
      sources = next.value().get();
      found.addAll(sources);
    }
    return Fact.of(found);
  }
}
