// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static io.bowline.testkit.engine.servers.ListeningSockets.assertLoopbackOnly;

import java.net.URI;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The servers' other modes. The module of each transport and store checks its shared server. */
@Tag("long")
class LoopbackIT {

  @Test
  void aRocketProxyInClusterModeAndAReplicaListenOnLoopbackOnly() {
    try (LocalRocket rocket = LocalRocket.startNew(LocalRocketSetup.plain().cluster());
        LocalRocketReplica replica = LocalRocketReplica.of(rocket)) {
      assertLoopbackOnly(rocket);
      replica.kill();
    }
  }

  @Test
  void aKafkaClusterListensOnLoopbackOnly() {
    try (LocalKafkaCluster cluster = LocalKafkaCluster.startNew()) {
      assertLoopbackOnly(cluster.address(), ProcessHandle.current().descendants());
    }
  }

  @Test
  void aRabbitClusterListensOnLoopbackOnly() {
    try (LocalRabbitCluster cluster = LocalRabbitCluster.startNewest()) {
      assertLoopbackOnly(cluster.address(), ProcessHandle.current().descendants());
    }
  }

  /** It runs for a moment only, so the server reads the addresses of its sockets meanwhile. */
  @Test
  void rabbitmqctlListensOnLoopbackOnly() {
    try (LocalRabbit rabbit = LocalRabbit.startNewest()) {
      rabbit.control(
          "eval",
          """
          [Tool] = nodes(hidden),
          [{127,0,0,1}] = lists:usort([Address
              || Port <- rpc:call(Tool, erlang, ports, []),
                 {name, "tcp_inet"} <- [rpc:call(Tool, erlang, port_info, [Port, name])],
                 {ok, {Address, _}} <- [rpc:call(Tool, inet, sockname, [Port])]]).
          """);
    }
  }

  @Test
  void aRedisClusterNodeAndASentinelListenOnLoopbackOnly() {
    try (BrokerServer node = LocalRedis.startNew("--cluster-enabled", "yes");
        BrokerServer sentinel =
            LocalRedis.startSentinel("watched", URI.create(node.address()).getPort())) {
      assertLoopbackOnly(sentinel);
    }
  }
}
