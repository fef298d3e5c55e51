// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.KitDatabases;
import io.bowline.testkit.InboxConformance;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** The kit on real databases. */
@ParameterizedClass(name = "{0}")
@MethodSource(KitDatabases.OF_TIER)
@Tag("contract")
final class JdbcInboxIT extends InboxConformance {
  private final DataSource database;
  private final List<JdbcInbox> opened = new ArrayList<>();

  JdbcInboxIT(KitDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  @Override
  protected DataSource database() {
    return database;
  }

  @Override
  protected Handler handler(DataSource leadingThere, String group, Effect effect) {
    JdbcInbox inbox = JdbcInbox.in(leadingThere, group).purgeByHand().open();
    synchronized (opened) {
      opened.add(inbox);
    }
    return inbox.handler(effect::apply);
  }

  @AfterEach
  void close() {
    opened.forEach(JdbcInbox::close);
  }
}
