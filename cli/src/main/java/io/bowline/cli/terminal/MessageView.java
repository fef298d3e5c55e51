// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import io.bowline.cli.text.BidiControls;
import io.bowline.cli.text.BodyText;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.outbox.OutboxRow;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Formats a message, with its body as text if possible, otherwise as hexadecimal digits. */
public final class MessageView {
  /** The default number of bytes shown of a body: 4,096. */
  public static final String DEFAULT_SHOWN_BODY_BYTES = "4096";

  private final BodyText body;
  private final String id;
  private final @Nullable String key;
  private final String topic;
  private final Map<String, String> headers;

  /** The message's location, such as its lane and position, as fields of the JSON output. */
  private final Map<String, @Nullable Object> locationFields = new LinkedHashMap<>();

  private final Map<String, String> locationLines = new LinkedHashMap<>();

  public MessageView(Received message, int maxShownBytes, CredentialsOption credentials) {
    this(
        message.id(),
        message.key().orElse(null),
        message.topic(),
        credentials.shownHeaders(message.headers()),
        message.body(),
        maxShownBytes);
    Received.Origin origin = message.origin();
    locationFields.put("lane", origin.lane());
    locationFields.put("position", origin.position());
    locationFields.put("source", message.stamp().map(Stamp::source).orElse(null));
    locationLines.put("lane", origin.lane() + ", position " + origin.position());
    message.stamp().ifPresent(stamp -> locationLines.put("source", stamp.source()));
  }

  /** A message that waits in an outbox. */
  public MessageView(OutboxRow row, int maxShownBytes, CredentialsOption credentials) {
    this(
        row.message().id().orElseThrow(),
        row.message().key().orElse(null),
        row.message().topic(),
        credentials.shownHeaders(row.message().headers()),
        row.message().body(),
        maxShownBytes);
    locationFields.put("number", row.number() == 0 ? null : row.number());
    locationLines.put("number", row.number() == 0 ? "-" : Long.toString(row.number()));
  }

  private MessageView(
      String id,
      @Nullable String key,
      String topic,
      Map<String, String> headers,
      byte[] fullBody,
      int maxShownBytes) {
    WrongUsage.requireWithin("--bytes", maxShownBytes, 0, Integer.MAX_VALUE);
    this.id = id;
    this.key = key;
    this.topic = topic;
    this.headers = headers;
    this.body = BodyText.of(fullBody, maxShownBytes);
  }

  /**
   * Formats the key. Only a key that is a hyphen is quoted, since scripts read the key from these
   * lines.
   */
  private String formatKey() {
    return key == null || key.equals("-")
        ? TextTable.formatKey(Optional.ofNullable(key))
        : CommandOutput.escapeControls(key);
  }

  /** One line with key and body. */
  public String formatLine() {
    return formatKey()
        + "\t"
        + CommandOutput.escapeControls(body.shown())
        + (body.isCut() ? "…" : "");
  }

  /** Formats the whole message on several lines. */
  public String formatMultiline() {
    StringBuilder page = new StringBuilder();
    appendField(page, "id", id);
    appendField(page, "key", formatKey());
    appendField(page, "topic", topic);
    locationLines.forEach((name, value) -> appendField(page, name, value));
    headers.forEach((name, value) -> appendField(page, "header " + name, value));
    return page + formatBody();
  }

  /** The body under a heading. A lone carriage return is escaped, or it would hide its line. */
  public String formatBody() {
    String lines = body.shown().replaceAll("\r(?!\n)", "\\\\x0d");
    return "body (%s)\n%s".formatted(body.description(), BidiControls.escape(lines));
  }

  private static void appendField(StringBuilder page, String name, String value) {
    page.append(CommandOutput.escapeControls(name))
        .append(": ")
        .append(CommandOutput.escapeControls(value))
        .append('\n');
  }

  Map<String, @Nullable Object> toJson() {
    Map<String, @Nullable Object> fields =
        CommandOutput.fields("id", id, "key", key, "topic", topic);
    fields.putAll(locationFields);
    fields.put("headers", headers);
    fields.putAll(body.toJson());
    return fields;
  }
}
