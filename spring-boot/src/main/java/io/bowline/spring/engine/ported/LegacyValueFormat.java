// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.message.Message;
import io.bowline.message.Received;
import java.lang.reflect.Type;
import java.util.Optional;

/** How a service wrote and read values before it was ported. Thread-safe. */
interface LegacyValueFormat extends AutoCloseable {
  /** The message with the value as its body; empty if the format does not cover the value. */
  Optional<Message> write(Object value, Message message);

  /** The value for a parameter of this type; a String or byte[] if it is not converted further. */
  Object read(Received message, Type type);

  /**
   * Adds what receivers from before the port need to a message whose body the application's mapper
   * has written.
   */
  default Message addLegacyMetadata(Message json) {
    return json;
  }

  @Override
  default void close() {}
}
