// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.inbox.engine.InboxDedupeIds;
import io.bowline.jdbc.engine.sql.dialect.InboxInsertBatch;
import io.bowline.jdbc.engine.sql.schema.InboxTimeIndex.RowLocator;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.AppendOrigin;
import io.bowline.message.engine.DerivedMessageId;
import io.bowline.message.engine.ReplayGroups;
import java.util.Optional;

/**
 * How a message is recorded in an inbox. Messages with a {@link DerivedMessageId} share their base
 * id with others, and older versions of Bowline know them by the base id alone. So the first
 * message of a base id takes the row that they wrote, and each further message gets a row of its
 * own. Pure.
 */
final class InboxEntry {
  /** The most characters of a base id that leave room for the suffix in {@code message_id}. */
  private static final int MAX_BASE_ID_CHARS = 210;

  final Received message;
  final InboxDedupeIds ids;

  private final String group;
  private final String id;
  private final Optional<DerivedMessageId> derivedId;

  InboxEntry(Received message, String group, InboxDedupeIds ids) {
    this.ids = ids;
    this.message = message;
    this.id = ids.ownId();
    this.group = group;
    this.derivedId = DerivedMessageId.parse(id);
  }

  /**
   * Returns the inbox entry that all publications of the same CloudEvent share, or empty if the
   * message has no CloudEvent id. That entry is stored under its {@link #fullIdRowKey}.
   */
  Optional<InboxEntry> cloudEventEntry() {
    return ids.eventId().map(shared -> new InboxEntry(message, group, InboxDedupeIds.only(shared)));
  }

  /** Returns the entry for the message's former id, if it has one. */
  Optional<InboxEntry> formerIdEntry() {
    return ids.formerId()
        .map(former -> new InboxEntry(message, group, InboxDedupeIds.only(former)));
  }

  /** The entry whose row proves this message, since a letter shares its id with other groups'. */
  InboxEntry withoutSharedId() {
    return ids.letter()
        .map(letter -> new InboxEntry(message, group, InboxDedupeIds.only(letter.ofGroup())))
        .orElse(this);
  }

  private String baseId() {
    return derivedId.map(DerivedMessageId::baseId).orElse(id);
  }

  /** The row key for the first message with this base id. */
  byte[] baseIdRowKey() {
    return RowKey.of(message.topic(), group, baseId());
  }

  /** The row key for this message if another message was the first with its base id. */
  byte[] fullIdRowKey() {
    return RowKey.of(message.topic(), group, id, "further");
  }

  RowLocator baseIdRowLocator() {
    return new RowLocator(baseIdRowKey(), messageIdColumnValue());
  }

  RowLocator fullIdRowLocator() {
    return new RowLocator(fullIdRowKey(), messageIdColumnValue());
  }

  /** The row that records this entry under one of its keys. */
  InboxInsertBatch.Row toRow(byte[] rowKey) {
    Optional<AppendOrigin> append = AppendOrigin.of(message);
    Optional<String> source =
        append
            .map(AppendOrigin::source)
            .or(() -> message.stamp().map(Stamp::source))
            .filter(name -> !ReplayGroups.isReplayGroup(name));
    return new InboxInsertBatch.Row(
        rowKey,
        RowKey.truncateName(message.topic()),
        messageIdColumnValue(),
        source.map(RowKey::truncateName).orElse(null),
        append.map(AppendOrigin::appendedAtMillis).orElse(null));
  }

  /** Whether the row of the base id is the only one that records this message. */
  boolean hasOnePlainId() {
    return derivedId.isEmpty()
        && ids.formerId().isEmpty()
        && ids.eventId().isEmpty()
        && ids.letter().isEmpty()
        && ids.contentId().isEmpty();
  }

  boolean hasSameId(InboxEntry other) {
    return id.equals(other.id) && message.topic().equals(other.message.topic());
  }

  boolean hasDerivedId() {
    return derivedId.isPresent();
  }

  /** The value for column {@code message_id}; a derived id is truncated before its suffix. */
  String messageIdColumnValue() {
    return hasDerivedId()
        ? RowKey.truncateName(baseId(), MAX_BASE_ID_CHARS) + derivedSuffix(id)
        : RowKey.truncateName(id);
  }

  /**
   * Whether a stored {@code message_id} of the same base id belongs to this message. Only the
   * suffix is compared, which is ASCII: the column may have altered the rest.
   */
  boolean matchesStoredId(String storedId) {
    return derivedSuffix(storedId).equals(derivedSuffix(id));
  }

  /**
   * Whether a row that an older version wrote for the base id at this time might be this entry's.
   */
  boolean mayMatchLegacyRow(long processedAtMillis) {
    return derivedId.filter(parts -> parts.isNewerThan(processedAtMillis)).isEmpty();
  }

  private static String derivedSuffix(String id) {
    return DerivedMessageId.parse(id)
        .map(parts -> id.substring(parts.baseId().length()))
        .orElse("");
  }
}
