// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.rocket;

import io.bowline.testkit.Patience;
import org.apache.rocketmq.client.apis.ClientConfiguration;

/** The settings that all bare RocketMQ clients of the benchmarks share. */
public final class BareClients {
  private BareClients() {}

  /** Without TLS, and with the same timeout as Bowline's clients have in the benchmarks. */
  public static ClientConfiguration configuration(String endpoints) {
    return ClientConfiguration.newBuilder()
        .setEndpoints(endpoints)
        .enableSsl(false)
        .setRequestTimeout(Patience.connect())
        .build();
  }
}
