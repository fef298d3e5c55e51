// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.Finding;
import java.util.Optional;

/** Implemented by the admin of a broker whose topics inherit limits that each can override. */
public interface InheritedRetentionCheck {
  /** Returns a failure of this check if the topic has a limit of time or size that nobody chose. */
  Optional<Finding> findInheritedLimit(Finding.Check check, String topic);
}
