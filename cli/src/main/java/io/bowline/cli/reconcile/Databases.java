// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.repair.SqlOutboxes;
import io.bowline.cli.repair.Store;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.repair.engine.RepairConditions;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.Sender;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * The database of the groups, and those of their senders. Each keeps one connection open, since a
 * comparison takes thousands of transactions. Confined to one thread.
 */
final class Databases implements AutoCloseable {
  private final List<HikariDataSource> pools = new ArrayList<>();
  private final List<DataSource> ofSenders = new ArrayList<>();
  private final DataSource ofGroups;

  private Databases(DataSource ofGroups, List<DataSource> ofSenders) {
    this.ofGroups = keepOneConnection(ofGroups);
    ofSenders.forEach(one -> this.ofSenders.add(keepOneConnection(one)));
  }

  /** Fails with the cause if a database is not one of SQL, or cannot be reached. */
  static Databases open(StoreConnector store, List<StoreConnector> outboxStores) {
    DataSource ofGroups = requireSql(store);
    List<DataSource> ofSenders = outboxStores.stream().map(Databases::requireSql).toList();
    // This runs without a pool, which would hide why a database cannot be reached.
    Stream.concat(Stream.of(ofGroups), ofSenders.stream()).forEach(JdbcRepair::requireReachable);
    return new Databases(ofGroups, ofSenders);
  }

  private static DataSource requireSql(StoreConnector store) {
    if (store.kind() != Store.Kind.SQL) {
      throw new RepairRefused(
          "Only an outbox, an inbox and a gap store in SQL databases can be compared, but an address names %s. %s"
              .formatted(
                  store.kind() == Store.Kind.REDIS ? "Redis" : "MongoDB",
                  RepairConditions.OTHER_WAY));
    }
    return store.database();
  }

  private DataSource keepOneConnection(DataSource database) {
    HikariConfig config = new HikariConfig();
    config.setDataSource(database);
    config.setMaximumPoolSize(1);
    config.setInitializationFailTimeout(-1);
    HikariDataSource pool = new HikariDataSource(config);
    pools.add(pool);
    return pool;
  }

  DataSource ofGroups() {
    return ofGroups;
  }

  /** The outboxes of all databases that keep a topic. One that two addresses reach counts once. */
  List<Sender> findSenders(String topic) {
    List<Sender> found = new ArrayList<>();
    Stream.concat(ofSenders.stream(), Stream.of(ofGroups))
        .flatMap(database -> JdbcRepair.findSenders(database, topic).stream())
        .forEach(sender -> addUnlessKnown(found, sender));
    return found;
  }

  /** Opens the outbox of this name, in the senders' databases if any are given. */
  List<Sender> openNamedSenders(String shownName, String topic) {
    List<Sender> found = new ArrayList<>();
    for (DataSource database : ofSenders.isEmpty() ? List.of(ofGroups) : ofSenders) {
      SqlOutboxes outboxes = new SqlOutboxes(database);
      try {
        String name =
            WrongUsage.wrapIllegalArgument(() -> NamedOutbox.find(outboxes, shownName)).name();
        if (outboxes.has(name)) {
          addUnlessKnown(found, JdbcRepair.openSender(database, name, topic));
        }
      } catch (UnreadableTable unreadable) {
        if (!unreadable.isMissing()) {
          throw unreadable;
        }
      }
    }
    if (found.isEmpty()) {
      throw new RepairRefused(
          NamedOutbox.unknown(shownName)
              + ". If the sender has a database of its own, name it by --outbox-store");
    }
    return found;
  }

  /** Two outboxes are one if they have the same name, and their oldest message the same time. */
  static void addUnlessKnown(List<Sender> senders, Sender next) {
    if (senders.stream()
        .noneMatch(known ->
            known.outbox().equals(next.outbox())
                && known.kept().findOldestSentAt().equals(next.kept().findOldestSentAt()))) {
      senders.add(next);
    }
  }

  @Override
  public void close() {
    pools.forEach(HikariDataSource::close);
  }
}
