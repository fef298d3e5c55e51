// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.message.Received;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The context of an observation of one attempt: a call of the handler, or the sending of a dead
 * letter. Its carrier are the headers of the message. For your own conventions, filters and
 * handlers.
 */
public final class HandleContext extends ReceiverContext<Map<String, String>> {
  private final Receiver receiver;
  private final Received message;
  private final Step step;

  /** The step that is observed: handling the message, or sending its dead letter. */
  public enum Step {
    /** The observed step is a call of the handler. */
    PROCESS("process"),
    /** A copy goes to the dead-letter topic. */
    DEAD_LETTER("dead-letter");

    private final String observationValue;

    Step(String observationValue) {
      this.observationValue = observationValue;
    }

    /** The name of this step in observations. */
    public String word() {
      return observationValue;
    }
  }

  /**
   * The kind of broker and the group that receive a message.
   *
   * @param system the kind of broker, such as {@code kafka}
   * @param group the consumer's group
   */
  public record Receiver(String system, String group) {}

  /** Creates the context for one attempt at this message. */
  public HandleContext(Receiver receiver, Received message, Step step) {
    super(HandleContext::readHeader, Kind.CONSUMER);
    this.receiver = receiver;
    this.message = message;
    this.step = step;
    setCarrier(message.headers());
    setRemoteServiceName(receiver.system);
  }

  private static @Nullable String readHeader(@Nullable Map<String, String> headers, String name) {
    return headers == null ? null : headers.get(name);
  }

  /** The kind of broker and the group that receive the message. */
  public Receiver receiver() {
    return receiver;
  }

  /** The message of the observed attempt. */
  public Received message() {
    return message;
  }

  /** Whether the message is processed or dead-lettered. */
  public Step step() {
    return step;
  }
}
