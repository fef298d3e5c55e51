// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.RawMessage;
import io.bowline.message.RawMessage.Header;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Writes and reads the in-memory broker's messages as they are, by a healthy transport. */
public final class MemoryPlainClient implements PlainClient {
  private static final byte[] BINARY = {0, (byte) 0xff, 7};

  private final Transport transport;

  /** By this transport, which it closes. */
  public MemoryPlainClient(Transport transport) {
    this.transport = transport;
  }

  @Override
  public Set<Feature> features() {
    return EnumSet.allOf(Feature.class);
  }

  @Override
  public void write(String topic, Feature feature) {
    RawMessage raw =
        new RawMessage(
            feature == Feature.BINARY_KEY ? Optional.of(BINARY) : Optional.empty(),
            headers(feature),
            feature != Feature.NO_BODY,
            feature == Feature.PROPERTIES ? Map.of("tag", "t") : Map.of());
    byte[] body = feature == Feature.NO_BODY ? new byte[0] : "body".getBytes(UTF_8);
    String key = feature == Feature.BINARY_KEY ? "0x00ff07" : null;
    transport.send(new Outgoing("id", topic, 0, key, Map.of(), body, Optional.of(raw))).join();
  }

  private static List<Header> headers(Feature feature) {
    return switch (feature) {
      case BINARY_HEADER -> List.of(new Header("h", Optional.of(BINARY)));
      case NULL_HEADER -> List.of(new Header("h", Optional.empty()));
      case REPEATED_HEADER ->
          List.of(new Header("h", Optional.of("1")), new Header("h", Optional.of("2")));
      case ODD_HEADER_NAME -> List.of(new Header("größe 1", Optional.of("x")));
      default -> List.of();
    };
  }

  @Override
  public String read(String topic, String group) {
    List<Delivery> got = new ArrayList<>();
    try (Subscription subscription =
        transport.subscribe(new SubscriptionSpec(topic, group, 1), new IgnoringListener())) {
      Patience.until("a message", () -> got.addAll(subscription.poll(1, Duration.ofMillis(50))));
      assertTrue(subscription.accept(got.getFirst()));
    }
    RawMessage raw = got.getFirst().raw();
    StringBuilder text = new StringBuilder();
    raw.key().ifPresent(key -> text.append(shown(key)));
    raw.headers().forEach(each -> text.append('\n').append(each.name()).append(shown(each)));
    return text.append(raw.hasBody()).append(raw.properties()).toString();
  }

  private static String shown(Header header) {
    return header.value().map(MemoryPlainClient::shown).orElse("-");
  }

  private static String shown(Object value) {
    return value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : value.toString();
  }

  @Override
  public void close() {
    transport.close();
  }
}
