// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.RabbitManagement.Rights;
import io.bowline.rabbitmq.RabbitScene.Diary;
import io.bowline.testkit.Patience;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Each task with the rights that docs/transport-rabbitmq.md lists for it, and no other. */
final class RabbitPermissionsIT {
  private static final String NOTHING = "^$";

  private final RabbitScene scene = new RabbitScene();

  /** The topic's exchange and all that is named after it. */
  private final String whole = "^" + scene.topic() + "([.]|$)";

  @AfterEach
  void close() {
    scene.close();
  }

  private Transport openAs(String user, Rights rights) {
    scene.management().addUser(user, "secret", rights);
    String host = scene.config().address().hosts(5672).get(0);
    String address = "rabbitmq://%s:secret@%s".formatted(user, host);
    return scene.open(Patience.config(address));
  }

  @Test
  void producersOnlyWrite() {
    scene.ensure(2);
    String exchanges = "^" + scene.topic() + "([.]lanes|[.]lane-[0-9]+)?$";
    Transport sending = openAs("sending", new Rights(NOTHING, exchanges, NOTHING));
    assertEquals(2, sending.lanes(scene.topic()));
    RabbitScene.result(sending.send(scene.message(1, "sent")));
  }

  @Test
  void consumersOnlyReadAndShareTheLanes() {
    scene.ensure(2);
    Transport reading = openAs("reading", new Rights(NOTHING, NOTHING, whole));
    SubscriptionSpec spec = new SubscriptionSpec(scene.topic(), "g", 10);
    Diary first = new Diary();
    try (Subscription one = reading.subscribe(spec, first)) {
      assertTrue(one.holdsLanesAlone());
      for (int lane = 0; lane < 2; lane++) {
        scene.confirmed(scene.message(lane, "m" + lane));
        assertTrue(one.accept(RabbitScene.next(one)));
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
    TopicSpec spec = TopicSpec.of(scene.topic()).lanes(2).groups("g");
    Provisioning made = ensuring.admin().ensure(spec);
    assertTrue(made.isAsAsked(), made::toString);
    assertEquals(2, scene.transport().lanes(scene.topic()));
  }
}
