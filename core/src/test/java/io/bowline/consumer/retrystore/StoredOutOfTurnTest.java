// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retrystore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.retrystore.RetryStoreFixture.Member;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Messages with a retry store that wait for the message "a order". */
class StoredOutOfTurnTest {
  private static final String ORDER = "a order";

  private final RetryStoreFixture fixture = new RetryStoreFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private void handle(Received message) throws InterruptedException {
    boolean early = !message.text().equals(ORDER) && !fixture.handled().contains(ORDER);
    if (early && !fixture.failing.containsKey(message.text())) {
      throw new OutOfTurn("the order is missing");
    }
    fixture.handle(message);
  }

  @Test
  void aParkedKeyNamesTheMessageThatFailedAndNotOneThatItPassed() {
    fixture.fail("a payment");
    Member member =
        fixture.joined(fixture.builder().deadLetters("dead").parkKey().start(this::handle));
    member.deliver("a payment", "a typo");
    member.awaitAccepted(2);
    String typo = fixture.keys.messages("a", 2).get(1).content().id();
    fixture.failing.clear();
    fixture.failing.put("a typo", new Unprocessable("unknown event"));
    fixture.store.advance(RetryStoreFixture.HOUR);
    fixture.awaitParked("a");
    assertEquals(typo, fixture.keys.find("a").orElseThrow().messageId());
    assertTrue(fixture.keys.edit("a", typo, ORDER.getBytes(UTF_8)));
    fixture.awaitEmpty();
    assertEquals(List.of(ORDER, "a payment"), fixture.handled());
  }

  @Test
  void anAwaitedMessageIsFoundBehindMoreThanALeaseHolds() {
    fixture.fail("a1");
    Member member = fixture.joined(fixture.builder().start(this::handle));
    String[] items = RetryStoreFixture.run("a", 450);
    member.deliver(items);
    member.deliver(ORDER);
    member.awaitAccepted(451);
    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of(items), fixture.handled().subList(1, 451));
  }

  @Test
  void aMessageOutOfTurnEntersTheStoreOnlyIfNewLanesWaitForIt() {
    Retry often = Retry.forever().backoff(Duration.ofMillis(1), Duration.ofMillis(1));
    Member member =
        fixture.joined(
            fixture
                .builder()
                .retry(often)
                .retryStore(fixture.store, Duration.ZERO)
                .start(this::handle));
    member.deliver("a payment");
    member.awaitDegraded("calls of the handler all failed");
    assertEquals(0, fixture.keys.summary().messages());
    member.broker().deliver(0, null, "", Map.of(Watermark.HEADER, "2;seal=growth"));
    member.awaitAccepted(2);
    assertEquals(1, fixture.keys.summary().messages());
  }
}
