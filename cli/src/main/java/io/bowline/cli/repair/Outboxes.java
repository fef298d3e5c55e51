// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.jdbc.OutboxLedger;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.store.RelayRegistration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The outboxes of one database. An invalid name or source is an {@link IllegalArgumentException}.
 * Thread-safe.
 */
public interface Outboxes {
  /** Returns the sorted names of the outboxes that {@linkplain #has exist}, up to the limit. */
  List<String> names(int limit);

  /** Whether an outbox has a message or a parked key, or a relay has used it. */
  boolean has(String outboxName);

  /**
   * Opens an outbox, without using it yet.
   *
   * @param source of its key numbers; null for none
   */
  OutboxStore open(String name, @Nullable String source);

  /** The relays that are registered for an outbox, in any order. */
  List<RelayRegistration> relays(String outboxName);

  /** The token under which a key is listed while it is parked. */
  String parkedKeyToken(String outboxName, String topic, String key);

  /** Parks a key by hand; false if it is parked already. */
  boolean park(String outboxName, String topic, String key, String reason);

  /**
   * Whether the key numbers of a parked key can continue under this source: either its messages
   * have no key numbers, or the source has a counter for the key.
   */
  boolean canContinueKeyNumbers(String outboxName, String keyToken, @Nullable String source);

  /**
   * Unparks at once those keys that need no new key numbers, if it can, and returns their tokens. A
   * dry run only finds them.
   */
  default Set<String> unparkWithoutRenumbering(
      String outboxName, List<String> tokens, boolean dryRun) {
    return Set.of();
  }

  /** The sources that have counters of key numbers. Reads all counters, so it may be slow. */
  List<String> keySequenceSources();

  /** The sent messages that an outbox keeps; an IllegalArgumentException if it cannot keep any. */
  OutboxLedger sentLedger(String outboxName, @Nullable String source);
}
