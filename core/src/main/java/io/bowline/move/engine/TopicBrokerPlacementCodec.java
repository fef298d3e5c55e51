// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.RollCallState;
import io.bowline.transport.Cluster;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;

/**
 * Writes and reads the stored forms of a placement, the record of which broker has a topic, and of
 * a group's pause: see {@code docs/internals/wire-format.md}.
 */
public final class TopicBrokerPlacementCodec {
  private static final String VERSION = "1";
  private static final String OTHER_BROKER_PREFIX = "other.";
  private static final String ROLL_CALL_FIELD = "rollcall";

  private final Map<String, Set<String>> valuesByField = new LinkedHashMap<>();

  private TopicBrokerPlacementCodec() {}

  public static byte[] write(TopicBrokerPlacement placement) {
    TopicBrokerPlacementCodec out = new TopicBrokerPlacementCodec();
    out.valuesOf(placement.owner().isOutbox() ? "outbox" : "group").add(placement.owner().name());
    out.valuesOf("topic").add(placement.topic());
    out.valuesOf("state").add(placement.state().name());
    out.valuesOf("lanes").add(Integer.toString(placement.laneCount()));
    out.valuesOf("letters").addAll(placement.deadLetterAndShedTopics());
    out.writeBroker("", placement.broker());
    Optional.ofNullable(placement.otherBrokerOfMove())
        .ifPresent(other -> out.writeBroker(OTHER_BROKER_PREFIX, other));
    if (placement.rollCall() != RollCallState.UNSUPPORTED) {
      out.valuesOf(ROLL_CALL_FIELD).add(placement.rollCall().name());
    }
    return out.toBytes();
  }

  public static byte[] write(GroupPause pause) {
    TopicBrokerPlacementCodec out = new TopicBrokerPlacementCodec();
    out.valuesOf("group").add(pause.group());
    out.valuesOf("by").add(pause.by());
    out.valuesOf("since").add(pause.since().toString());
    out.valuesOf("reason").add(pause.reason());
    out.valuesOf("confirmed").addAll(pause.confirmedTopics());
    return out.toBytes();
  }

  private byte[] toBytes() {
    StringJoiner text = new StringJoiner(";").add(VERSION);
    valuesByField.forEach((name, values) ->
        values.forEach(value -> text.add(name + "=" + URLEncoder.encode(value, UTF_8))));
    return text.toString().getBytes(UTF_8);
  }

  private void writeBroker(String prefix, BrokerIdentity broker) {
    valuesOf(prefix + "system").add(broker.system());
    valuesOf(prefix + "host").addAll(broker.hosts());
    valuesOf(prefix + "namespace").add(broker.cluster().namespace());
    valuesOf(prefix + "name").addAll(broker.cluster().names());
    valuesOf(prefix + "id").addAll(broker.cluster().ids());
  }

  private static TopicBrokerPlacementCodec parse(byte[] stored) {
    String[] parts = new String(stored, UTF_8).split(";", -1);
    if (!parts[0].equals(VERSION)) {
      throw new IllegalStateException(
          "The stored record of a topic's broker or of a pause has an unknown format: upgrade"
              + " Bowline");
    }
    TopicBrokerPlacementCodec in = new TopicBrokerPlacementCodec();
    for (String part : parts) {
      String[] field = part.split("=", 2);
      if (field.length == 2) {
        in.valuesOf(field[0]).add(URLDecoder.decode(field[1], UTF_8));
      }
    }
    return in;
  }

  public static GroupPause readPause(byte[] stored) {
    TopicBrokerPlacementCodec in = parse(stored);
    return new GroupPause(
        in.requireValue("group"),
        in.requireValue("by"),
        Instant.parse(in.requireValue("since")),
        in.requireValue("reason"),
        in.valuesOf("confirmed"));
  }

  public static TopicBrokerPlacement read(byte[] stored) {
    TopicBrokerPlacementCodec in = parse(stored);
    String topic = in.requireValue("topic");
    return new TopicBrokerPlacement(
        in.valuesOf("outbox").isEmpty()
            ? GroupOrOutbox.group(in.requireValue("group"), topic)
            : GroupOrOutbox.outbox(in.requireValue("outbox")),
        topic,
        TopicBrokerPlacement.MoveState.valueOf(in.requireValue("state")),
        in.readBroker(""),
        Integer.parseInt(in.requireValue("lanes")),
        in.valuesOf(OTHER_BROKER_PREFIX + "system").isEmpty()
            ? null
            : in.readBroker(OTHER_BROKER_PREFIX),
        in.valuesOf("letters"),
        in.valuesOf(ROLL_CALL_FIELD).isEmpty()
            ? RollCallState.UNSUPPORTED
            : RollCallState.valueOf(in.requireValue(ROLL_CALL_FIELD)));
  }

  private BrokerIdentity readBroker(String prefix) {
    Cluster cluster =
        new Cluster(
            requireValue(prefix + "namespace"), valuesOf(prefix + "name"), valuesOf(prefix + "id"));
    return new BrokerIdentity(requireValue(prefix + "system"), valuesOf(prefix + "host"), cluster);
  }

  private Set<String> valuesOf(String name) {
    return valuesByField.computeIfAbsent(name, _ -> new TreeSet<>());
  }

  private String requireValue(String name) {
    return valuesOf(name).stream()
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                "The stored record of a topic's broker or of a pause lacks its " + name));
  }
}
