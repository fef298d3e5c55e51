// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.versionguard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.OutOfTurn;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** A version guard on a topic that grows. */
class VersionGuardGrowthTest {
  @Test
  void anEarlyMessageFollowsItsKeyToTheNewLaneAndOtherGroupsGetItOnce() {
    DataSource database = TestDatabases.h2();
    JdbcSchema.of(database).create();
    List<String> billed = new CopyOnWriteArrayList<>();
    List<String> mailed = new CopyOnWriteArrayList<>();
    String key =
        Stream.iterate("k", last -> last + "k")
            .filter(one -> Lanes.of(one, 2) == 1)
            .findFirst()
            .orElseThrow();
    JdbcVersionGuard guard = JdbcVersionGuard.in(database, "billing").open();
    Handler billing =
        guard.handler((message, _) -> {
          if (message.text().equals("paid") && !billed.contains("placed")) {
            throw new OutOfTurn("The order is not known yet");
          }
          billed.add(message.text());
        });
    try (Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing", "mailing"));
      Message message = Message.to("orders").key(key);
      var payments = bowline.producer("payments").open();
      payments.send(message.text("paid")).join();
      bowline.admin().grow("orders", 2, Duration.ZERO, (_, _) -> {});
      var shop = bowline.producer("shop").open();
      assertEquals(1, shop.send(message.text("placed")).join().lane());
      bowline.consumer("orders", "billing").start(billing);
      Patience.until("both are billed", () -> billed.size() == 2, () -> billed);

      // The guard accepts this number only if the copy had that of the original.
      payments.send(message.text("refunded")).join();
      Patience.until("the refund is billed", () -> billed.size() == 3, () -> billed);
      bowline.consumer("orders", "mailing").start(one -> mailed.add(one.text()));
      Patience.until(
          "all are mailed",
          () -> bowline.admin().backlog("orders", "mailing").messages() == 0,
          () -> mailed);
    }
    assertEquals(List.of("placed", "paid", "refunded"), billed);
    assertEquals(List.of("paid", "placed", "refunded"), mailed.stream().sorted().toList());
  }
}
