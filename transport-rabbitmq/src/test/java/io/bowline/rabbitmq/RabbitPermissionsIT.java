// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.RabbitManagement.Rights;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.testkit.Patience;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Each task with the rights that docs/internals/rights.md lists for it, and no other. */
final class RabbitPermissionsIT {
  private static final String NOTHING = "^$";

  private final RabbitEnvironment env = new RabbitEnvironment();

  /** The topic's exchange and all that is named after it. */
  private final String whole = "^" + env.topic() + "([.]|$)";

  @AfterEach
  void close() {
    env.close();
  }

  private Transport openAs(String user, Rights rights) {
    env.management().addUser(user, "secret", rights);
    String host = env.config().address().hosts(5672).getFirst();
    String address = "rabbitmq://%s:secret@%s".formatted(user, host);
    return env.open(Patience.config(address));
  }

  @Test
  void producersOnlyWrite() {
    env.ensure(2);
    String exchanges = "^" + env.topic() + "([.]lanes|[.]lane-[0-9]+)?$";
    Transport sending = openAs("sending", new Rights(NOTHING, exchanges, NOTHING));
    assertEquals(2, sending.lanes(env.topic()));
    RabbitEnvironment.result(sending.send(env.message(1, "sent")));
  }

  @Test
  void consumersOnlyReadAndShareTheLanes() {
    env.ensure(2);
    Transport reading = openAs("reading", new Rights(NOTHING, NOTHING, whole));
    SubscriptionSpec spec = new SubscriptionSpec(env.topic(), "g", 10);
    Diary first = new Diary();
    try (Subscription one = reading.subscribe(spec, first)) {
      assertTrue(one.holdsLanesAlone());
      for (int lane = 0; lane < 2; lane++) {
        env.confirmed(env.message(lane, "m" + lane));
        assertTrue(one.accept(RabbitEnvironment.next(one)));
      }
      try (Subscription other = reading.subscribe(spec, new Diary())) {
        Patience.until(
            "one lane is given to the other member",
            () ->
                one.poll(1, Duration.ofMillis(50)).isEmpty()
                    && other.poll(1, Duration.ofMillis(50)).isEmpty()
                    && first.lanes("revoking").size() == 1);
      }
    }
  }

  @Test
  void aForbiddenTopicFailsAStartWithItsOwnErrorAfterTheTopicsBeforeIt() {
    String allowed = env.topic() + ".allowed";
    String rights = "^" + allowed;
    BrokerAdmin admin = openAs("partly", new Rights(rights, rights, rights)).admin();
    List<String> topics =
        List.of(allowed + 1, allowed + 2, env.topic() + ".a", allowed + 3, env.topic() + ".b");
    List<String> ensured = new ArrayList<>();
    List<TopicTask> tasks = new ArrayList<>();
    for (String topic : topics) {
      tasks.add(
          new TopicTask(
              Set.of(topic),
              (batch, inOrder) -> {
                Provisioning made = batch.ensure(TopicSpec.of(topic).lanes(1).groups("g"));
                inOrder.execute(() -> ensured.add(made.isAsAsked() ? topic : made.toString()));
              }));
    }
    TransportException together =
        assertThrows(
            TransportException.class, () -> BatchingAdmin.runTasksWith(admin, List.of(), tasks));
    TransportException alone =
        assertThrows(
            TransportException.class, () -> admin.ensure(TopicSpec.of(topics.get(2)).lanes(1)));
    assertEquals(alone.getMessage(), together.getMessage());
    assertEquals(topics.subList(0, 2), ensured.subList(0, 2));
  }

  @Test
  void ensureNeedsAllThreeOnTheTopicAlone() {
    Transport ensuring = openAs("ensuring", new Rights(whole, whole, whole));
    TopicSpec spec = TopicSpec.of(env.topic()).lanes(2).groups("g");
    Provisioning made = ensuring.admin().ensure(spec);
    assertTrue(made.isAsAsked(), made::toString);
    assertEquals(2, env.transport().lanes(env.topic()));
  }
}
