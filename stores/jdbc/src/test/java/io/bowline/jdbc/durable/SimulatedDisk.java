// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Records the writes to a file, and builds the files that a power failure could have left. A write
 * is on disk once it was forced, or after {@link #WRITE_BACK}.
 *
 * @param <S> what the test knows at each moment
 */
final class SimulatedDisk<S> {
  static final Duration WRITE_BACK = Duration.ofMillis(500);

  private static final int BLOCK = 4_096;

  private final byte[] initial;
  private final List<Write<S>> writes = new ArrayList<>();
  private final List<Moment<S>> moments = new ArrayList<>();
  private final Supplier<S> state;
  private int writesOnDisk;

  /** Without bytes, it cuts the file off at its position. */
  private record Write<S>(int position, byte[] bytes, long nanos, S stateBefore) {}

  /** A moment just before a write, or inside an fsync. */
  record Moment<S>(int writesOnDisk, int writes, S state) {}

  SimulatedDisk(ObservedFile file, byte[] initial, Supplier<S> state) {
    this.initial = initial;
    this.state = state;
    file.beforeWrite = this::recordWrite;
    file.beforeTruncate = size -> recordWrite(size, ByteBuffer.allocate(0));
    file.insteadOfForce = this::recordForce;
  }

  private synchronized void recordWrite(long position, ByteBuffer buffer) {
    long now = System.nanoTime();
    while (writesOnDisk < writes.size()
        && now - writes.get(writesOnDisk).nanos >= WRITE_BACK.toNanos()) {
      writesOnDisk++;
    }
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    S before = state.get();
    moments.add(new Moment<>(writesOnDisk, writes.size(), before));
    writes.add(new Write<>((int) position, bytes, now, before));
  }

  private synchronized void recordForce() {
    moments.add(new Moment<>(writesOnDisk, writes.size(), state.get()));
    writesOnDisk = writes.size();
  }

  synchronized List<Moment<S>> moments() {
    return List.copyOf(moments);
  }

  /** The last state all of whose writes were on disk at a moment. */
  synchronized S stateOnDisk(Moment<S> moment) {
    return moment.writesOnDisk < moment.writes
        ? writes.get(moment.writesOnDisk).stateBefore
        : moment.state;
  }

  /**
   * Builds the file after a power failure.
   *
   * @param leavesHoles whether any block of a write may be missing, and not only its last ones
   */
  synchronized byte[] fileAfterFailure(Moment<S> moment, boolean leavesHoles, Random random) {
    int capacity =
        writes.stream().mapToInt(write -> write.position + write.bytes.length).max().orElse(0);
    byte[] file = Arrays.copyOf(initial, Math.max(initial.length, capacity));
    int size = initial.length;
    double lossRate = List.of(0.02, 0.2, 0.5, 0.8).get(random.nextInt(4));
    for (int i = 0; i < moment.writes; i++) {
      Write<S> write = writes.get(i);
      double loss = i < moment.writesOnDisk ? 0 : lossRate;
      if (write.bytes.length == 0 && random.nextDouble() >= loss) {
        size = write.position;
        Arrays.fill(file, size, file.length, (byte) 0);
      }
      for (int at = 0; at < write.bytes.length; at += BLOCK) {
        if (random.nextDouble() >= loss) {
          int length = Math.min(BLOCK, write.bytes.length - at);
          System.arraycopy(write.bytes, at, file, write.position + at, length);
          size = Math.max(size, write.position + at + length);
        } else if (!leavesHoles) {
          break;
        }
      }
    }
    return Arrays.copyOf(file, size);
  }
}
