// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.outbox;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static com.mongodb.client.model.Filters.in;
import static com.mongodb.client.model.Filters.lte;
import static com.mongodb.client.model.Filters.nin;
import static com.mongodb.client.model.Filters.or;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Sorts;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.LaneSeek.Sum;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.bson.types.Binary;

/**
 * Reads the messages of lanes for a relay. All queries of a read see one snapshot, which never has
 * a later message of a key without the earlier, unsent ones. Thread-safe.
 */
public final class MongoOutboxLaneReader {
  /** The most bytes of a message that is read with its row; larger ones are read separately. */
  private static final int MAX_INLINE_MESSAGE_BYTES = 4_096;

  /** Up to this many lanes are read without asking first which of them have rows. */
  private static final int MAX_LANES_WITHOUT_EMPTY_CHECK = 4;

  private static final Document PROJECTION_WITHOUT_LARGE_MESSAGES =
      Document.parse(
          "{$project: {_id: 0, id: 1, lane: 1, line: 1, number: 1, messageId: 1, size: 1, message: {$cond: [{$lte: [{$binarySize: '$message'}, %d]}, '$message', '$$REMOVE']}}}"
              .formatted(MAX_INLINE_MESSAGE_BYTES));

  private static final Document INDEXED_FIELDS_PROJECTION =
      Document.parse("{$project: {_id: 0, lane: 1, id: 1, messageId: 1}}");

  /** The first rows of a lane that meet a condition. */
  private record PageRequest(LaneLease lease, int maxRows, Bson condition) {}

  /**
   * The rows to return for a lane, and for each parked key the id of its last row that was read.
   */
  private record PageResult(List<OutboxRowDocument> rows, Map<Binary, Long> lastIdByParkedKey) {}

  private final MongoStoreDatabase mongo;
  private final String outboxName;
  private final ParkedKeyDocuments parking;
  private final MongoCollection<Document> rows;

  public MongoOutboxLaneReader(
      MongoStoreDatabase mongo, String outboxName, ParkedKeyDocuments parking) {
    this.mongo = mongo;
    this.outboxName = outboxName;
    this.parking = parking;
    this.rows = mongo.collection(MongoStoreCollection.OUTBOX);
  }

  /** Reads the rows that the relay does not know yet, and the requested sums of row ids. */
  public LanePages read(List<LaneSeek> seeks, long maxBytes) {
    Map<LaneLease, Long> sums = new HashMap<>();
    Map<LaneLease, List<OutboxRow>> read = new LinkedHashMap<>();
    mongo
        .readSnapshot(
            "Reading outbox " + outboxName,
            session -> findRowsAndSumIds(session, seeks, maxBytes, sums))
        .forEach((lease, found) -> {
          found.lastIdByParkedKey.forEach((keyDigest, last) ->
              parking.moveAsideOrCompleteUnparking(lease.lane(), keyDigest, last));
          read.put(lease, decodeOrPark(lease, found.rows));
        });
    return new LanePages(read, sums);
  }

  private Map<LaneLease, PageResult> findRowsAndSumIds(
      ClientSession session,
      List<LaneSeek> seeks,
      long maxBytes,
      Map<LaneLease, Long> idSumsToFill) {
    idSumsToFill.clear(); // drops the sums of an earlier attempt
    Map<LaneLease, PageResult> found =
        readPagesWithinByteLimit(session, planPagesOfRowsNewToRelay(session, seeks), maxBytes);
    for (LaneSeek seek : seeks) {
      if (seek.sum() == Sum.ALWAYS
          || (seek.sum() == Sum.WITH_ROWS && found.containsKey(seek.lease()))) {
        idSumsToFill.put(
            seek.lease(), sumIds(session, seek.lease().lane(), seek.from(), seek.knownBefore()));
      }
    }
    return found;
  }

  /**
   * Plans the reads of rows that the relay does not have in memory: those after its last row of
   * each lane, and the rare ones before it. The latter are found in the index, so that no document
   * is fetched again.
   */
  private List<PageRequest> planPagesOfRowsNewToRelay(ClientSession session, List<LaneSeek> seeks) {
    Map<Integer, List<Document>> listed =
        aggregateByLane(
            session,
            seeks.stream()
                .filter(seek -> !seek.remainder().known().isEmpty())
                .map(this::idsUpToLastKnownPipeline)
                .toList());
    List<PageRequest> pages = new ArrayList<>();
    for (LaneSeek seek : seeks) {
      LaneRead read = seek.remainder();
      List<Long> earlier = new ArrayList<>();
      for (Document row : listed.getOrDefault(read.lease().lane(), List.of())) {
        long id = OutboxRowDocument.toRowId(row.get("id", BsonTimestamp.class));
        String known = read.known().get(id);
        if (known == null || !known.equals(row.get("messageId"))) {
          earlier.add(id);
        }
      }
      Bson later =
          read.known().isEmpty() ? Filters.empty() : afterIdFilter(highestRowIdInRelayMemory(read));
      Bson unknown =
          earlier.isEmpty() ? later : or(in("id", OutboxRowDocument.toTimestamps(earlier)), later);
      pages.add(new PageRequest(read.lease(), read.most(), and(seekFilter(seek), unknown)));
    }
    return pages;
  }

