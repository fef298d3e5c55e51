// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

/** An outbox that is filled first, and then drained to a topic. */
interface OutboxUnderTest extends AutoCloseable {

  /** Appends this many messages without sending them. */
  void fill(int messages) throws Exception;

  /** Sends all messages, and returns when the broker has confirmed them and the outbox is empty. */
  void drain(int messages) throws Exception;

  @Override
  void close();

  /** Opens an outbox for one measurement. */
  @FunctionalInterface
  interface Opener {
    OutboxUnderTest open(String topic) throws Exception;
  }
}
