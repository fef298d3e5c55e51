// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

/**
 * Receives the result of a send: one call of one method, on any thread, which it does not block.
 */
public interface SendCallback {

  /** The broker stored the message. */
  void confirmed(Receipt receipt);

  /**
   * The message was not confirmed; the {@linkplain TransportException#verdict() verdict} says what
   * that means.
   */
  void failed(TransportException failure);

  /**
   * Whether later sends of the lane must fail if this one is refused. The answer never changes, and
   * matters only to a transport that {@linkplain Transport#keepsOrderAfterRefusal offers that}. The
   * default is false.
   */
  default boolean hasDependents() {
    return false;
  }
}