  private List<Bson> idsUpToLastKnownPipeline(LaneSeek seek) {
    LaneRead read = seek.remainder();
    Bson upToKnown = lte("id", OutboxRowDocument.toTimestamp(highestRowIdInRelayMemory(read)));
    int most = (int) Math.min(Integer.MAX_VALUE, (long) read.known().size() + read.most());
    return pipelineOf(
        new PageRequest(read.lease(), most, and(seekFilter(seek), upToKnown)),
        INDEXED_FIELDS_PROJECTION);
  }

  private static long highestRowIdInRelayMemory(LaneRead read) {
    return Collections.max(read.known().keySet());
  }

  private static Bson seekFilter(LaneSeek seek) {
    Bson from = seek.from() == 0 ? Filters.empty() : afterIdFilter(seek.from() - 1);
    List<byte[]> keyDigests =
        seek.except().stream()
            .map(key -> OutboxMessages.keyDigest(key.topic(), key.key()))
            .toList();
    return keyDigests.isEmpty() ? from : and(from, nin("line", keyDigests));
  }

  private static Bson afterIdFilter(long id) {
    return gt("id", OutboxRowDocument.toTimestamp(id));
  }

  private Map<LaneLease, PageResult> readPagesWithinByteLimit(
      ClientSession session, List<PageRequest> requestedPages, long maxBytes) {
    List<PageRequest> pages =
        requestedPages.size() > MAX_LANES_WITHOUT_EMPTY_CHECK
            ? skipEmptyLanes(session, requestedPages)
            : requestedPages;
    Map<Integer, List<OutboxRowDocument>> byLane = readFirstRows(session, pages);
    if (byLane.isEmpty()) {
      return Map.of();
    }
    Set<LaneLease> held = new HashSet<>();
    mongo
        .collection(MongoStoreCollection.LANES)
        .find(session, eq("outbox", outboxName))
        .map(OutboxLeaseDocuments::toLease)
        .into(held);
    Set<Binary> parked =
        parking.findParkedAmong(
            session,
            byLane.values().stream()
                .flatMap(List::stream)
                .map(OutboxRowDocument::keyDigest)
                .toList());
    Map<LaneLease, PageResult> found = new LinkedHashMap<>();
    long size = 0;
    int count = 0;
    for (PageRequest page : pages) {
      List<OutboxRowDocument> all = byLane.get(page.lease().lane());
      if (all == null || !held.contains(page.lease())) {
        continue;
      }
      List<OutboxRowDocument> taken = new ArrayList<>();
      Map<Binary, Long> inTheWay = new HashMap<>();
      for (OutboxRowDocument row : all) {
        if (parked.contains(row.keyDigest())) {
          inTheWay.put(row.keyDigest(), row.id());
        } else if (count == 0 || row.bodySizeBytes() <= maxBytes - size) {
          taken.add(row);
          size += row.bodySizeBytes();
          count++;
        } else {
          break;
        }
      }
      found.put(page.lease(), new PageResult(loadLargeMessages(session, taken), inTheWay));
    }
    return found;
  }

  /** Leaves out empty lanes, by a query that costs much less than reading them. */
  private List<PageRequest> skipEmptyLanes(ClientSession session, List<PageRequest> pages) {
    Set<Integer> filled = lanesWithRows(session);
    return pages.stream().filter(page -> filled.contains(page.lease().lane())).toList();
  }

  private Set<Integer> lanesWithRows(ClientSession session) {
    return rows.aggregate(
            session,
            MongoStoreDatabase.distinctPipeline(
                "lane", and(eq("outbox", outboxName), gt("lane", -1))))
        .map(group -> group.getInteger("_id"))
        .into(new HashSet<>());
  }

  /** The first rows of each lane, by one query. */
  private Map<Integer, List<OutboxRowDocument>> readFirstRows(
      ClientSession session, List<PageRequest> pages) {
    Map<Integer, List<OutboxRowDocument>> first = new HashMap<>();
    aggregateByLane(
            session,
            pages.stream()
                .map(page -> pipelineOf(page, PROJECTION_WITHOUT_LARGE_MESSAGES))
                .toList())
        .forEach((lane, stored) ->
            first.put(
                lane,
                stored.stream()
                    .map(OutboxRowDocument::of)
                    .sorted(Comparator.comparingLong(OutboxRowDocument::id))
                    .toList()));
    return first;
  }

