// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import apache.rocketmq.v2.MessageQueue;
import apache.rocketmq.v2.MessageType;
import apache.rocketmq.v2.Permission;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The masters of a topic, as a proxy reports them. Immutable.
 *
 * @param proxiesByMaster the proxy of each master, by the master's name
 * @param readableQueues a queue of each master that can be read; a receive from it reads all its
 *     queues
 * @param ordered false for a NORMAL topic, whose messages may go to any queue
 */
public record ProxyTopicRoute(
    Map<String, ProxyAddress> proxiesByMaster,
    Map<String, MessageQueue> readableQueues,
    QueueLayout writableQueues,
    boolean ordered) {
  private static final int MASTER_BROKER_ID = 0;

  public static ProxyTopicRoute of(List<MessageQueue> queues) {
    Map<String, ProxyAddress> proxies = new HashMap<>();
    Map<String, MessageQueue> readable = new HashMap<>();
    Map<String, Integer> writable = new LinkedHashMap<>();
    boolean ordered = true;
    for (MessageQueue queue : queues) {
      if (queue.getBroker().getId() != MASTER_BROKER_ID) {
        continue;
      }
      String master = queue.getBroker().getName();
      Permission permission = queue.getPermission();
      proxies.computeIfAbsent(master, _ -> ProxyAddress.of(queue));
      if (permission == Permission.READ || permission == Permission.READ_WRITE) {
        readable.putIfAbsent(master, queue);
      }
      if (permission == Permission.WRITE || permission == Permission.READ_WRITE) {
        writable.merge(master, 1, Integer::sum);
      }
      ordered &= !queue.getAcceptMessageTypesList().equals(List.of(MessageType.NORMAL));
    }
    boolean local = Set.copyOf(proxies.values()).size() > 1;
    return new ProxyTopicRoute(proxies, readable, new QueueLayout(writable, local), ordered);
  }
}
