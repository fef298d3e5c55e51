// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.testkit.servers.BrokerServer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("sets system properties")
class SharedServerProviderTest {

  private static final String PROPERTY = "bowline.test.address";

  private final AtomicInteger started = new AtomicInteger();

  @AfterEach
  void forgetAddress() {
    System.clearProperty(PROPERTY);
    System.clearProperty("bowline.containers");
  }

  @Test
  void aGivenAddressWins() {
    System.setProperty(PROPERTY, "test://far:1");
    BrokerServer server =
        shared(Optional.of(new ExternalServer("test://container:1"))).getOrStart();
    assertEquals("test://far:1", server.address());
    assertFalse(server.breakable());
    assertThrows(UnsupportedOperationException.class, server::kill);
  }

  @Test
  void aSettingChoosesAProcessOverAContainer() {
    SharedServerProvider shared = shared(Optional.of(new ExternalServer("test://container:1")));
    System.setProperty("bowline.containers", "never");
    assertThrows(IllegalArgumentException.class, shared::getOrStart);

    System.setProperty("bowline.containers", "false");
    shared.getOrStart();
    assertEquals(1, started.get());
  }

  @Test
  void aContainerWinsOverAProcess() {
    BrokerServer server =
        shared(Optional.of(new ExternalServer("test://container:1"))).getOrStart();
    assertEquals("test://container:1", server.address());
    assertEquals(0, started.get());
  }

  @Test
  void aProcessIsStartedOnce() {
    SharedServerProvider shared = shared(Optional.empty());
    assertSame(shared.getOrStart(), shared.getOrStart());
    assertEquals(1, started.get());
  }

  @Test
  void anAddressOfAnotherKindIsRefused() {
    System.setProperty(PROPERTY, "kafka://far:1");
    SharedServerProvider shared = shared(Optional.empty());
    assertThrows(IllegalArgumentException.class, shared::getOrStart);
  }

  @Test
  void noErrorShowsThePasswordOfAGivenAddress() {
    System.setProperty(PROPERTY, "other://anna:secret@far:1");
    BrokerServer server = new ExternalServer("test://anna:secret@far:1");

    String shown =
        List.of(
                server,
                assertThrows(UnsupportedOperationException.class, server::kill),
                assertThrows(IllegalArgumentException.class, shared(Optional.empty())::getOrStart))
            .toString();

    assertFalse(shown.contains("secret"), shown);
  }

  private SharedServerProvider shared(Optional<BrokerServer> container) {
    return new SharedServerProvider(
        "test",
        () -> container,
        () -> new ExternalServer("test://local:" + started.incrementAndGet()));
  }
}
