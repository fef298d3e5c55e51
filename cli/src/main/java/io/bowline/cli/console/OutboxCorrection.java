// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.message.Message;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an operator changes in a refused message of an outbox. A broker refuses one for its size or
 * for a header, such as a tag, so a body that the page cannot show can be replaced or kept.
 */
final class OutboxCorrection {
  /** Null keeps the body. */
  final byte @Nullable [] body;

  private final @Nullable String newHeader;
  private final @Nullable String removedHeader;

  private OutboxCorrection(
      byte @Nullable [] body, @Nullable String newHeader, @Nullable String removedHeader) {
    this.body = body;
    this.newHeader = newHeader;
    this.removedHeader = removedHeader;
  }

  /** Reads the form, and refuses one that changes nothing. */
  static OutboxCorrection of(HttpRequestParameters parameters) {
    String header = parameters.optional("header");
    String removed = parameters.optional("without");
    if (header != null && header.indexOf('=') < 1) {
      throw new Refusal(400, "Write the header as NAME=VALUE.");
    }
    boolean keepsBody = parameters.optional("body") == null && (header != null || removed != null);
    return new OutboxCorrection(keepsBody ? null : parameters.editedBody(), header, removed);
  }

  /**
   * @throws IllegalArgumentException if the message has no such header, or cannot have the new one
   */
  Message applyTo(Message refused) {
    if (removedHeader != null && !refused.headers().containsKey(removedHeader)) {
      throw new IllegalArgumentException(
          "The message has no header %s. It has %s"
              .formatted(removedHeader, refused.headers().keySet()));
    }
    Message corrected = refused.withoutHeaders(name -> name.equals(removedHeader));
    if (newHeader != null) {
      String[] nameAndValue = newHeader.split("=", 2);
      corrected = corrected.header(nameAndValue[0], nameAndValue[1]);
    }
    return body == null ? corrected : corrected.body(body);
  }

  /** Continues the words "is sent". */
  String describe() {
    List<String> parts =
        new ArrayList<>(List.of(body == null ? "with its own body" : "with this body"));
    if (newHeader != null) {
      parts.add("with the header " + PageFormatter.formatName(newHeader));
    }
    if (removedHeader != null) {
      parts.add("without the header " + PageFormatter.formatName(removedHeader));
    }
    return String.join(", ", parts);
  }
}
