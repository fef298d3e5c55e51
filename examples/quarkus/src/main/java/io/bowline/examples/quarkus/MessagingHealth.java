// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.quarkus;

import io.bowline.consumer.Health;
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
    Health health = messaging.bowline.health();
    return HealthCheckResponse.named("bowline")
        .status(health.status() != Health.Status.STUCK)
        .withData(health.status().name(), health.reason())
        .build();
  }
}
