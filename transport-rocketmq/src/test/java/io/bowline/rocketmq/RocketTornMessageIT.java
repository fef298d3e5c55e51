// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.audit.Finding.Status;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A message that the broker was storing when it crashed. */
@Tag("long")
final class RocketTornMessageIT {
  private static final String TOPIC = "orders";

  @TempDir private Path folder;

  @Test
  void itIsDeliveredWithoutKeyAndHeadersByDefault() throws IOException {
    assertEquals(
        List.of("first k7 {a=1, z=2}", "torn null {}", "last k7 {a=1, z=2}"),
        receivedAfterACrash("false", Status.FAIL));
  }

  @Test
  void itIsDiscardedByABrokerThatStoresACrc() throws IOException {
    assertEquals(
        List.of("first k7 {a=1, z=2}", "last k7 {a=1, z=2}"),
        receivedAfterACrash("true", Status.PASS));
  }

  private List<String> receivedAfterACrash(String crc, Status audited) throws IOException {
    LocalRocketSetup setup =
        LocalRocketSetup.plain()
            .broker("storePathCommitLog", folder.toString())
            .broker("enabledAppendPropCRC", crc)
            .broker("forceVerifyPropCRC", crc);
    try (LocalRocket broker = LocalRocket.startNew(setup);
        Transport transport =
            new RocketTransportProvider().open(Patience.config(broker.address()))) {
      transport.admin().ensure(TopicSpec.of(TOPIC).lanes(1).groups("billing"));
      assertEquals(audited, transport.admin().audit(TOPIC).finding("property-crc").status());
      transport.send(message("first")).join();
      transport.send(message("torn")).join();
      broker.kill();
      tearLastMessage();
      broker.start();
      Patience.until("a message is stored", () -> isStored(transport, message("last")));
      try (Subscription reader =
          transport.subscribe(new SubscriptionSpec(TOPIC, "billing", 10), Reading.ANY_LANE)) {
        return Reading.receive(
                reader, got -> got.stream().anyMatch(one -> Reading.text(one).equals("last")))
            .stream()
            .map(one -> Reading.text(one) + " " + one.key() + " " + one.headers())
            .distinct()
            .toList();
      }
    }
  }

  private static Outgoing message(String text) {
    return new Outgoing(text, TOPIC, 0, "k7", Map.of("a", "1", "z", "2"), text.getBytes(UTF_8));
  }

  private static boolean isStored(Transport transport, Outgoing message) {
    return transport.send(message).handle((_, failure) -> failure == null).join();
  }

  /**
   * Leaves the last message as a killed broker does whose write reached the next page of the file:
   * its second half is missing. The broker writes the properties last, in the order of a hash map.
   */
  private void tearLastMessage() throws IOException {
    Path file = folder.resolve("0".repeat(20));
    String stored = new String(Files.readAllBytes(file), ISO_8859_1);
    int key = stored.lastIndexOf("bowline-key\u0001");
    int end = stored.indexOf('\0', key);
    try (RandomAccessFile log = new RandomAccessFile(file.toFile(), "rw")) {
      log.seek(key);
      log.write(new byte[end - key]);
    }
  }
}
