// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.gap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.engine.inbox.JdbcEffects;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.repair.engine.Effects;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** An inbox brings the gap store of its database. */
final class InboxGapStoreIT {
  private final String topic = "orders-" + UUID.randomUUID();
  private final String group = "billing-" + UUID.randomUUID();
  private final Bowline bowline = Patience.connect(Servers.kafka().address());
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final Set<String> handled = ConcurrentHashMap.newKeySet();
  private final List<JdbcInbox> inboxes = new ArrayList<>();
  private int sent;

  InboxGapStoreIT() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(group));
  }

  @AfterEach
  void close() {
    bowline.close();
    inboxes.forEach(JdbcInbox::close);
  }

  private ConsumerBuilder member() {
    return bowline.consumer(topic, group);
  }

  private ReliableConsumer start(ConsumerBuilder member, DataSource database) {
    JdbcInbox inbox = JdbcInbox.in(database, group).open();
    inboxes.add(inbox);
    return member.start(inbox.handler((order, _) -> handled.add(order.text())));
  }

  private void send() {
    producer.send(Message.to(topic).key("anna").tag("placed").text("" + ++sent)).join();
  }

  private void handleFiveMore() {
    for (int i = 0; i < 5; i++) {
      send();
    }
    Patience.until("order " + sent + " is handled", () -> handled.contains("" + sent));
  }

  private void run(ConsumerBuilder member, DataSource database) {
    ReliableConsumer consumer = start(member, database);
    handleFiveMore();
    consumer.close();
  }

  /** Loses an order while no member runs, and returns all gaps once that loss is reported. */
  private List<Long> loseOneAndListGaps(DataSource database) throws Exception {
    send();
    long lost = sent;
    String hosts = Servers.kafka().address().replace("kafka://", "");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", hosts))) {
      var behindIt = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(lost));
      admin.alterConsumerGroupOffsets(group, behindIt).all().get();
    }
    try (ReliableConsumer consumer = start(member(), database)) {
      handleFiveMore();
      Patience.until(
          "the loss is reported",
          () ->
              consumer.gaps().stream()
                  .anyMatch(gap -> gap.to() == lost && gap.state() == Gap.State.GAP),
          consumer::gaps);
    }
    return JdbcGapStore.in(database).gaps(topic, group).stream().map(Gap::from).sorted().toList();
  }

  private static DataSource withInboxScript(DataSource database) {
    JdbcSchema.of(database).only("inbox").create();
    return database;
  }

  @ParameterizedTest
  @EnumSource
  void lossesAreReportedButNotWhatAMemberWithoutTheStoreHandled(TestDatabases kind)
      throws Exception {
    DataSource database = withInboxScript(kind.empty());
    run(member(), database);
    assertEquals(List.of(6L), loseOneAndListGaps(database));

    run(member().withoutGapStore(), database);
    run(member(), database);

    assertEquals(List.of(6L, 22L), loseOneAndListGaps(database));
    List<Effects.Effect> rows = new ArrayList<>();
    new JdbcEffects(database, topic, group, group).forEachPage(0, Long.MAX_VALUE, rows::addAll);
    assertEquals(25, rows.size(), "reconcile reads the rows of all members");
  }

  @Test
  void aNamedStoreInTheDatabaseOfTheInboxCanBeAddedLikewise() throws Exception {
    DataSource database = withInboxScript(TestDatabases.h2());
    run(member(), database);
    run(member().withoutGapStore(), database);
    run(member().gapStore(JdbcGapStore.in(database)), database);

    assertEquals(List.of(16L), loseOneAndListGaps(database));
  }

  @Test
  void aMissingTableFailsTheStartOfOnlyThoseConsumersThatWouldUseIt() {
    DataSource database = withInboxScript(TestDatabases.h2());
    new JdbcTemplate(database).execute("drop table bowline_gap_lane");
    send();

    String said =
        String.valueOf(
            assertThrows(IllegalStateException.class, () -> start(member(), database))
                .getMessage());

    assertTrue(said.contains("bowline/gaps-h2.sql") && said.contains("withoutGapStore"), said);
    assertEquals(Set.of(), handled);
    run(member().withoutGapStore(), database);
    run(member().tags("placed"), database);
    JdbcSchema.of(database).only("gaps").create();
    run(member(), database);
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void aMissingRightFailsTheStartUntilThePrintedGrantsAreRun(TestDatabases kind) {
    JdbcTemplate owner = new JdbcTemplate(withInboxScript(kind.pooled()));
    String user = "u" + UUID.randomUUID().toString().replace("-", "").substring(0, 20);
    owner.execute("create user " + user);
    owner.execute("grant select, insert, delete on bowline_inbox to " + user);
    owner.execute("grant select, insert, update, delete on bowline_inbox_letter to " + user);
    owner.execute("grant select, insert, update on bowline_gap_chain to " + user);
    DataSource account =
        new UrlDataSource(kind.server().address().replaceAll("user=[^&]*", "user=" + user));
    send();

    assertThrows(IllegalStateException.class, () -> start(member(), account));
    owner.execute("grant select, insert, update, delete on bowline_gap_lane to " + user);
    String said =
        String.valueOf(
            assertThrows(IllegalStateException.class, () -> start(member(), account)).getMessage());

    assertEquals(Set.of(), handled);
    Pattern.compile("grant [^;]+ to ACCOUNT")
        .matcher(said)
        .results()
        .map(MatchResult::group)
        .forEach(grant -> owner.execute(grant.replace("ACCOUNT", user)));
    run(member(), account);
  }

  @Test
  void aDatabaseThatIsAwayFailsNoStart() {
    DataSource database = withInboxScript(TestDatabases.h2());
    AtomicBoolean isAway = new AtomicBoolean(true);
    DataSource unreliable =
        new DelegatingDataSource(database) {
          @Override
          public Connection getConnection() throws SQLException {
            if (isAway.get()) {
              throw new SQLException("Connection refused", "08001");
            }
            return super.getConnection();
          }
        };

    ReliableConsumer consumer = start(member(), unreliable);
    isAway.set(false);
    handleFiveMore();
    consumer.close();

    assertEquals(Set.of(0), JdbcGapStore.in(database).read(topic, group).keySet());
  }
}
