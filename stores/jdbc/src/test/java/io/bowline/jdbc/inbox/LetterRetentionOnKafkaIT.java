// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** The record of a dead letter follows a retention that the user has set for its topic. */
final class LetterRetentionOnKafkaIT {
  private final String topic = "orders-" + UUID.randomUUID();
  private final String dead = topic + ".dead";
  private final TopicSpec spec = TopicSpec.of(topic).lanes(1).groups(topic).deadLetters(dead);
  private final DataSource database = TestDatabases.h2();
  private final JdbcTemplate jdbc = new JdbcTemplate(database);
  private final JdbcInboxBuilder settings = JdbcInbox.in(database, topic).purgeByHand();

  @AutoClose private final Bowline bowline = Patience.connect(Servers.kafka().address());

  /** Records letters of these ages in days, and returns the ids of the copies after a purge. */
  private List<String> copiesAfterPurge(Map<String, Integer> daysById) {
    JdbcSchema.of(database).create();
    try (JdbcInbox inbox = settings.open();
        var _ =
            bowline
                .consumer(topic, topic)
                .deadLetters(dead)
                .start(
                    inbox.handler((_, _) -> {
                      throw new Unprocessable("no account");
                    }))) {
      var producer = bowline.producer("shop").open();
      daysById.keySet().forEach(id -> producer.send(Message.to(topic).id(id)).join());
      Patience.until("all are recorded", () -> copies().size() == daysById.size());
      daysById.forEach((id, days) ->
          jdbc.update(
              "update bowline_inbox_letter set recorded_at = recorded_at - ? where message_id = ?",
              Duration.ofDays(days).toMillis(),
              id));
      jdbc.update(
          "update bowline_inbox_letter set state = 'recorded' where message_id = 'of 2.0.0'");
      inbox.purge();
      return copies();
    }
  }

  private List<String> copies() {
    return jdbc.queryForList(
        "select message_id from bowline_inbox_letter where message is not null order by 1",
        String.class);
  }

  private void ensureWithRetentionOfThirtyDays() {
    bowline.admin().ensure(spec, TopicStorage.defaults().deadLetterRetention(Duration.ofDays(30)));
  }

  @Test
  void aCopyEndsWithItsLetterUnlessAnEarlierReleaseRecordedIt() {
    ensureWithRetentionOfThirtyDays();
    assertEquals(
        List.of("of 2.0.0", "young"),
        copiesAfterPurge(Map.of("expired", 30, "young", 29, "of 2.0.0", 400)));
  }

  @Test
  void theBrokersDefaultRetentionEndsNoCopy() {
    bowline.admin().ensure(TopicSpec.of(dead).lanes(1));
    bowline.admin().ensure(spec);
    assertEquals(List.of("old"), copiesAfterPurge(Map.of("old", 400)));
  }

  @Test
  void theRetentionThatBowlineMayHaveCopiedFromTheOriginalTopicEndsNoCopy() {
    Duration month = Duration.ofDays(30);
    bowline
        .admin()
        .ensure(spec, TopicStorage.defaults().retention(month).deadLetterRetention(month));
    assertEquals(List.of("old"), copiesAfterPurge(Map.of("old", 400)));
  }

  @Test
  void aTimeThatIsSetForTheInboxComesFirst() {
    ensureWithRetentionOfThirtyDays();
    settings.keepsLetters(Duration.ofDays(90));
    assertEquals(List.of("kept"), copiesAfterPurge(Map.of("kept", 89, "expired", 91)));
  }
}
