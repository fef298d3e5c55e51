// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.message.Received;
import io.bowline.message.engine.DerivedId;
import io.bowline.message.engine.InboxIds;
import java.util.Optional;

/**
 * How a message is recorded in an inbox. Messages with a {@link DerivedId} share their base id with
 * others, and released versions know them by the base alone. So the first message of a base takes
 * the row that those versions read and write too, and each further one gets a row of its own. Pure.
 */
final class InboxEntry {
  /** The most characters of a base that leave room for its suffix in a column. */
  private static final int SHOWN_BASE = 210;

  final Received message;

  /** The key of the first message of its base. */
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

  /** The row that all publications of a CloudEvent share, under its {@link #furtherKey} key. */
  Optional<InboxEntry> ofEvent() {
    return event.map(
        shared -> new InboxEntry(message, group, new InboxIds(shared, Optional.empty())));
  }

  private String base() {
    return derived.map(DerivedId::base).orElse(id);
  }

  /** Its key if another message was the first of its base. */
  byte[] furtherKey() {
    return RowKey.of(message.topic(), group, id, "further");
  }

  boolean isDerived() {
    return derived.isPresent();
  }

  /** Its id for the column {@code message_id}, never without the suffix. */
  String shownId() {
    return isDerived() ? RowKey.shown(base(), SHOWN_BASE) + suffix(id) : RowKey.shown(id);
  }

  /**
   * Whether the first row of its base, written by this version, is its own. Only the suffix is
   * compared, which is ASCII: the column may not have kept the rest as it was.
   */
  boolean isShownAs(String shownId) {
    return suffix(shownId).equals(suffix(id));
  }

  /** Whether a row that a released version wrote for its base at this time may be its own. */
  boolean mayBeOf(long doneAt) {
    return derived.filter(parts -> parts.isNewerThan(doneAt)).isEmpty();
  }

  private static String suffix(String id) {
    return DerivedId.in(id).map(parts -> id.substring(parts.base().length())).orElse("");
  }
}
