// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.Page;
import org.h2.mvstore.StreamStore;
import org.h2.mvstore.db.LobStorageMap;
import org.h2.mvstore.db.ValueDataType;
import org.h2.mvstore.tx.TransactionStore;
import org.h2.result.Row;
import org.h2.value.ValueBlob;
import org.h2.value.VersionedValue;
import org.h2.value.lob.LobDataDatabase;

/**
 * Reads the waiting messages of a snapshot page by page. Unlike SQL, it continues after a damaged
 * page, and needs no other table. Not thread-safe.
 */
final class WaitingRowScanner {
  /** Larger tables besides the outbox are not read, so that opening does not slow down with age. */
  private static final long MAX_ROWS_OF_OTHER_TABLE = 100_000;

  private static final String CATALOG = "table.0";
  private static final int CATALOG_SQL_COLUMN = 3;
  private static final Pattern OUTBOX_DEFINITION =
      Pattern.compile("CREATE (\\w+ )*TABLE \"PUBLIC\"\\.\"BOWLINE_OUTBOX\"");

  private static final int KEY_DIGEST_COLUMN = 3;
  private static final int KEY_NUMBER_COLUMN = 4;
  private static final int MESSAGE_COLUMN = 8;

  private final MVStore store;
  private final TransactionStore maps;
  private long rows;
  private long unreadableRows;
  private long damagedMessages;

  /** A waiting message, and its number as the table has it. */
  record WaitingRow(Message message, long keyNumber) {}

  WaitingRowScanner(FileSnapshot snapshot) {
    this.store = snapshot.store();
    this.maps = new TransactionStore(store, new ValueDataType());
  }

  /**
   * Passes the intact messages to a consumer, in the order in which they were stored.
   *
   * @throws RuntimeException if the table cannot be found or opened because of damage
   */
  void scan(Consumer<WaitingRow> consumer) {
    findOutboxTable()
        .ifPresent(table -> {
          Page<Object, Object> root = readRoot(table);
          rows = root.getTotalCount();
          long read = visitEntries(root, (_, entry) -> decode(entry).ifPresent(consumer));
          unreadableRows += rows - read;
        });
  }

  long rows() {
    return rows;
  }

  /** How many rows H2 cannot read. Any of them ends a scan of the table by SQL. */
  long unreadableRows() {
    return unreadableRows;
  }

  /** How many readable rows have a message that cannot be read, or does not fit its row. */
  long damagedMessages() {
    return damagedMessages;
  }

  /** Reads the indexes and the other tables, after {@link #scan}. */
  boolean findDamageElsewhere() {
    String outbox = findOutboxTable().orElse("");
    for (String name : store.getMapNames()) {
      if (name.matches("(table|index)\\.\\d+") && !name.equals(outbox)) {
        Page<Object, Object> root = readUnlessDamaged(() -> readRoot(name)).orElse(null);
        if (root == null
            || (root.getTotalCount() <= Math.max(rows, MAX_ROWS_OF_OTHER_TABLE)
                && visitEntries(root, (_, _) -> {}) != root.getTotalCount())) {
          return true;
        }
      }
    }
    return false;
  }

  /** Empty if the process ended before it had created the table. */
  private Optional<String> findOutboxTable() {
    if (!store.hasMap(CATALOG)) {
      return Optional.empty();
    }
    List<String> found = new ArrayList<>();
    Page<Object, Object> root = readRoot(CATALOG);
    long read =
        visitEntries(
            root,
            (id, entry) -> {
              if (((VersionedValue<?>) entry).getCurrentValue() instanceof Row row
                  && OUTBOX_DEFINITION
                      .matcher(String.valueOf(row.getValue(CATALOG_SQL_COLUMN).getString()))
                      .lookingAt()) {
                found.add("table." + id);
              }
            });
    if (found.isEmpty() && read < root.getTotalCount()) {
      throw new IllegalStateException("The list of tables is unreadable");
    }
    return found.stream().filter(store::hasMap).findFirst();
  }

  private Page<Object, Object> readRoot(String map) {
    return maps.openMap(map, null, null).getRootPage();
  }

  /** Returns how many entries it could read. */
  private static long visitEntries(Page<Object, Object> page, BiConsumer<Object, Object> visitor) {
    if (page.isLeaf()) {
      for (int i = 0; i < page.getKeyCount(); i++) {
        visitor.accept(page.getKey(i), page.getValue(i));
      }
      return page.getKeyCount();
    }
    return IntStream.range(0, page.getRawChildPageCount())
        .mapToLong(i -> readChild(page, i).map(child -> visitEntries(child, visitor)).orElse(0L))
        .sum();
  }

  private static Optional<Page<Object, Object>> readChild(Page<Object, Object> page, int index) {
    try {
      return readUnlessDamaged(() -> page.getChildPage(index));
    } catch (OutOfMemoryError _) { // an intact page of rows is small
      return Optional.empty();
    }
  }

  private Optional<WaitingRow> decode(Object entry) {
    if (!(((VersionedValue<?>) entry).getCommittedValue() instanceof Row row)) {
      return Optional.empty(); // its send has not returned
    }
    if (row.getColumnCount() <= MESSAGE_COLUMN
        || !(row.getValue(MESSAGE_COLUMN) instanceof ValueBlob blob)) {
      unreadableRows++;
      return Optional.empty();
    }
    Optional<byte[]> stored = readUnlessDamaged(() -> readBytes(blob));
    Optional<WaitingRow> decoded = stored.flatMap(bytes -> decodeMessage(row, bytes));
    if (decoded.isEmpty()) {
      damagedMessages++;
    }
    return decoded;
  }

  private static Optional<WaitingRow> decodeMessage(Row row, byte[] bytes) {
    try {
      Message message = OutboxCodec.decode(bytes);
      return Arrays.equals(
              OutboxMessages.keyDigest(message), row.getValue(KEY_DIGEST_COLUMN).getBytes())
          ? Optional.of(new WaitingRow(message, row.getValue(KEY_NUMBER_COLUMN).getLong()))
          : Optional.empty();
    } catch (RuntimeException _) {
      return Optional.empty();
    }
  }

  private byte[] readBytes(ValueBlob blob) {
    if (!(blob.getLobData() instanceof LobDataDatabase apart)) {
      return blob.getBytesNoCopy();
    }
    byte[] stream =
        Objects.requireNonNull(LobStorageMap.openLobMap(maps).get(apart.getLobId())).streamStoreId;
    try (InputStream bytes = new StreamStore(LobStorageMap.openLobDataMap(maps)).get(stream)) {
      return bytes.readAllBytes();
    } catch (IOException failure) { // H2 wraps its own exceptions in this one
      throw new IllegalStateException(failure.getMessage(), failure.getCause());
    }
  }

  /** H2 checks little of what it reads, so damage causes any exception. */
  private static <T> Optional<T> readUnlessDamaged(Supplier<T> reading) {
    try {
      return Optional.of(reading.get());
    } catch (RuntimeException | AssertionError failure) {
      if (FileDamageDetector.isCausedByMachine(failure)) {
        throw failure;
      }
      return Optional.empty();
    }
  }
}
