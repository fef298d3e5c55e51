// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.jdbc.engine.repair.JdbcRepair.GroupOfTopic;
import io.bowline.repair.engine.GroupRepair;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.SeenSource;
import io.bowline.repair.engine.Sender;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;

/** The console page that says how the sources of each group are compared. Thread-safe. */
record SourcePage(LazyBrokerConnection broker, ConsoleStores stores) {
  /** A source that is not compared takes a pass over the inbox. */
  private static final Duration CACHE_TIME = Duration.ofMinutes(1);

  PageView view(PageContext page) {
    List<Map<String, Object>> groups =
        doAllDatabasesAnswer(page)
            ? page.queryWithCache(broker.queryCache, "sources", CACHE_TIME, this::readGroups)
                .orElse(List.of())
            : List.of();
    return new PageView("sources", "Sources", PageView.model("groups", groups));
  }

  /** The comparison is cached for long, and its failure would be reported as the broker's. */
  private boolean doAllDatabasesAnswer(PageContext page) {
    int missingBefore = page.incompleteAnswerCount();
    for (ConsoleStores.CachedStore one : stores.all()) {
      if (one.isSql()) {
        var _ =
            page.queryWithCache(
                one.queryCache(),
                "groups with an inbox",
                PageContext.DEFAULT_CACHE_TIME,
                () -> JdbcRepair.findGroups(one.store().database()));
      }
    }
    return page.incompleteAnswerCount() == missingBefore;
  }

  private List<Map<String, Object>> readGroups() {
    return stores.databases().stream()
        .flatMap(one -> JdbcRepair.findGroups(one).stream().map(group -> readGroup(one, group)))
        .toList();
  }

  private Map<String, Object> readGroup(DataSource database, GroupOfTopic group) {
    Receiver receiver = JdbcRepair.openReceiver(database, group.topic(), group.group());
    List<Sender> senders = JdbcRepair.findSenders(stores.databases(), group.topic());
    String refusal = null;
    try {
      new GroupRepair(broker.getOrConnect()::producer, receiver, senders).requireComparable();
    } catch (RepairRefused refused) {
      refusal = refused.getMessage();
      senders = List.of();
    }
    long since = receiver.effects().queryNowMillis() - SeenSource.LOOK_BACK_MILLIS;
    List<Map<String, Object>> sources =
        SeenSource.readAll(receiver, senders, since, Map.of()).stream()
            .map(SourcePage::row)
            .toList();
    return new ConsoleTopicGroup(group.topic(), group.group())
        .toModel("refusal", refusal, "sources", sources);
  }

  private static Map<String, Object> row(SeenSource source) {
    return PageView.model("text", source.describe(), source.comparison().name(), true);
  }
}
