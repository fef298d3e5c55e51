// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import com.mongodb.MongoException;

/**
 * A store could not use MongoDB. After a write, that may still have succeeded, unless the cause
 * says otherwise.
 */
public final class MongoStoreException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** A failure with a message that says what was tried. */
  public MongoStoreException(String message, MongoException cause) {
    super(message, cause);
  }
}