  /** Runs the pipelines of several lanes as one query. */
  private Map<Integer, List<Document>> aggregateByLane(
      ClientSession session, List<List<Bson>> pipelines) {
    if (pipelines.isEmpty()) {
      return Map.of();
    }
    List<Bson> union = new ArrayList<>(pipelines.getFirst());
    for (List<Bson> other : pipelines.subList(1, pipelines.size())) {
      union.add(Aggregates.unionWith(MongoStoreCollection.OUTBOX.collectionName(), other));
    }
    return rows
        .aggregate(session, union)
        .batchSize(Integer.MAX_VALUE)
        .into(new ArrayList<>())
        .stream()
        .collect(Collectors.groupingBy(row -> row.getInteger("lane")));
  }

  private List<Bson> pipelineOf(PageRequest page, Bson projection) {
    return List.of(
        Aggregates.match(and(laneFilter(page.lease.lane()), page.condition)),
        Aggregates.sort(Sorts.ascending("id")),
        Aggregates.limit(page.maxRows),
        projection);
  }

  private Bson laneFilter(int lane) {
    return and(eq("outbox", outboxName), eq("lane", lane));
  }

  private List<OutboxRowDocument> loadLargeMessages(
      ClientSession session, List<OutboxRowDocument> selectedRows) {
    List<Long> large =
        selectedRows.stream()
            .filter(row -> row.encodedMessage() == null)
            .map(OutboxRowDocument::id)
            .toList();
    if (large.isEmpty()) {
      return selectedRows;
    }
    Map<Long, OutboxRowDocument> whole = new HashMap<>();
    rows.find(
            session,
            and(
                laneFilter(selectedRows.getFirst().lane()),
                in("id", OutboxRowDocument.toTimestamps(large))))
        .map(OutboxRowDocument::of)
        .forEach(row -> whole.put(row.id(), row));
    return selectedRows.stream().map(row -> whole.getOrDefault(row.id(), row)).toList();
  }

  /** Decodes rows, and parks the key of each unreadable row. */
  private List<OutboxRow> decodeOrPark(LaneLease lease, List<OutboxRowDocument> found) {
    List<OutboxRow> all = new ArrayList<>(found.size());
    Set<Binary> stopped = new HashSet<>();
    for (OutboxRowDocument row : found) {
      try {
        if (stopped.isEmpty() || !stopped.contains(row.keyDigest())) {
          all.add(row.decodeRow());
        }
      } catch (IllegalStateException | IllegalArgumentException unreadable) {
        stopped.add(row.keyDigest());
        parking.parkUnreadable(lease, row, String.valueOf(unreadable.getMessage()));
      }
    }
    return all;
  }

  /** The lanes of a relay that have rows. */
  public List<Integer> findLanesWithRows(OutboxLeaseDocuments lanes, String relay) {
    return mongo.readSnapshot(
        "Querying outbox " + outboxName,
        session ->
            lanes.findLeasesOf(relay).stream()
                .map(LaneLease::lane)
                .filter(lanesWithRows(session)::contains)
                .toList());
  }

  public long sumOfIds(int lane, long lastRowId) {
    return mongo.readSnapshot(
        "Checking lane " + lane + " of outbox " + outboxName,
        session -> sumIds(session, lane, lastRowId, List.of()));
  }

  private long sumIds(ClientSession session, int lane, long lastRowId, List<Long> excludedRowIds) {
    Bson others =
        excludedRowIds.isEmpty()
            ? Filters.empty()
            : nin("id", OutboxRowDocument.toTimestamps(excludedRowIds));
    List<Bson> pipeline =
        List.of(
            Aggregates.match(
                and(laneFilter(lane), lte("id", OutboxRowDocument.toTimestamp(lastRowId)), others)),
            Document.parse(
                "{$group: {_id: 0, count: {$sum: 1}, seconds: {$sum: {$tsSecond: '$id'}},"
                    + " increments: {$sum: {$tsIncrement: '$id'}}}}"));
    Document sums = rows.aggregate(session, pipeline).first();
    return sums == null
        ? 0
        : OutboxRowDocument.sumOfRowIds(
            readLong(sums, "count"), readLong(sums, "seconds"), readLong(sums, "increments"));
  }

  private static long readLong(Document document, String field) {
    return document.get(field, Number.class).longValue();
  }
}
