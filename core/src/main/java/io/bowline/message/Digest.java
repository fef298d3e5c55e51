// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import io.bowline.engine.Internal;

/**
 * Computes digests of the bodies of a topic.
 *
 * @deprecated internal; producers write digests, and consumers check them
 * @hidden
 */
@Internal
@Deprecated
public final class Digest {
  private final io.bowline.message.engine.Digest delegate;

  public Digest(String topic) {
    delegate = new io.bowline.message.engine.Digest(topic);
  }

  public long of(byte[] body) {
    return delegate.of(body);
  }
}
