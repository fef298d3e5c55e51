// SPDX-License-Identifier: Apache-2.0
package io.bowline.twins;

import io.bowline.message.BowlineEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** Two classes with one type name, which no listener takes. */
@AutoConfigurationPackage
public final class TwinEvents {
  /** One twin. */
  @BowlineEvent(topic = "orders", type = "twin")
  public record Older() {}

  /** The other twin. */
  @BowlineEvent(topic = "orders", type = "twin")
  public record Younger() {}
}
