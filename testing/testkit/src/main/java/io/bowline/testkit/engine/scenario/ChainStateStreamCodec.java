// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.message.LaneNumber.Range;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Converts chain states to bytes and back, for the processes of one test. */
final class ChainStateStreamCodec {
  private ChainStateStreamCodec() {}

  private interface ElementWriter<T> {
    void write(DataOutputStream out, T value) throws IOException;
  }

  private interface ElementReader<T> {
    T read(DataInputStream in) throws IOException;
  }

  static void write(DataOutputStream out, List<ChainState> chains) throws IOException {
    writeList(out, chains, ChainStateStreamCodec::writeChain);
  }

  static List<ChainState> read(DataInputStream in) throws IOException {
    return readList(in, ChainStateStreamCodec::readChain);
  }

  private static <T> void writeList(DataOutputStream out, List<T> elements, ElementWriter<T> write)
      throws IOException {
    out.writeInt(elements.size());
    for (T each : elements) {
      write.write(out, each);
    }
  }

  private static <T> List<T> readList(DataInputStream in, ElementReader<T> read)
      throws IOException {
    List<T> all = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      all.add(read.read(in));
    }
    return all;
  }

  private static void writeChain(DataOutputStream out, ChainState chain) throws IOException {
    out.writeUTF(chain.source());
    out.writeLong(chain.epoch());
    out.writeLong(chain.extent().base());
    out.writeLong(chain.extent().watermark());
    out.writeBoolean(chain.extent().firm());
    writeList(out, chain.window(), DataOutputStream::writeLong);
    writeList(out, chain.holes(), ChainStateStreamCodec::writeRange);
    writeList(out, chain.explained(), ChainStateStreamCodec::writeRange);
    writeList(out, chain.missing(), ChainStateStreamCodec::writeMissingRange);
    writeList(out, chain.counts().setAside(), ChainStateStreamCodec::writeRange);
    out.writeLong(chain.counts().duplicates());
  }

  private static ChainState readChain(DataInputStream in) throws IOException {
    return new ChainState(
        in.readUTF(),
        in.readLong(),
        new Extent(in.readLong(), in.readLong(), in.readBoolean()),
        readList(in, DataInputStream::readLong),
        readList(in, ChainStateStreamCodec::readRange),
        readList(in, ChainStateStreamCodec::readRange),
        readList(in, ChainStateStreamCodec::readMissingRange),
        new Counts(readList(in, ChainStateStreamCodec::readRange), in.readLong()));
  }

  private static void writeRange(DataOutputStream out, Range range) throws IOException {
    out.writeLong(range.from());
    out.writeLong(range.to());
  }

  private static Range readRange(DataInputStream in) throws IOException {
    return new Range(in.readLong(), in.readLong());
  }

  private static void writeMissingRange(DataOutputStream out, Absent range) throws IOException {
    out.writeLong(range.from());
    out.writeLong(range.to());
    out.writeLong(range.since());
    out.writeBoolean(range.promised());
    out.writeBoolean(range.told());
    writeList(
        out,
        range.keys(),
        (to, key) -> {
          to.writeUTF(key.key());
          to.writeLong(key.from());
          to.writeLong(key.to());
        });
  }

  private static Absent readMissingRange(DataInputStream in) throws IOException {
    return new Absent(
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readBoolean(),
        in.readBoolean(),
        readList(in, from -> new KeyNumbers(from.readUTF(), from.readLong(), from.readLong())));
  }
}
