// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.RabbitManagement.Rights;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.testkit.Patience;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Each task with the rights that docs/operation/rabbitmq.md lists for it, and no other. */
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
    String host = env.config().address().hosts(5672).get(0);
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
  void ensureNeedsAllThreeOnTheTopicAlone() {
    Transport ensuring = openAs("ensuring", new Rights(whole, whole, whole));
    TopicSpec spec = TopicSpec.of(env.topic()).lanes(2).groups("g");
    Provisioning made = ensuring.admin().ensure(spec);
    assertTrue(made.isAsAsked(), made::toString);
    assertEquals(2, env.transport().lanes(env.topic()));
  }
}
