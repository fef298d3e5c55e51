// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.InboxTimeIndex.Locator;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.message.Received;
import io.bowline.message.engine.DerivedId;
import io.bowline.message.engine.InboxIds;
import java.util.Optional;

/**
 * How a message is recorded in an inbox. Messages with a {@link DerivedId} share their base id with
 * others, and older versions of Bowline know them by the base id alone. So the first message of a
 * base id takes the row that older versions read and write too, and each further message gets a row
 * of its own. Pure.
 */
final class InboxEntry {
  /** The most characters of a base id that leave room for the suffix in {@code message_id}. */
  private static final int SHOWN_BASE = 210;

  final Received message;

  /** The row key for the first message with this base id. */
  final byte[] first;

  private final String group;
  private final String id;
  private final Optional<String> event;
  private final Optional<DerivedId> derived;

  InboxEntry(Received message, String group, InboxIds ids) {
    this.event = ids.event();
    this.message = message;
    this.id = ids.own();
    this.group = group;
    this.derived = DerivedId.in(id);
    this.first = RowKey.of(message.topic(), group, base());
  }

  /** The entry that all publications of a CloudEvent share; it uses its {@link #furtherKey}. */
  Optional<InboxEntry> ofEvent() {
    return event.map(
        shared -> new InboxEntry(message, group, new InboxIds(shared, Optional.empty())));
  }

  private String base() {
    return derived.map(DerivedId::base).orElse(id);
  }

  /** The row key for this message if another message was the first with its base id. */
  byte[] furtherKey() {
    return RowKey.of(message.topic(), group, id, "further");
  }

  Locator firstRow() {
    return new Locator(first, shownId());
  }

  Locator furtherRow() {
    return new Locator(furtherKey(), shownId());
  }

  boolean isDerived() {
    return derived.isPresent();
  }

  /** The value for column {@code message_id}; a derived id is truncated before its suffix. */
  String shownId() {
    return isDerived() ? RowKey.shown(base(), SHOWN_BASE) + suffix(id) : RowKey.shown(id);
  }

  /**
   * Whether a stored {@code message_id} of the same base id belongs to this message. Only the
   * suffix is compared, which is ASCII: the column may have altered the rest.
   */
  boolean isShownAs(String shownId) {
    return suffix(shownId).equals(suffix(id));
  }

  /** Whether a row that an older version wrote for the base id at this time may be this entry's. */
  boolean mayBeOf(long doneAt) {
    return derived.filter(parts -> parts.isNewerThan(doneAt)).isEmpty();
  }

  private static String suffix(String id) {
    return DerivedId.in(id).map(parts -> id.substring(parts.base().length())).orElse("");
  }
}
