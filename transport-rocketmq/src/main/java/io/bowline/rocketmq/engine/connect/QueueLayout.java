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
 * @param queues their number by the name of their master, in the order of the route
 * @param local whether each master has its own proxy. Then the client selects the master of a
 *     message; otherwise the proxy does, whatever the client asks for
 */
public record QueueLayout(Map<String, Integer> queues, boolean local) {
  public static final QueueLayout NONE = new QueueLayout(Map.of(), false);

  private static final String LOCAL = "local;";
  private static final Pattern MASTER = Pattern.compile("([^;]+):([1-9]\\d{0,5})");

  /** Reads what {@link #toString} wrote. */
  public static QueueLayout parse(String text) {
    Map<String, Integer> queues = new LinkedHashMap<>();
    MASTER
        .matcher(text)
        .results()
        .forEach(each -> queues.put(each.group(1), Integer.parseInt(each.group(2))));
    return new QueueLayout(queues, text.startsWith(LOCAL));
  }

  /** The masters of this layout that are not among the given ones. */
  public List<String> without(Collection<String> present) {
    return queues.keySet().stream().filter(name -> !present.contains(name)).sorted().toList();
  }

  /** The master to whose proxy RocketMQ's own client sends a message group. */
  public String masterOf(String group) {
    long hash = Hashing.sipHash24().hashBytes(group.getBytes(UTF_8)).asLong();
    return queueAt(queues, Math.floorMod(hash, size())).master;
  }

  /** Whether a message group reaches the same queue in the given layout as in this one. */
  public boolean keeps(String group, QueueLayout present) {
    if (local) {
      return present.queues.containsKey(masterOf(group));
    }
    return queues.equals(present.queues)
        || (!present.queues.isEmpty()
            && selectedByProxy(group).equals(present.selectedByProxy(group)));
  }

  /** Selects the queue of a message group as the proxy's SendMessageQueueSelector does. */
  private Queue selectedByProxy(String group) {
    return queueAt(new TreeMap<>(queues), Hashing.consistentHash(group.hashCode(), size()));
  }

  private int size() {
    return queues.values().stream().mapToInt(Integer::intValue).sum();
  }

  private record Queue(String master, int number) {}

  private static Queue queueAt(Map<String, Integer> masters, int index) {
    int left = index;
    for (Map.Entry<String, Integer> master : masters.entrySet()) {
      if (left < master.getValue()) {
        return new Queue(master.getKey(), left);
      }
      left -= master.getValue();
    }
    throw new IllegalArgumentException("No queue " + index + " in " + masters);
  }

  /** The stored form: {@code broker-a:8;broker-b:8}, after {@code local;} for local proxies. */
  @Override
  public String toString() {
    return queues.entrySet().stream()
        .map(each -> each.getKey() + ":" + each.getValue())
        .collect(Collectors.joining(";", local ? LOCAL : "", ""));
  }
}
