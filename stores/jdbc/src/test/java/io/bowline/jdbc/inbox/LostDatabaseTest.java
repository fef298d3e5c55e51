// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member with a real inbox loses its database. It takes the half minute that a member waits. */
@Tag("long")
class LostDatabaseTest {
  private final DataSource database = TestDatabases.h2();
  private final List<String> handled = new CopyOnWriteArrayList<>();
  private volatile boolean cutOff;

  private Handler inbox(DataSource source, String member) {
    return JdbcInbox.in(source, "billing")
        .purgeByHand()
        .open()
        .handler((_, _) -> handled.add(member));
  }

  private DataSource behindFirewall() {
    InvocationHandler calls =
        (_, method, values) -> {
          if (cutOff && method.getName().equals("getConnection")) {
            throw new SQLException("No route to host", "08001");
          }
          return method.invoke(database, values);
        };
    return (DataSource)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {DataSource.class}, calls);
  }

  @Test
  void anotherMemberTakesItsLaneUntilItReturns() {
    JdbcSchema.of(database).create();
    try (Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      bowline.admin().ensure(TopicSpec.of("orders").lanes(1));
      Handler hidden = inbox(behindFirewall(), "first");
      ReliableConsumer first =
          bowline.consumer("orders", "billing").start(message -> hidden.handle(message));
      ReliableConsumer second =
          bowline.consumer("orders", "billing").start(inbox(database, "second"));
      var producer = bowline.producer("shop").open();

      cutOff = true;
      producer.send(Message.to("orders").text("a")).join();
      Patience.until("the second member has taken over", () -> handled.size() == 1, first::health);
      assertEquals(Health.Status.DEGRADED, first.health().status());
      assertTrue(first.health().reason().contains("cannot use its database"));

      second.close();
      cutOff = false;
      producer.send(Message.to("orders").text("b")).join();
      Patience.until("the first member is back", () -> handled.size() == 2, first::health);
      assertEquals(List.of("second", "first"), handled);
    }
  }
}
