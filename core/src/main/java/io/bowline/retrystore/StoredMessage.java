// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore;

import io.bowline.message.Received;
import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import java.time.Instant;
import java.util.Optional;

/**
 * A message in a {@link RetryStore}. Do not change the arrays.
 *
 * @param row identifies it within its queue, while that exists; a later message has a higher number
 * @param content what was stored, with the attempts so far
 * @param storedAt when it was stored
 * @param skipped whether it goes to the dead letters without another attempt
 * @param editedBody the body that an operator gave it
 */
public record StoredMessage(
    long row, Content content, Instant storedAt, boolean skipped, Optional<byte[]> editedBody) {

  /** What a message takes in memory in addition to its arrays, for {@link #size}: 1 KiB. */
  public static final int OVERHEAD = 1_024;

  /**
   * A message as a consumer stores it.
   *
   * @param id the message id, of any length
   * @param envelope key, headers and position, in a format of Bowline that a store need not read
   * @param body the original body
   * @param attempts how many attempts have failed
   * @param deferrals how often it was put off without using up an attempt
   */
  @SuppressWarnings("ArrayRecordComponent") // bodies are not copied, and not compared
  public record Content(String id, byte[] envelope, byte[] body, int attempts, int deferrals) {

    /** Returns a copy with these counts of failed attempts and deferrals. */
    public Content tried(int attempts, int deferrals) {
      return new Content(id, envelope, body, attempts, deferrals);
    }
  }

  /**
   * The message as it was received, with its original body. Header values of types that only the
   * broker's client knows are bytes in its {@link Received#raw() raw} form.
   *
   * @throws IllegalArgumentException if a newer version of Bowline has stored it
   */
  public Received message() {
    return RetryEnvelopeCodec.decode(content.envelope, content.body, bytes -> bytes).asReceived();
  }

  /** The bytes of its envelope and its bodies, and {@link #OVERHEAD}. */
  public long size() {
    long edited = editedBody.map(body -> body.length).orElse(0);
    return OVERHEAD + edited + content.envelope.length + content.body.length;
  }
}
