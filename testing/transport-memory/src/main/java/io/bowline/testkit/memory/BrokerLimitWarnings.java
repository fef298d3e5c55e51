// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.transport.Outgoing;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once of each limit of a real broker that a connection without {@link BrokerLimits} exceeds.
 * Thread-safe.
 */
final class BrokerLimitWarnings {
  private static final Logger log = LoggerFactory.getLogger(InMemoryBroker.class);
  private static final BrokerLimits[] BROKERS = BrokerLimits.values();

  private final Set<String> loggedRules = ConcurrentHashMap.newKeySet();

  void checkNames(String topic, String group) {
    for (BrokerLimits real : BROKERS) {
      warnOncePerRule(
          real, BrokerLimits.describeNames(topic, group), real.ruleBrokenByNames(topic, group));
    }
  }

  void checkMessage(Outgoing message) {
    if (!BrokerLimits.isClearlyWithinAllLimits(message)) {
      for (BrokerLimits real : BROKERS) {
        warnOncePerRule(
            real, "a message to topic '" + message.topic() + "'", real.ruleBrokenBy(message));
      }
    }
  }

  private void warnOncePerRule(BrokerLimits broker, String subject, @Nullable String brokenRule) {
    if (brokenRule != null && loggedRules.add(brokenRule)) {
      log.warn(
          "{} would refuse {}: {}. To apply only the limits of your broker, add limits=kafka,"
              + " rabbitmq or rocketmq to the address",
          broker,
          subject,
          brokenRule);
    }
  }
}
