// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.rocketmq.shaded.com.google.common.hash.Hashing;

/**
 * The writable queues of a topic, over which message groups are hashed. Pure and immutable.
 *
 * @param queuesByMaster their number by the name of their master, in the order of the route
 * @param hasProxyPerMaster whether each master has its own proxy. Then the client selects the
 *     master of a message; otherwise the proxy does, whatever the client asks for
 */
public record QueueLayout(Map<String, Integer> queuesByMaster, boolean hasProxyPerMaster) {
  public static final QueueLayout NONE = new QueueLayout(Map.of(), false);

  private static final String PROXY_PER_MASTER_PREFIX = "local;";
  private static final Pattern MASTER_QUEUE_COUNT_PATTERN =
      Pattern.compile("([^;]+):([1-9]\\d{0,5})");

  /** Reads what {@link #toString} wrote. */
  public static QueueLayout parse(String text) {
    Map<String, Integer> queues = new LinkedHashMap<>();
    MASTER_QUEUE_COUNT_PATTERN
        .matcher(text)
        .results()
        .forEach(each -> queues.put(each.group(1), Integer.parseInt(each.group(2))));
    return new QueueLayout(queues, text.startsWith(PROXY_PER_MASTER_PREFIX));
  }

  /** The masters of this layout that are not among the given ones. */
  public List<String> mastersMissingFrom(Collection<String> presentMasters) {
    return queuesByMaster.keySet().stream()
        .filter(name -> !presentMasters.contains(name))
        .sorted()
        .toList();
  }

  /** The master to whose proxy RocketMQ's own client sends a message group. */
  public String masterOf(String messageGroup) {
    long hash = Hashing.sipHash24().hashBytes(messageGroup.getBytes(UTF_8)).asLong();
    return queueAt(queuesByMaster, Math.floorMod(hash, queueCount())).master;
  }

  /** Whether a message group reaches the same queue in the given layout as in this one. */
  public boolean mapsToSameQueue(String messageGroup, QueueLayout present) {
    if (hasProxyPerMaster) {
      return present.queuesByMaster.containsKey(masterOf(messageGroup));
    }
    return queuesByMaster.equals(present.queuesByMaster)
        || (!present.queuesByMaster.isEmpty()
            && queueSelectedByProxy(messageGroup)
                .equals(present.queueSelectedByProxy(messageGroup)));
  }

  /** Selects the queue of a message group as the proxy's SendMessageQueueSelector does. */
  private MasterQueue queueSelectedByProxy(String messageGroup) {
    return queueAt(
        new TreeMap<>(queuesByMaster),
        Hashing.consistentHash(messageGroup.hashCode(), queueCount()));
  }

  public int queueCount() {
    return queuesByMaster.values().stream().mapToInt(Integer::intValue).sum();
  }

  private record MasterQueue(String master, int number) {}

  private static MasterQueue queueAt(Map<String, Integer> masters, int index) {
    int left = index;
    for (Map.Entry<String, Integer> master : masters.entrySet()) {
      if (left < master.getValue()) {
        return new MasterQueue(master.getKey(), left);
      }
      left -= master.getValue();
    }
    throw new IllegalArgumentException("No queue " + index + " in " + masters);
  }

  /** The stored form: {@code broker-a:8;broker-b:8}, after {@code local;} for local proxies. */
  @Override
  public String toString() {
    return queuesByMaster.entrySet().stream()
        .map(each -> each.getKey() + ":" + each.getValue())
        .collect(Collectors.joining(";", hasProxyPerMaster ? PROXY_PER_MASTER_PREFIX : "", ""));
  }
}
