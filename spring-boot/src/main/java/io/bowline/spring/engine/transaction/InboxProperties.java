// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.JdbcInboxBuilder;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code bowline.inbox.*}.
 *
 * @param remembers How long the ids of processed messages are kept. By default that is 15 days, or
 *     longer while the topic keeps the message.
 * @param keepsLetters How long the recorded copy of a dead letter is kept in a SQL database. After
 *     that the letter counts as discarded. By default a copy follows a retention that you have set
 *     for the dead-letter topic, or else has no limit.
 * @param timeout Longest time for a statement of a listener and, except on H2, between two of them.
 *     A listener that exceeds it fails. On MongoDB it limits the whole transaction, by default to
 *     60 s.
 * @param purge Whether ids that need no longer be remembered are deleted in the background.
 * @param purgeEvery Pause after a purge that left nothing to delete.
 * @param reconcileEvery How often one replica checks that each message of the group's senders has
 *     taken effect; 0 turns that off.
 * @param senders The databases of senders other than the service's own, for that check, under names
 *     of your choice. Each is a JDBC address with a login that may read, or the name of a
 *     DataSource bean.
 */
@ConfigurationProperties(value = "bowline.inbox", ignoreUnknownFields = false)
public record InboxProperties(
    @Nullable Duration remembers,
    @Nullable Duration keepsLetters,
    @DefaultValue("30s") Duration timeout,
    @DefaultValue("true") boolean purge,
    @DefaultValue("1m") Duration purgeEvery,
    @DefaultValue("10m") Duration reconcileEvery,
    @DefaultValue Map<String, String> senders) {

  /** Leaves out the addresses of the senders, which have passwords. */
  @Override
  public String toString() {
    return "InboxProperties[senders=" + senders.keySet() + "]";
  }

  /**
   * Applies these properties to the builder of an inbox.
   *
   * @throws IllegalStateException if a value is out of range
   */
  public JdbcInboxBuilder applyTo(JdbcInboxBuilder inbox) {
    try {
      if (remembers != null) {
        inbox.remembers(remembers);
      }
      if (keepsLetters != null) {
        inbox.keepsLetters(keepsLetters);
      }
      inbox.timeout(timeout).purgeEvery(purgeEvery).reconcileEvery(reconcileEvery);
      return purge ? inbox : inbox.purgeByHand();
    } catch (IllegalArgumentException wrong) {
      throw new IllegalStateException(
          "A value in bowline.inbox is wrong: " + wrong.getMessage(), wrong);
    }
  }
}
