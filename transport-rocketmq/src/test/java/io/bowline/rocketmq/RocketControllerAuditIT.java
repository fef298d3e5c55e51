// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Status;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ListeningSockets;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.transport.TopicSpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A broker whose master a controller elects. */
@Tag("long")
final class RocketControllerAuditIT {
  private static final String TOPIC = "controlled";

  private static LocalRocket server;
  private static Bowline bowline;
  private static Operator operator;

  @BeforeAll
  static void start() {
    server =
        LocalRocket.startNew(
            LocalRocketSetup.plain()
                .controller()
                .broker("allAckInSyncStateSet", "true")
                .broker("minInSyncReplicas", "2"));
    bowline = Patience.connect(server.address());
    operator = new Operator(server.address());
    bowline.admin().ensure(TopicSpec.of(TOPIC).lanes(1));
  }

  @AfterAll
  static void stop() {
    operator.close();
    bowline.close();
    server.close();
  }

  private static Finding uncleanElection() {
    return bowline.audit(TOPIC).topics().getFirst().finding("unclean-election");
  }

  @Test
  void aControllerThatIsNotReachedFromHereIsNamed() throws Exception {
    try {
      operator.set("controllerAddr", server.controller() + ";127.0.0.1:1");
      Finding unknown = uncleanElection();
      assertEquals(Status.UNVERIFIABLE, unknown.status());
      assertTrue(unknown.read().contains("127.0.0.1:1"), unknown::toString);
      operator.set("controllerAddr", "controllers.example");
      operator.set("fetchControllerAddrByDnsLookup", "true");
      assertEquals(Status.UNVERIFIABLE, uncleanElection().status());
    } finally {
      operator.set("fetchControllerAddrByDnsLookup", "false");
      operator.set("controllerAddr", server.controller());
    }
  }

  @Test
  void aControllerListensOnLoopbackOnly() {
    ListeningSockets.assertLoopbackOnly(server);
  }
}
