// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.jdbc.OutboxLedger;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The outboxes of a SQL database. */
public record SqlOutboxes(DataSource database) implements Outboxes {
  @Override
  public List<String> names(int most) {
    return OutboxKeys.outboxes(database, most);
  }

  @Override
  public boolean has(String name) {
    return OutboxKeys.in(database, name).known();
  }

  @Override
  public JdbcOutbox open(String name, @Nullable String source) {
    JdbcOutbox outbox = JdbcOutbox.in(database, name);
    return source == null ? outbox : outbox.keySequences(source);
  }

  @Override
  public String token(String name, String topic, String key) {
    return OutboxKeys.in(database, name).token(topic, key);
  }

  @Override
  public boolean park(String name, String topic, String key, String reason) {
    return OutboxKeys.in(database, name).park(topic, key, reason);
  }

  @Override
  public boolean isNumberedBy(String name, String token, @Nullable String source) {
    return OutboxKeys.in(database, name).isNumberedBy(token, source);
  }

  @Override
  public OutboxLedger sentLedger(String name, @Nullable String source) {
    return open(name, source).sent();
  }
}
