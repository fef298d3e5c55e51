// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.Message;
import io.bowline.message.MessageInterceptor;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The interceptors of a producer or an outbox, in the order in which they run. Immutable. */
public record MessageInterceptorChain(List<MessageInterceptor> all) {
  public static final MessageInterceptorChain NONE = new MessageInterceptorChain(List.of());

  public MessageInterceptorChain followedBy(MessageInterceptor next) {
    return new MessageInterceptorChain(
        Stream.concat(all.stream(), Stream.of(Objects.requireNonNull(next, "interceptor")))
            .toList());
  }

  public List<Message> apply(List<Message> messages) {
    return all.isEmpty() ? messages : messages.stream().map(this::apply).toList();
  }

  public Message apply(Message message) {
    Message result = message;
    for (int i = 0; i < all.size(); i++) {
      result = all.get(i).intercept(result);
      if (result == null
          || !result.topic().equals(message.topic())
          || !result.key().equals(message.key())) {
        throw new IllegalStateException(
            "A message to topic %s is not sent: interceptor %s returned %s. Return a message with the same topic and key, or throw"
                .formatted(
                    message.topic(),
                    all.get(i).getClass().getName(),
                    result == null ? "null" : "one with another topic or key"));
      }
    }
    return result;
  }
}
