// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import io.bowline.engine.Internal;
import io.bowline.message.Message;
import io.bowline.transport.Receipt;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.SenderContext;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The context of an observation of a send, from the call of {@code send} to the outcome, including
 * all retries. What is set in its carrier before the observation has started is sent as headers,
 * the same at every attempt. For your own conventions, filters and handlers.
 */
public final class SendContext extends SenderContext<Map<String, String>> {
  private final Message message;
  private final Sender sender;
  private volatile @Nullable Outcome outcome;
  private volatile @Nullable Receipt receipt;

  /**
   * The producer of a message.
   *
   * @param system the kind of broker, such as {@code kafka}
   * @param source the producer's source
   */
  public record Sender(String system, String source) {}

  /** Creates the context of one send. The message must already have its id. */
  public SendContext(Sender sender, Message message) {
    super(SendContext::putHeader, Kind.PRODUCER);
    this.sender = sender;
    this.message = message;
    setCarrier(new LinkedHashMap<>());
    setRemoteServiceName(sender.system);
  }

  private static void putHeader(@Nullable Map<String, String> headers, String name, String value) {
    if (headers != null) {
      headers.put(name, value);
    }
  }

  /** The producer of the message. */
  public Sender sender() {
    return sender;
  }

  /** The message, with its id, without the headers that the observation adds. */
  public Message message() {
    return message;
  }

  /** How the send ended; empty until it did. */
  public Optional<Outcome> outcome() {
    return Optional.ofNullable(outcome);
  }

  /** Where the message is stored; empty until it is confirmed. */
  public Optional<Receipt> receipt() {
    return Optional.ofNullable(receipt);
  }

  /**
   * Records how the send ended; called by the producer, before the observation stops.
   *
   * @param receipt null unless it was confirmed
   * @hidden
   */
  @Internal
  public void ended(Outcome outcome, @Nullable Receipt receipt) {
    this.outcome = outcome;
    this.receipt = receipt;
  }
}
