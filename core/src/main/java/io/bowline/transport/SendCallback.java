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
   * Whether the message is part of a run: messages of one key, of which none may be stored unless
   * all earlier ones are. No other message of the key is in flight meanwhile, so a run need not
   * keep its order with sends outside runs. The answer never changes, and matters only to a
   * transport that {@linkplain Transport#keepsOrderAfterRefusal offers runs}. The default is false.
   */
  default boolean isInRun() {
    return false;
  }

  /**
   * Whether the message may be {@linkplain #isWithdrawn withdrawn} later, as those of an outbox
   * relay may. A transport that can discard messages only by closing a client sends these through a
   * separate client, since they need not keep their order with other messages. The answer never
   * changes. The default is false.
   */
  default boolean isWithdrawable() {
    return false;
  }

  /**
   * Whether the message should no longer be written, because its outbox relay has left it to
   * another relay. A late copy would arrive behind newer messages of its key. A transport that
   * skips the message must still call {@link #failed}. Once true, the answer stays true. The
   * default is false.
   */
  default boolean isWithdrawn() {
    return false;
  }
}
