// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

/**
 * The cause of a postponement if the database keeps aborting a handler's transaction to uphold its
 * isolation level. Its text names the cure and has nothing of the database's, so health shows it.
 */
public final class SerializationFailure extends Exception {
  private static final long serialVersionUID = 1;

  /** The cause and its cure. */
  public static final String DESCRIPTION =
      "serialization failures, since other transactions keep changing its rows. Key the messages"
          + " by the contested row, lock that row before the first read, or run the handler at"
          + " READ COMMITTED if its updates are atomic";

  public SerializationFailure(Throwable cause) {
    super(DESCRIPTION, cause);
  }
}
