// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class CredentialsFetcherTest {
  private static final Credentials OLD = Credentials.of("shop", "old-secret");
  private static final Credentials NEW = Credentials.of("shop", "new-secret").token("a-secret");

  private static Supplier<Credentials> ofTransport(Supplier<Credentials> ofUser) {
    return TransportConfig.of(BrokerAddress.parse("kafka://localhost"))
        .credentials(ofUser)
        .connectTimeout(Duration.ofMinutes(2))
        .credentials()
        .orElseThrow();
  }

  @Test
  void aFailingSupplierLeavesItsLastAnswerInUse() {
    Iterator<Credentials> answers = List.of(OLD, NEW).iterator();
    Supplier<Credentials> logins = ofTransport(answers::next);
    assertEquals(List.of(OLD, NEW, NEW), List.of(logins.get(), logins.get(), logins.get()));
  }

  @Test
  void aFailureBeforeTheFirstAnswerCanBeRetried() {
    RuntimeException sealed = new IllegalStateException("the vault is sealed");
    Supplier<Credentials> logins =
        ofTransport(() -> {
          throw sealed;
        });
    TransportException failure = assertThrows(TransportException.class, logins::get);
    assertEquals(Verdict.NOT_STORED, failure.verdict());
    assertSame(sealed, failure.getCause());
  }

  @Test
  void aSupplierThatHangsIsCalledOnceAndStopsNoConnection() {
    AtomicInteger calls = new AtomicInteger();
    CompletableFuture<Credentials> late = new CompletableFuture<>();
    Supplier<Credentials> logins =
        ofTransport(() -> calls.incrementAndGet() == 1 ? OLD : late.join());
    for (int connection = 0; connection < 1_000; connection++) {
      assertEquals(OLD, logins.get());
    }
    assertEquals(2, calls.get());
    late.complete(NEW);
    Await.until("the late answer is used", () -> logins.get().equals(NEW));
  }

  @Test
  void aSecondLoginInTheAddressIsRefused() {
    TransportConfig config =
        TransportConfig.of(BrokerAddress.parse("rabbitmq://shop:a-secret@localhost"));
    String message =
        assertThrows(IllegalArgumentException.class, () -> config.credentials(() -> NEW))
            .toString();
    assertTrue(message.contains("Remove"), message);
    assertFalse(message.contains("secret"), message);
  }

  @Test
  void credentialsPrintNoSecret() {
    assertEquals("Credentials[shop]", NEW.toString());
  }
}
