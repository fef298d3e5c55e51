// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.outbox.OutboxRow;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Formats a message, with its body as text if possible, otherwise as hexadecimal digits. */
final class MessageView {
  /** The default number of bytes shown of a body: 4,096. */
  static final String BYTES = "4096";

  private final int size;
  private final byte[] body;
  private final Optional<String> text;
  private final String id;
  private final @Nullable String key;
  private final String topic;
  private final Map<String, String> headers;

  /** Where the message is, as fields of JSON and as lines of a page. */
  private final Map<String, @Nullable Object> place = new LinkedHashMap<>();

  private final Map<String, String> placeLines = new LinkedHashMap<>();

  MessageView(Received message, int bytes) {
    this(
        message.id(),
        message.key().orElse(null),
        message.topic(),
        message.headers(),
        message.body(),
        bytes);
    Received.Origin origin = message.origin();
    place.put("lane", origin.lane());
    place.put("position", origin.position());
    place.put("source", message.stamp().map(Stamp::source).orElse(null));
    placeLines.put("lane", origin.lane() + ", position " + origin.position());
    message.stamp().ifPresent(stamp -> placeLines.put("source", stamp.source()));
  }

  /** A message that waits in an outbox. */
  MessageView(OutboxRow row, int bytes) {
    this(
        row.message().id().orElseThrow(),
        row.message().key().orElse(null),
        row.message().topic(),
        row.message().headers(),
        row.message().body(),
        bytes);
    place.put("number", row.number() == 0 ? null : row.number());
    placeLines.put("number", row.number() == 0 ? "-" : Long.toString(row.number()));
  }

  private MessageView(
      String id,
      @Nullable String key,
      String topic,
      Map<String, String> headers,
      byte[] whole,
      int bytes) {
    WrongUsage.requireWithin("--bytes", bytes, 0, Integer.MAX_VALUE);
    this.id = id;
    this.key = key;
    this.topic = topic;
    this.headers = headers;
    this.size = whole.length;
    this.body = whole.length <= bytes ? whole : Arrays.copyOf(whole, bytes);
    this.text = text(body, whole.length > bytes);
  }

  /** A shortened body may end within a character. */
  private static Optional<String> text(byte[] bytes, boolean cut) {
    for (int less = 0; less <= (cut ? 3 : 0) && less <= bytes.length; less++) {
      try {
        String text =
            UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, 0, bytes.length - less)).toString();
        return Optional.of(text).filter(MessageView::isReadable);
      } catch (CharacterCodingException perhapsLess) {
        // Tried again without its end.
      }
    }
    return Optional.empty();
  }

  private static boolean isReadable(String text) {
    return text.codePoints().noneMatch(c -> Character.isISOControl(c) && "\t\r\n".indexOf(c) < 0);
  }

  private boolean isCut() {
    return body.length < size;
  }

  private String shown() {
    return text.orElseGet(() -> HexFormat.of().formatHex(body));
  }

  /** One line with key and body. */
  String line() {
    return (key == null ? "-" : Output.harmless(key))
        + "\t"
        + Output.harmless(shown())
        + (isCut() ? "…" : "");
  }

  /** The whole message. */
  String page() {
    StringBuilder page = new StringBuilder();
    add(page, "id", id);
    add(page, "key", key == null ? "-" : key);
    add(page, "topic", topic);
    placeLines.forEach((name, value) -> add(page, name, value));
    headers.forEach((name, value) -> add(page, "header " + name, value));
    return page + body();
  }

  /** The body under a heading. A lone carriage return is escaped, or it would hide its line. */
  String body() {
    String how = text.isPresent() ? "text" : "hexadecimal";
    String cut = isCut() ? ", the first " + body.length : "";
    String lines = shown().replaceAll("\r(?!\n)", "\\\\x0d");
    return "body (%s, %d bytes%s)\n%s".formatted(how, size, cut, lines);
  }

  private static void add(StringBuilder page, String name, String value) {
    page.append(Output.harmless(name)).append(": ").append(Output.harmless(value)).append('\n');
  }

  Map<String, @Nullable Object> json() {
    Map<String, @Nullable Object> fields = Output.fields("id", id, "key", key, "topic", topic);
    fields.putAll(place);
    fields.put("headers", headers);
    fields.put("body", shown());
    fields.put("encoding", text.isPresent() ? "utf-8" : "hex");
    fields.put("bytes", size);
    fields.put("cut", isCut());
    return fields;
  }
}
