// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.transport.Provisioning.Part.State;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of creating or comparing a topic: what was created, what exists, and what differs from
 * the request. Immutable.
 *
 * @param topic its name
 * @param lanes how many lanes it has, or would have
 * @param parts the topic, its groups, its dead letters and their settings
 */
public record Provisioning(String topic, int lanes, List<Part> parts) {

  /** Copies the list. */
  public Provisioning {
    parts = List.copyOf(parts);
  }

  /** Whether to create what is missing. */
  public enum Mode {
    /** Creates what is missing. */
    MAKE,
    /** Only compares, and changes nothing. */
    LOOK
  }

  /**
   * One part of a topic.
   *
   * @param what its name: {@code topic beans.deduct}, {@code replication factor of topic
   *     beans.deduct}
   * @param state the result
   * @param wanted the requested value
   * @param found the existing value; empty if it is missing or was just created
   */
  public record Part(String what, State state, String wanted, String found) {

    /** The result for a part. */
    public enum State {
      /** The part does not exist; only with {@link Mode#LOOK}. */
      MISSING,
      /** The part did not exist and was created. */
      MADE,
      /** The part exists as requested. */
      PRESENT,
      /** The part exists with another value, and was not changed. */
      DIFFERENT,
      /** The part exists, but its value could not be read, for example without the permission. */
      UNREAD
    }

    /** A part that did not exist; it was created unless the mode is {@link Mode#LOOK}. */
    public static Part absent(Mode mode, String what, String wanted) {
      return new Part(what, mode == Mode.MAKE ? State.MADE : State.MISSING, wanted, "");
    }

    /** A part that exists. */
    public static Part compared(String what, String wanted, String found) {
      return new Part(what, wanted.equals(found) ? State.PRESENT : State.DIFFERENT, wanted, found);
    }

    /** The part as one line, with the wanted and the found value if they differ. */
    @Override
    public String toString() {
      return switch (state) {
        case MISSING, MADE, PRESENT -> "%-9s %s: %s".formatted(state, what, wanted);
        case DIFFERENT -> "%-9s %s: wanted %s, found %s".formatted(state, what, wanted, found);
        case UNREAD -> "%-9s %s: wanted %s, but %s".formatted(state, what, wanted, found);
      };
    }
  }

  /** Whether everything exists as requested, as far as it could be read. */
  public boolean isAsAsked() {
    return parts(State.MISSING).isEmpty() && parts(State.DIFFERENT).isEmpty();
  }

  /** The parts that are in this state. */
  public List<Part> parts(State state) {
    return parts.stream().filter(part -> part.state() == state).toList();
  }

  /** This topic, with the parts of another one after its own. */
  Provisioning withPartsOf(Provisioning other) {
    return new Provisioning(
        topic, lanes, Stream.concat(parts.stream(), other.parts.stream()).toList());
  }

  /** The result as text for people, with one line for each part. */
  @Override
  public String toString() {
    return parts.stream().map(Part::toString).collect(Collectors.joining("\n"));
  }
}
