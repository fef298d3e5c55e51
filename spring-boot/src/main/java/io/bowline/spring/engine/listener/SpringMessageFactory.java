// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.message.Received;
import io.bowline.spring.BowlineListener;
import java.util.Map;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.support.GenericMessage;

/** Converts received messages to those of spring-messaging. */
final class SpringMessageFactory {
  private SpringMessageFactory() {}

  /**
   * A Spring message with this payload, the headers of the message, and its key as {@link
   * BowlineListener#KEY}.
   */
  static Message<Object> of(
      Received message,
      Map<String, String> headers,
      Map<String, Object> derivedHeaders,
      Object payload) {
    return new GenericMessage<>(payload, new IdPreservingHeaders(message, headers, derivedHeaders));
  }

  /**
   * Message headers that keep a sender's {@code id} and {@code timestamp}, which Spring would
   * replace with its own.
   */
  private static final class IdPreservingHeaders extends MessageHeaders {
    private static final long serialVersionUID = 1;

    IdPreservingHeaders(
        Received message, Map<String, String> headers, Map<String, Object> derived) {
      super(null, ID_VALUE_NONE, -1L);
      Map<String, Object> all = getRawHeaders();
      all.putAll(headers);
      all.remove(BowlineListener.KEY);
      message.key().ifPresent(key -> all.put(BowlineListener.KEY, key));
      all.putAll(derived);
    }
  }
}
