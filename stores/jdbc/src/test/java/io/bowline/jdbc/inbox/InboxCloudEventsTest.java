// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** CloudEvents in binary mode, in an inbox in H2. */
final class InboxCloudEventsTest {
  private static final String KAFKA = "ce_";

  private InboxFixture fixture;
  private JdbcInbox inbox;
  private int position;

  @BeforeEach
  void open() throws SQLException {
    fixture = new InboxFixture(TestDatabases.h2());
    inbox = JdbcInbox.in(fixture.database, "billing").open();
  }

  @AfterEach
  void close() {
    inbox.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {KAFKA, "ce-", "cloudEvents_", "cloudEvents:"})
  void anEventThatIsPublishedAgainIsAppliedOnce(String prefix) throws Exception {
    Received first = event(prefix, "beans", Map.of());
    Received other = event(prefix, "beans", Map.of(prefix + "id", "2"));
    assertEquals(List.of(first, other), applied(first, event(prefix, "beans", Map.of()), other));
    assertEquals(List.of(), applied(event(prefix, "beans", Map.of(prefix + "time", "later"))));
    assertEquals(2, inbox.duplicates());
  }

  @Test
  void anotherSourceTypeSubjectOrBodyIsAnotherEvent() throws Exception {
    Received[] events = {
      event(KAFKA, "beans", Map.of()),
      event(KAFKA, "beans", Map.of("ce_source", "/till")),
      event(KAFKA, "beans", Map.of("ce_type", "refunded")),
      event(KAFKA, "beans", Map.of("ce_subject", "cart")),
      event(KAFKA, "milk", Map.of())
    };
    assertEquals(List.of(events), applied(events));
  }

  @Test
  void aSenderThatUsesBowlineDecidesByItsIds() throws Exception {
    Received one = event(KAFKA, "beans", Map.of(StampCodec.HEADER, stamp("a", "shop")));
    Received two = event(KAFKA, "beans", Map.of(StampCodec.HEADER, stamp("b", "shop")));
    assertEquals(List.of(one, two), applied(one, two));
  }

  @Test
  void aReplayedPublicationIsTheSameEvent() throws Exception {
    Received first = event(KAFKA, "beans", Map.of());
    Map<String, String> replayed =
        Map.of(StampCodec.HEADER, stamp("a", "billing.replay"), DeadLetterHeaders.REPLAYS, "1");
    assertEquals(List.of(first), applied(first, event(KAFKA, "beans", replayed)));
  }

  private static String stamp(String id, String source) {
    return StampCodec.write(new Stamp(id, source, 1, null));
  }

  /** At a position of its own. */
  private Received event(String prefix, String body, Map<String, String> changes) {
    Map<String, String> headers = new HashMap<>();
    Map.of("specversion", "1.0", "id", "1", "source", "/shop", "type", "ordered")
        .forEach((name, value) -> headers.put(prefix + name, value));
    headers.putAll(changes);
    String at = Integer.toString(position++);
    Origin origin = new Origin(fixture.topic, 0, at, fixture.topic + "/0/" + at);
    return Received.of(origin, "anna", headers, body.getBytes(UTF_8));
  }

  private List<Received> applied(Received... batch) throws Exception {
    List<Received> seen = new ArrayList<>();
    inbox.batchHandler((messages, _) -> seen.addAll(messages)).handle(List.of(batch));
    return seen;
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "/shop 1"})
  void anEventIsAppliedOnceThoughItsSenderMovesToBowlineOrBack(String id) throws Exception {
    Map<String, String> stamped = Map.of(StampCodec.HEADER, stamp(id, "shop"));
    Received first = event(KAFKA, "beans", Map.of());
    assertEquals(List.of(first), applied(first, event(KAFKA, "beans", stamped)));

    String next = id.replace('1', '2');
    Received second =
        event(KAFKA, "beans", Map.of("ce_id", "2", StampCodec.HEADER, stamp(next, "shop")));
    assertEquals(List.of(second), applied(second, event(KAFKA, "beans", Map.of("ce_id", "2"))));
  }
}
