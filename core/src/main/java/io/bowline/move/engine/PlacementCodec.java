// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.move.engine.Placement.Owner;
import io.bowline.move.engine.Placement.RollCall;
import io.bowline.transport.Cluster;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;

/** The stored form of a placement: see {@code docs/internals/wire-format.md}. */
public final class PlacementCodec {
  private static final String VERSION = "1";
  private static final String OTHER = "other.";
  private static final String ROLL_CALL = "rollcall";

  private final Map<String, Set<String>> fields = new LinkedHashMap<>();

  private PlacementCodec() {}

  public static byte[] write(Placement placement) {
    PlacementCodec out = new PlacementCodec();
    out.all(placement.owner().isOutbox() ? "outbox" : "group").add(placement.owner().name());
    out.all("topic").add(placement.topic());
    out.all("state").add(placement.state().name());
    out.all("lanes").add(Integer.toString(placement.lanes()));
    out.all("letters").addAll(placement.letterTopics());
    out.put("", placement.broker());
    Optional.ofNullable(placement.other()).ifPresent(other -> out.put(OTHER, other));
    if (placement.rollCall() != RollCall.UNSUPPORTED) {
      out.all(ROLL_CALL).add(placement.rollCall().name());
    }
    StringJoiner text = new StringJoiner(";").add(VERSION);
    out.fields.forEach(
        (name, values) ->
            values.forEach(value -> text.add(name + "=" + URLEncoder.encode(value, UTF_8))));
    return text.toString().getBytes(UTF_8);
  }

  private void put(String prefix, BrokerIdentity broker) {
    all(prefix + "system").add(broker.system());
    all(prefix + "host").addAll(broker.hosts());
    all(prefix + "namespace").add(broker.cluster().namespace());
    all(prefix + "name").addAll(broker.cluster().names());
    all(prefix + "id").addAll(broker.cluster().ids());
  }

  public static Placement read(byte[] stored) {
    String[] parts = new String(stored, UTF_8).split(";", -1);
    if (!parts[0].equals(VERSION)) {
      throw new IllegalStateException(
          "The stored record of a topic's broker has an unknown format: upgrade Bowline");
    }
    PlacementCodec in = new PlacementCodec();
    for (String part : parts) {
      String[] field = part.split("=", 2);
      if (field.length == 2) {
        in.all(field[0]).add(URLDecoder.decode(field[1], UTF_8));
      }
    }
    String topic = in.one("topic");
    return new Placement(
        in.all("outbox").isEmpty()
            ? Owner.group(in.one("group"), topic)
            : Owner.outbox(in.one("outbox")),
        topic,
        Placement.State.valueOf(in.one("state")),
        in.broker(""),
        Integer.parseInt(in.one("lanes")),
        in.all(OTHER + "system").isEmpty() ? null : in.broker(OTHER),
        in.all("letters"),
        in.all(ROLL_CALL).isEmpty() ? RollCall.UNSUPPORTED : RollCall.valueOf(in.one(ROLL_CALL)));
  }

  private BrokerIdentity broker(String prefix) {
    Cluster cluster =
        new Cluster(one(prefix + "namespace"), all(prefix + "name"), all(prefix + "id"));
    return new BrokerIdentity(one(prefix + "system"), all(prefix + "host"), cluster);
  }

  private Set<String> all(String name) {
    return fields.computeIfAbsent(name, absent -> new TreeSet<>());
  }

  private String one(String name) {
    return all(name).stream()
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "The stored record of a topic's broker lacks its " + name));
  }
}
