// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.reconcile.ReconcileBrokersIT.Broker;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** On Kafka, a service judges its backlog by positions. */
@Tag("long")
final class CheckBesideBacklogIT {
  @Test
  void checksDownloadNoBacklogAndKeepAnEarlierLoss() {
    BrokerServer.Proxied link = Servers.kafka().proxied().orElseThrow();
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(Broker.KAFKA.address(), database, database)) {
      shop.open(1).startBilling().bill("a").lose("lost").deploySender();
      try (OwnCheck check = new OwnCheck(shop, link.address(), same -> same)) {
        check.awaitGauge("missing", 1);
        check.member.pause();
        shop.send("first");
        check.awaitChecks();
        Random random = new Random(1);
        shop.send(
            IntStream.range(0, 60)
                .mapToObj(at -> shop.order("m" + at).text(noise(random)))
                .toList());
        check.awaitChecks();

        long before = link.proxy().toClients();
        check.awaitChecks();
        long bytes = link.proxy().toClients() - before;

        assertTrue(bytes < 1_000_000, bytes + " bytes beside a backlog of 6 MB");
        assertEquals(1, check.gauge("missing"));
      }
    }
  }

  private static String noise(Random random) {
    return random
        .ints(100_000, 'a', 'z')
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }
}
