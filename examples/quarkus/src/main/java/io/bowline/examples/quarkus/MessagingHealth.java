// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.quarkus;

import io.bowline.consumer.Health;
import io.bowline.outbox.OutboxHealth;
import jakarta.inject.Singleton;
import org.eclipse.microprofile.health.HealthCheck;
import org.eclipse.microprofile.health.HealthCheckResponse;
import org.eclipse.microprofile.health.Liveness;

/** Reports the consumer and the relay at {@code /q/health/live}. */
@Liveness
@Singleton
public final class MessagingHealth implements HealthCheck {
  private final Messaging messaging;

  MessagingHealth(Messaging messaging) {
    this.messaging = messaging;
  }

  @Override
  public HealthCheckResponse call() {
    Health consumer = messaging.consumer.health();
    OutboxHealth relay = messaging.relay.health();
    return HealthCheckResponse.named("bowline")
        .status(consumer.status() != Health.Status.STUCK)
        .withData("consumer", consumer.status() + " " + consumer.reasons())
        .withData("relay", relay.status() + " " + relay.reasons())
        .build();
  }
}
