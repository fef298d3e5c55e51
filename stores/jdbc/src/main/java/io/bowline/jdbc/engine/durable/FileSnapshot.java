// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import static io.bowline.jdbc.engine.durable.OrderedFilePath.BLOCK_BYTES;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.h2.mvstore.Chunk;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.h2.mvstore.SFChunk;
import org.h2.mvstore.SingleFileStore;

/**
 * One commit of a durable producer's file, opened read-only and below SQL. Not thread-safe, and not
 * for a thread that may be interrupted.
 */
final class FileSnapshot implements AutoCloseable {
  /** The length of the footer text with which each commit ends in the file. */
  private static final int FOOTER_BYTES = 128;

  private static final int HEADER_BLOCKS = 2;

  private static final Pattern COMMIT_FOOTER =
      Pattern.compile("chunk:\\p{XDigit}+,.*version:(\\p{XDigit}{1,15}),fletcher:");

  /** How the commit is chosen. */
  enum Search {
    /**
     * As H2 does. If the header leads to a missing commit, H2 takes the one at the end of the file,
     * however old that is.
     */
    FROM_HEADER,
    /** The newest in the whole file of those whose earlier commits are there. */
    NEWEST_COMPLETE,
    /** The newest in the whole file, even if it refers to damaged commits. */
    NEWEST
  }

  private final SearchingFileStore file;
  private final MVStore store;

  FileSnapshot(Path path, Search search) {
    this(path, search, 0);
  }

  /** Opens a commit. {@link Search#NEWEST} passes over the given number of newer ones. */
  FileSnapshot(Path path, Search search, int skippedCommits) {
    file = new SearchingFileStore(search, skippedCommits);
    file.open(path.toString(), true, null);
    try {
      store = new MVStore.Builder().adoptFileStore(file).readOnly().autoCommitDisabled().open();
    } catch (RuntimeException | Error failure) {
      file.close();
      throw failure;
    }
  }

  static boolean reportsCorruption(RuntimeException failure) {
    return failure instanceof MVStoreException ofStore
        && ofStore.getErrorCode() == DataUtils.ERROR_FILE_CORRUPT;
  }

  MVStore store() {
    return store;
  }

  /** The number of this commit; 0 if the file has none. */
  long commit() {
    return file.lastChunkVersion();
  }

  boolean wasClosedCleanly() {
    return file.getStoreHeader().containsKey("clean");
  }

  /** The last commit that the header knows. H2 appends many commits before it updates that. */
  long commitInHeader() {
    return DataUtils.readHexLong(file.getStoreHeader(), "version", 0);
  }

  /** Reads the free space for footers of later commits, and returns their numbers by position. */
  Map<Long, Long> findLaterCommits() {
    Map<Long, Long> commits = new TreeMap<>();
    BitSet used = file.blocksWithData();
    for (int block = used.nextClearBit(HEADER_BLOCKS);
        block < file.size() / BLOCK_BYTES;
        block = used.nextClearBit(block + 1)) {
      long position = (block + 1L) * BLOCK_BYTES - FOOTER_BYTES;
      Matcher footer =
          COMMIT_FOOTER.matcher(StandardCharsets.ISO_8859_1.decode(file.readFooter(position)));
      long number = footer.lookingAt() ? Long.parseLong(footer.group(1), 16) : 0;
      if (number > commit()) {
        commits.put(position, number);
      }
    }
    return commits;
  }

  /**
   * Returns the bytes, by position, that make H2 continue the file at this commit. They erase the
   * footers of later commits: H2 uses their numbers again, and would mix old and new ones after the
   * next crash.
   */
  Map<Long, byte[]> recoveryWrites(Set<Long> laterFooters) {
    Map<Long, byte[]> writes = new LinkedHashMap<>();
    laterFooters.forEach(position -> writes.put(position, new byte[FOOTER_BYTES]));
    if (commit() > 0) {
      writes.put(0L, file.headerForLastChunk());
    }
    return writes;
  }

  @Override
  public void close() {
    store.closeImmediately();
  }

  /**
   * H2's own recovery mode searches the file too, but takes unreadable pages for empty ones. No
   * value is cast to {@link SFChunk} here, which is not public in H2 2.3.
   */
  private static final class SearchingFileStore extends SingleFileStore {
    private final Search search;
    private final int skippedCommits;

    SearchingFileStore(Search search, int skippedCommits) {
      super(new HashMap<>());
      this.search = search;
      this.skippedCommits = skippedCommits;
    }

    @Override
    protected void readStoreHeader(boolean ignored) {
      if (search != Search.NEWEST) {
        super.readStoreHeader(search == Search.NEWEST_COMPLETE);
        return;
      }
      List<Chunk<?>> found = new ArrayList<>();
      for (Chunk<?> chunk = discoverChunk(Math.max(HEADER_BLOCKS, size() / BLOCK_BYTES));
          chunk != null;
          chunk = discoverChunk(chunk.block)) {
        found.add(chunk);
      }
      if (found.size() <= skippedCommits) {
        throw new IllegalStateException("No commit is readable");
      }
      found.sort(Comparator.comparingLong(chunk -> -chunk.version));
      Chunk<?> chosen = found.get(skippedCommits);
      // H2 stays at the last candidate, even if that is incomplete.
      findLastChunkWithCompleteValidChunkSet(
          null, asChunksOfFile(Map.of(chosen.block, chosen)), true);
      Map<Integer, Chunk<?>> unknown = new HashMap<>();
      found.forEach(chunk -> unknown.put(chunk.id, chunk));
      unknown.keySet().removeAll(getChunks().keySet());
      getChunks().putAll(asChunksOfFile(unknown));
    }

    @SuppressWarnings("unchecked") // all chunks of a single file have this type
    private static <K> Map<K, SFChunk> asChunksOfFile(Map<K, ?> chunks) {
      return (Map<K, SFChunk>) chunks;
    }

    ByteBuffer readFooter(long position) {
      SFChunk unknown = null;
      return readFully(unknown, position, FOOTER_BYTES);
    }

    BitSet blocksWithData() {
      BitSet blocks = new BitSet();
      Map<Integer, ? extends Chunk<?>> chunks = getChunks();
      for (Chunk<?> chunk : chunks.values()) {
        if (chunk.maxLenLive > 0) {
          blocks.set((int) chunk.block, (int) chunk.block + chunk.len);
        }
      }
      return blocks;
    }

    byte[] headerForLastChunk() {
      HashMap<String, Object> fields = new HashMap<>(getStoreHeader());
      Chunk<?> last = lastChunk;
      fields.remove("clean");
      fields.put("block", last.block);
      fields.put("chunk", last.id);
      fields.put("version", last.version);
      StringBuilder text = DataUtils.appendMap(new StringBuilder(), fields);
      byte[] summed = text.toString().getBytes(StandardCharsets.ISO_8859_1);
      DataUtils.appendMap(text, "fletcher", DataUtils.getFletcher32(summed, 0, summed.length));
      byte[] copy = (text + "\n").getBytes(StandardCharsets.ISO_8859_1);
      return ByteBuffer.allocate(HEADER_BLOCKS * BLOCK_BYTES)
          .put(copy)
          .put(BLOCK_BYTES, copy)
          .array();
    }
  }
}
