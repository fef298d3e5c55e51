// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import java.time.Instant;

/**
 * A key of a {@link JdbcVersionGuard} whose next number is missing, although later ones have
 * arrived.
 *
 * @param id identifies the key for {@link JdbcVersionGuard#skip}
 * @param topic its topic, truncated to 255 characters
 * @param source the producer's source, truncated likewise
 * @param key the key, truncated likewise
 * @param last the last number that was processed or skipped; 0 if none was
 * @param lowest the lowest number that has arrived and waits: at least one of those between {@code
 *     last} and it is missing
 * @param highest the highest number that has arrived and waits
 * @param since when a later number first arrived, by the database's clock
 */
public record WaitingKey(
    String id,
    String topic,
    String source,
    String key,
    long last,
    long lowest,
    long highest,
    Instant since) {}
