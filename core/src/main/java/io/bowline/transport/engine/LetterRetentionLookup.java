// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import java.time.Duration;
import java.util.Optional;

/** Implemented by the admin of a broker on which a dead-letter topic can have its own retention. */
public interface LetterRetentionLookup {
  /**
   * The age at which the user lets a group's dead letters expire. Waits for the broker.
   *
   * @param topic the topic on which their messages failed
   * @return empty if there is no limit, if it is only the broker's default, or if the broker does
   *     not say
   */
  Optional<Duration> findChosenRetention(String letterTopic, String topic, String group);
}
