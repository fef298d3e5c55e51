// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.DeploymentConformance;
import org.junit.jupiter.api.Tag;

/** A rolling deployment on RabbitMQ. */
@Tag("long")
final class RabbitDeploymentIT extends DeploymentConformance {
  @Override
  protected BrokerFixture broker() {
    return new RabbitFixture();
  }
}
