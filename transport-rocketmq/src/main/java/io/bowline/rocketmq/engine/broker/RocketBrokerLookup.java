// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.apache.rocketmq.remoting.protocol.body.ClusterInfo;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.jspecify.annotations.Nullable;

/** Looks up RocketMQ's brokers and their masters at a name server. */
public final class RocketBrokerLookup {
  /** How long a request of the internal API waits for its answer. */
  public static final long REQUEST_TIMEOUT_MILLIS = 5_000;

  private RocketBrokerLookup() {}

  /** The client's internal API, for requests that the admin does not offer. */
  public static MQClientAPIImpl internalApi(DefaultMQAdminExt admin) {
    return admin.getDefaultMQAdminExtImpl().getMqClientInstance().getMQClientAPIImpl();
  }

  /** Asks a name server; empty if it answers with the code for a missing entry. */
  static <T> Optional<T> lookUpOptional(int notFoundCode, Callable<T> request) throws Exception {
    try {
      return Optional.ofNullable(request.call());
    } catch (MQClientException e) {
      if (e.getResponseCode() == notFoundCode) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** The brokers that hold a topic; none if there is no such topic. */
  public static Collection<BrokerData> brokersOfTopic(DefaultMQAdminExt admin, String topic)
      throws Exception {
    return lookUpOptional(
            ResponseCode.TOPIC_NOT_EXIST, () -> admin.examineTopicRouteInfo(topic).getBrokerDatas())
        .orElse(List.of());
  }

  /**
   * The masters of a cluster.
   *
   * @param name the cluster's name; not needed if there is only one
   */
  public static Set<String> mastersOfCluster(DefaultMQAdminExt admin, Optional<String> name)
      throws Exception {
    ClusterInfo info = admin.examineBrokerClusterInfo();
    Map<String, Set<String>> clusters = info.getClusterAddrTable();
    String cluster = name.orElseGet(() -> requireSingleCluster(clusters.keySet()));
    Set<String> masters = new LinkedHashSet<>();
    for (String broker : clusters.getOrDefault(cluster, Set.of())) {
      masters.add(requireMaster(info.getBrokerAddrTable().get(broker)));
    }
    if (masters.isEmpty()) {
      throw new TransportException(
          Verdict.UNKNOWN, "No broker of cluster " + cluster + " is known to the name server");
    }
    return masters;
  }

  /**
   * The masters of these brokers, without brokers that have no master at present, whose replicas
   * can only be read.
   *
   * @throws TransportException UNKNOWN if none has a master
   */
  public static Set<String> availableMasters(Collection<BrokerData> brokers) {
    Set<String> masters = new LinkedHashSet<>();
    for (BrokerData broker : brokers) {
      String master = broker.getBrokerAddrs().get(MixAll.MASTER_ID);
      if (master != null) {
        masters.add(master);
      }
    }
    return masters.isEmpty() ? requireMasters(brokers) : masters;
  }

  /** The names of the brokers without a master at present. */
  public static List<String> namesWithoutMaster(Collection<BrokerData> brokers) {
    return brokers.stream()
        .filter(broker -> !broker.getBrokerAddrs().containsKey(MixAll.MASTER_ID))
        .map(BrokerData::getBrokerName)
        .sorted()
        .toList();
  }

  /** The masters of all brokers in the clusters of these brokers, if they have one. */
  public static Set<String> mastersOfSameClusters(
      DefaultMQAdminExt admin, Collection<BrokerData> brokers) throws Exception {
    Set<String> clusters = new LinkedHashSet<>();
    brokers.forEach(broker -> clusters.add(broker.getCluster()));
    ClusterInfo info = admin.examineBrokerClusterInfo();
    return availableMasters(
        info.getBrokerAddrTable().values().stream()
            .filter(broker -> clusters.contains(broker.getCluster()))
            .toList());
  }

  public static Set<String> requireMasters(Collection<BrokerData> brokers) {
    Set<String> masters = new LinkedHashSet<>();
    brokers.forEach(broker -> masters.add(requireMaster(broker)));
    return masters;
  }

  private static String requireSingleCluster(Set<String> clusters) {
    if (clusters.size() != 1) {
      throw new TransportException(
          clusters.isEmpty() ? Verdict.UNKNOWN : Verdict.REFUSED,
          "The name server knows the clusters "
              + clusters
              + ": select one by the option cluster, or wait until there is one");
    }
    return clusters.iterator().next();
  }

  public static String requireMaster(@Nullable BrokerData broker) {
    String address = broker == null ? null : broker.getBrokerAddrs().get(MixAll.MASTER_ID);
    if (address == null) {
      throw new TransportException(
          Verdict.UNKNOWN, "Broker " + broker + " has no master at present; retry later");
    }
    return address;
  }

  /**
   * Throws a broker's answer, unless it says that a permission is missing. ACL 1.0 says that with
   * the code of any error, and the name of its exception.
   */
  public static void rethrowUnlessForbidden(MQBrokerException answer) throws MQBrokerException {
    boolean refusedByFirstAcl =
        answer.getResponseCode() == ResponseCode.SYSTEM_ERROR
            && String.valueOf(answer.getErrorMessage())
                .startsWith("org.apache.rocketmq.acl.common.AclException");
    if (answer.getResponseCode() != ResponseCode.NO_PERMISSION && !refusedByFirstAcl) {
      throw answer;
    }
  }
}
