// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.message.RawMessage;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A delivery of a stored message. Settled only by its subscription's thread. */
final class MemoryDelivery implements Delivery {
  private final StoredMessage stored;
  private final int attempt;

  /** The member that received this delivery; null if a cursor has read it. */
  private final @Nullable MemoryGroupMember member;

  private final byte[] body;
  boolean settled;

  MemoryDelivery(StoredMessage stored, int attempt, @Nullable MemoryGroupMember member) {
    this.stored = stored;
    this.attempt = attempt;
    this.member = member;
    this.body = stored.message().body().clone();
  }

  @Nullable MemoryGroupMember member() {
    return member;
  }

  long offset() {
    return stored.offset();
  }

  @Override
  public String topic() {
    return stored.message().topic();
  }

  @Override
  public int lane() {
    return stored.message().lane();
  }

  @Override
  public @Nullable String key() {
    return stored.message().key();
  }

  @Override
  public Map<String, String> headers() {
    return stored.message().headers();
  }

  @Override
  public byte[] body() {
    return body;
  }

  /**
   * For a copied message, returns the raw headers of its original, followed by its other headers as
   * text.
   */
  @Override
  public RawMessage raw() {
    Outgoing message = stored.message();
    Optional<RawMessage> copied = message.raw();
    if (copied.isEmpty()) {
      return Delivery.super.raw();
    }
    RawMessage raw = copied.get();
    List<RawMessage.Header> headers = new ArrayList<>(raw.headers());
    headers.addAll(RawMessage.ofText(null, raw.rest(message.headers())).headers());
    return new RawMessage(raw.key(), headers, raw.hasBody(), raw.properties());
  }

  @Override
  public int attempt() {
    return attempt;
  }

  @Override
  public String position() {
    return Long.toString(stored.offset());
  }

  @Override
  public String nativeId() {
    return topic() + "/" + lane() + "/" + position();
  }

  @Override
  public OptionalLong logTimestamp() {
    return OptionalLong.of(stored.storedAtMillis());
  }

  @Override
  public String toString() {
    return "Delivery[" + nativeId() + ", key=" + key() + ", attempt=" + attempt + "]";
  }
}
