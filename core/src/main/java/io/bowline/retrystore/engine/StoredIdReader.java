// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore.engine;

import io.bowline.retrystore.StoredKeys;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The stored keys of a group, if their ids can be read without the bodies. */
public interface StoredIdReader {
  /** The most keys, and messages of a key, that are read from a store without this interface. */
  int MAX_LISTED = 100_000;

  /** Reads the id of each message that stays stored during the call. */
  void forEachId(Consumer<String> visitor);

  /** Reads the ids in any store. */
  static void forEachId(StoredKeys keys, Consumer<String> visitor) {
    if (keys instanceof StoredIdReader reader) {
      reader.forEachId(visitor);
      return;
    }
    // A key that is parked or released meanwhile is in one of the three lists.
    Stream.of(keys.waiting(MAX_LISTED), keys.parked(MAX_LISTED), keys.waiting(MAX_LISTED))
        .flatMap(List::stream)
        .forEach(stored -> {
          visitor.accept(stored.messageId());
          stored.key().filter(_ -> stored.messages() > 1).stream()
              .flatMap(key -> keys.messages(key, MAX_LISTED).stream())
              .forEach(message -> visitor.accept(message.content().id()));
        });
  }
}
