// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

/**
 * A Redis operation of a store failed, or its result is unknown. The message says what, where and
 * why.
 */
public final class RedisStoreException extends RuntimeException {
  private static final long serialVersionUID = 1;

  RedisStoreException(String message, Throwable cause) {
    super(message, cause);
  }
}
