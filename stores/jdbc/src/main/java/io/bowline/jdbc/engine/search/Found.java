// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.search;

import java.time.Instant;
import java.util.Optional;

/**
 * A message in a table. Immutable.
 *
 * @param holder the name of the outbox, or else the group
 * @param id the message id; an outbox truncates it to 255 characters
 * @param key its key, truncated likewise; empty if it has none, or the table does not record it
 * @param at when it is due, if it is scheduled or retrying; otherwise when it was stored there
 * @param reason the last failure of its key, or why that is parked; empty if there is none
 */
public record Found(
    MessagePlace place,
    String holder,
    String id,
    Optional<String> key,
    Instant at,
    String reason) {}
