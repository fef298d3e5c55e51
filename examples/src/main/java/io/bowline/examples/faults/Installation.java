// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.faults;

import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafkaCluster;
import io.bowline.testkit.servers.LocalPgBouncer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.LocalRabbitCluster;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketReplica;
import io.bowline.testkit.servers.LocalRocketSetup;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Running servers, and what can go wrong with them. They end with this JVM, which deletes their
 * data.
 */
record Installation(String address, List<Fault> faults) {
  /** Starts three Kafka nodes, each with a replica of every partition. */
  static Installation startKafka() {
    LocalKafkaCluster cluster = LocalKafkaCluster.startBehindProxies();
    List<Fault> faults = new ArrayList<>();
    IntStream.rangeClosed(1, LocalKafkaCluster.NODES)
        .forEach(id -> {
          String node = "Kafka node " + id;
          faults.add(
              Fault.kill(
                  node,
                  () -> cluster.kill(id),
                  () -> {
                    cluster.start(id);
                    cluster.awaitReady(id);
                  }));
          faults.add(Fault.freeze(node, () -> cluster.pause(id), () -> cluster.resume(id)));
          faults.addAll(Fault.networkFaults(node, cluster.proxies().get(id - 1)));
        });
    // A killed member is noticed after 10 s instead of 45 s.
    return new Installation(cluster.address() + "?session.timeout.ms=10000", faults);
  }

  /** Starts three RabbitMQ nodes with quorum queues. */
  static Installation startRabbitmq() {
    LocalRabbitCluster cluster = LocalRabbitCluster.startNewest();
    List<Fault> faults = new ArrayList<>();
    List<FaultProxy> links = new ArrayList<>();
    String address =
        Pattern.compile("(?<=[@,])([\\d.]+):(\\d+)")
            .matcher(cluster.address())
            .replaceAll(node -> {
              FaultProxy link = FaultProxy.to(node.group(1), Integer.parseInt(node.group(2)));
              links.add(link);
              return "$1:" + link.port();
            });
    IntStream.rangeClosed(1, LocalRabbitCluster.NODES)
        .forEach(id -> {
          String node = "RabbitMQ node " + id;
          faults.add(
              Fault.kill(
                  node,
                  () -> cluster.kill(id),
                  () -> {
                    cluster.start(id);
                    cluster.awaitReady(id);
                  }));
          faults.add(Fault.freeze(node, () -> cluster.pause(id), () -> cluster.resume(id)));
          faults.addAll(Fault.networkFaults(node, links.get(id - 1)));
        });
    return new Installation(address, faults);
  }

  /**
   * Starts a RocketMQ master that confirms a message only once its replica has it. The name server
   * and the proxy share its process.
   */
  static Installation startRocketmq() {
    LocalRocket master =
        LocalRocket.startNew(
            LocalRocketSetup.plain()
                .cluster()
                .broker("brokerRole", "SYNC_MASTER")
                .broker("flushDiskType", "ASYNC_FLUSH")
                .broker("totalReplicas", "2")
                .broker("inSyncReplicas", "2")
                .broker("waitTimeMillsInSendQueue", "5000"));
    LocalRocketReplica replica = LocalRocketReplica.of(master);
    BrokerServer.Proxied link = master.proxied().orElseThrow();
    List<Fault> faults = new ArrayList<>(Fault.killAndFreezeFaults("RocketMQ's master", master));
    faults.add(Fault.kill("RocketMQ's replica", replica::kill, replica::start));
    faults.add(Fault.freeze("RocketMQ's replica", replica::pause, replica::resume));
    faults.addAll(Fault.networkFaults("RocketMQ's proxy", link.proxy()));
    // The messages of a killed member return after 10 s instead of 30 s.
    return new Installation(link.address() + "&invisible=10s", faults);
  }

  /** PostgreSQL behind PgBouncer in transaction mode. */
  static Installation startDatabase() {
    BrokerServer postgres = LocalPostgres.startNew();
    BrokerServer pooler = LocalPgBouncer.startNew(postgres, "server_login_retry=1");
    BrokerServer.Proxied link = pooler.proxied().orElseThrow();
    List<Fault> faults = new ArrayList<>(Fault.killAndFreezeFaults("PostgreSQL", postgres));
    faults.add(Fault.kill("PgBouncer", pooler::kill, pooler::start));
    faults.addAll(Fault.networkFaults("PgBouncer", link.proxy()));
    return new Installation(link.address(), faults);
  }
}
