// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap;

import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.engine.ByteReader;
import io.bowline.gap.engine.ByteWriter;
import io.bowline.message.LaneNumber.Range;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Converts the state of a chain to bytes for stores: about 20 for a chain without missing numbers.
 * The format is a version, followed by parts with name and length. Readers skip unknown parts, so
 * members with different versions can share a store. {@code docs/internals/wire-format.md}
 * describes the format. Pure.
 */
public final class ChainStateCodec {
  /**
   * The version of the format. It is increased only if readers of the old version would
   * misinterpret the bytes.
   */
  static final int VERSION = 1;

  private static final int SOURCE_AND_EPOCH_PART = 1;
  private static final int EXTENT_PART = 2;
  private static final int WINDOW_PART = 3;
  private static final int HOLES_PART = 4;
  private static final int EXPLAINED_PART = 5;
  private static final int MISSING_PART = 6;
  private static final int SET_ASIDE_PART = 7;
  private static final int DUPLICATES_PART = 8;

  private static final int BASE_IS_CERTAIN_FLAG = 1;

  private static final int KNOWN_STORED_FLAG = 1;
  private static final int REPORTED_FLAG = 2;

  private ChainStateCodec() {}

  /** Converts a state to bytes. */
  public static byte[] write(ChainState state) {
    ByteWriter out = new ByteWriter();
    out.writeByte(VERSION);
    out.writePart(SOURCE_AND_EPOCH_PART, part -> writeSourceAndEpoch(part, state));
    out.writePart(EXTENT_PART, part -> writeExtent(part, state.extent()));
    out.writePart(WINDOW_PART, part -> state.window().forEach(part::writeVarLong));
    out.writePart(HOLES_PART, part -> part.writeRanges(state.holes()));
    out.writePart(EXPLAINED_PART, part -> part.writeRanges(state.explained()));
    out.writePart(
        MISSING_PART, part -> state.missing().forEach(absent -> writeAbsent(part, absent)));
    out.writePart(SET_ASIDE_PART, part -> part.writeRanges(state.counts().setAside()));
    if (state.counts().duplicates() != 0) {
      out.writePart(DUPLICATES_PART, part -> part.writeVarLong(state.counts().duplicates()));
    }
    return out.toByteArray();
  }

  private static void writeSourceAndEpoch(ByteWriter out, ChainState state) {
    out.writeText(state.source());
    out.writeVarLong(state.epoch());
  }

  private static void writeExtent(ByteWriter out, Extent extent) {
    out.writeVarLong(extent.base());
    out.writeVarLong(extent.watermark());
    out.writeVarLong(extent.firm() ? BASE_IS_CERTAIN_FLAG : 0);
  }

  private static void writeAbsent(ByteWriter out, Absent absent) {
    out.writeVarLong(absent.from());
    out.writeVarLong(absent.to() - absent.from());
    out.writeVarLong(absent.since());
    out.writeVarLong(
        (absent.promised() ? KNOWN_STORED_FLAG : 0) | (absent.told() ? REPORTED_FLAG : 0));
    out.writeVarLong(absent.keys().size());
    for (KeyNumbers key : absent.keys()) {
      out.writeText(key.key());
      out.writeVarLong(key.from());
      out.writeVarLong(key.to() - key.from());
    }
  }

  /**
   * Converts bytes to a state.
   *
   * @throws IllegalArgumentException if they are invalid, or in a later version that this one
   *     cannot read
   */
  public static ChainState read(byte[] bytes) {
    try {
      return new ChainStateParser(new ByteReader(bytes)).toChainState();
    } catch (IllegalArgumentException damaged) {
      throw new IllegalArgumentException(
          "The state of a chain cannot be read from "
              + bytes.length
              + " bytes: "
              + damaged.getMessage(),
          damaged);
    }
  }

  /** Parses the bytes of a chain's state, and holds the values read so far. */
  private static final class ChainStateParser {
    private String source = "";
    private long epoch;
    private Extent extent = new Extent(0, 0, false);
    private final List<Long> completedBitWords = new ArrayList<>();
    private List<Range> uncompletedRanges = List.of();
    private List<Range> voidedOrDismissedRanges = List.of();
    private final List<Absent> missing = new ArrayList<>();
    private List<Range> deadLetteredOrShedRanges = List.of();
    private long duplicateCount;

    ChainStateParser(ByteReader in) {
      int version = in.readByte();
      if (version != VERSION) {
        throw new IllegalArgumentException(
            "version " + version + ", but this Bowline knows " + VERSION + " only");
      }
      while (!in.atEnd()) {
        readPart(in.readVarLong(), in.readLengthPrefixedPart());
      }
      if (source.isEmpty()) {
        throw new IllegalArgumentException("it has no source");
      }
      long above =
          BitSet.valueOf(completedBitWords.stream().mapToLong(word -> word).toArray()).length();
      if (extent.watermark() < 0 || extent.watermark() > Long.MAX_VALUE - above) {
        throw new IllegalArgumentException(
            "its watermark is " + extent.watermark() + ", with " + above + " numbers above it");
      }
    }

    private void readPart(long partTag, ByteReader part) {
      switch ((int) Math.min(partTag, Integer.MAX_VALUE)) {
        case SOURCE_AND_EPOCH_PART -> {
          source = part.readText();
          epoch = part.readVarLong();
        }
        case EXTENT_PART ->
            extent =
                new Extent(
                    part.readVarLong(),
                    part.readVarLong(),
                    part.readVarLong() == BASE_IS_CERTAIN_FLAG);
        case WINDOW_PART -> {
          while (!part.atEnd()) {
            completedBitWords.add(part.readVarLong());
          }
        }
        case HOLES_PART -> uncompletedRanges = part.readRanges();
        case EXPLAINED_PART -> voidedOrDismissedRanges = part.readRanges();
        case MISSING_PART -> {
          while (!part.atEnd()) {
            missing.add(readAbsent(part));
          }
        }
        case SET_ASIDE_PART -> deadLetteredOrShedRanges = part.readRanges();
        case DUPLICATES_PART -> duplicateCount = part.readVarLong();
        default -> {} // skips a part that a later version has added
      }
    }

    private static Absent readAbsent(ByteReader in) {
      long from = in.readVarLong();
      long to = from + in.readVarLong();
      if (to < from) {
        throw new IllegalArgumentException("missing numbers go from " + from + " down to " + to);
      }
      long since = in.readVarLong();
      long marks = in.readVarLong();
      List<KeyNumbers> keys = new ArrayList<>();
      for (long left = in.readVarLong(); left > 0; left--) {
        String key = in.readText();
        long first = in.readVarLong();
        keys.add(new KeyNumbers(key, first, first + in.readVarLong()));
      }
      return new Absent(
          from, to, since, (marks & KNOWN_STORED_FLAG) != 0, (marks & REPORTED_FLAG) != 0, keys);
    }

    ChainState toChainState() {
      Counts counts = new Counts(deadLetteredOrShedRanges, duplicateCount);
      return new ChainState(
          source,
          epoch,
          extent,
          completedBitWords,
          uncompletedRanges,
          voidedOrDismissedRanges,
          missing,
          counts);
    }
  }
}
