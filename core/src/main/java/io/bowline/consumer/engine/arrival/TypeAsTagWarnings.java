// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import io.bowline.engine.ThrottledLog;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.transport.SubscriptionSpec;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns of a tag filter that names the type of events, which it drops if they have no tag. */
final class TypeAsTagWarnings {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.warnings.type-as-tag");
  private static final String ADVICE =
      "A type is no tag. Remove the tags, or let the sender call Message.tag";

  private final SubscriptionSpec spec;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  TypeAsTagWarnings(SubscriptionSpec spec) {
    this.spec = spec;
  }

  /** Checks the filter itself, for a broker that never delivers what it drops. */
  void checkFilterOfBroker() {
    List<String> types =
        spec.tags().patterns().stream().filter(DeclaredEvent::isKnownTypeName).toList();
    if (!types.isEmpty()) {
      log.warn(
          "The tags {} of group {} on topic {} are types of events, and the broker drops each such"
              + " event that has no tag. {}, unless it does so already",
          types,
          spec.group(),
          spec.topic(),
          ADVICE);
    }
  }

  void checkDroppedMessage(Received message) {
    if (message.tag().isEmpty() && message.type().filter(spec.tags()::passes).isPresent()) {
      long count = throttledLog.countTotalToLog("dropped");
      if (count > 0) {
        log.warn(
            "Group {} drops {} ({} so far), which has no tag: the group's tags {} match only its"
                + " type. {}",
            spec.group(),
            message,
            count,
            spec.tags(),
            ADVICE);
      }
    }
  }
}
