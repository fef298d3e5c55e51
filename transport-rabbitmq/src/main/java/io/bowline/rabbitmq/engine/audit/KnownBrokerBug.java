// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.rabbitmq.engine.connect.RabbitVersion;
import java.util.List;

/**
 * A bug of RabbitMQ that is fixed in a later version. Pure.
 *
 * @param introducedIn the first version with it
 * @param fixedIn the first version without it
 * @param description what happens, in one sentence, with the number of its issue at rabbitmq-server
 */
record KnownBrokerBug(RabbitVersion introducedIn, RabbitVersion fixedIn, String description) {
  /** Known bugs that lose messages or stop a quorum queue. */
  static final List<KnownBrokerBug> ALL =
      List.of(
          new KnownBrokerBug(
              new RabbitVersion(4, 0, 0),
              new RabbitVersion(4, 0, 8),
              "After an election the logs of a quorum queue's members can differ, and messages"
                  + " are lost (rabbitmq-server #13326, #13530)."),
          new KnownBrokerBug(
              new RabbitVersion(4, 3, 0),
              new RabbitVersion(4, 3, 3),
              "In a network partition a quorum queue can confirm a message that too few of its"
                  + " members have (ra #637)."),
          new KnownBrokerBug(
              new RabbitVersion(4, 3, 0),
              new RabbitVersion(4, 3, 6),
              "A queue whose consumers all timed out delivers nothing until they are closed"
                  + " (rabbitmq-server #17317)."));

  /** The bugs that a version has. */
  static List<KnownBrokerBug> affecting(RabbitVersion version) {
    return ALL.stream()
        .filter(
            bug -> version.compareTo(bug.introducedIn) >= 0 && version.compareTo(bug.fixedIn) < 0)
        .toList();
  }
}
