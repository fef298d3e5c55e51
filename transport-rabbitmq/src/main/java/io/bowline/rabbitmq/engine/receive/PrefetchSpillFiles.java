// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.Envelope;
import io.bowline.engine.ThrottledLog;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Temporary files for prefetched messages that do not fit into memory. Returning such messages
 * would repeat those in work, use up deliveries, and could lose their order. Only the owner can
 * read a file, and it is deleted with its last message or the process. Thread-safe.
 */
public final class PrefetchSpillFiles {
  private static final Logger log = LoggerFactory.getLogger(PrefetchSpillFiles.class);
  private static final int SEGMENT_BYTES = 16 << 20;

  /**
   * How long {@link #hasRoom} is false after a write to a temporary file has failed, so that lanes
   * go on without files.
   */
  private static final long PAUSE_AFTER_FAILURE_NANOS = Duration.ofMinutes(10).toNanos();

  private final long maxBytes;
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private @Nullable SegmentFile currentSegment;
  private long usedBytes;
  private volatile boolean nearlyFull;
  private volatile boolean wasWritable;
  private volatile long pausedUntilNanos = System.nanoTime();

  /** Where a message is stored in a temporary file. Each must be released exactly once. */
  record SpilledMessage(
      Envelope envelope, SegmentFile segment, long offset, int headerBytes, int bodyBytes) {}

  /** One temporary file, which is deleted when its last message is released. */
  static final class SegmentFile {
    private final FileChannel file;
    private long length;
    private int messageCount;

    private SegmentFile() throws IOException {
      file = FileChannel.open(Files.createTempFile("bowline-", null), READ, WRITE, DELETE_ON_CLOSE);
    }
  }

  /**
   * @param maxBytes the limit of all files together; 0 for no files
   */
  public PrefetchSpillFiles(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Checks that a file can be created, unless that has succeeded before or the files are off.
   *
   * @throws TransportException REFUSED if it cannot
   */
  public void requireWritable(String topic, String group) {
    if (maxBytes == 0 || wasWritable) {
      return;
    }
    try {
      new SegmentFile().file.close();
      wasWritable = true;
    } catch (IOException e) {
      throw new TransportException(
          Verdict.REFUSED,
          "Group %s of topic %s is not started, since no file can be created in java.io.tmpdir (%s). Prefetched messages that exceed the memory wait there. Make that folder writable, or set prefetch.disk.mib=0 if such messages may be repeated and lose their order"
              .formatted(group, topic, e),
          e);
    }
  }

  long maxBytes() {
    return maxBytes;
  }

  /** Whether the files are usable, and hold at most two thirds of their limit. */
  boolean hasRoom() {
    return maxBytes > 0 && !nearlyFull && System.nanoTime() - pausedUntilNanos >= 0;
  }

  /** Stores a message; null if that is not possible. */
  synchronized @Nullable SpilledMessage write(Delivery message) {
    if (maxBytes == 0) {
      return null;
    }
    try {
      return appendToSegment(message);
    } catch (IOException | RuntimeException e) {
      pausedUntilNanos = System.nanoTime() + PAUSE_AFTER_FAILURE_NANOS;
      throttledLog.warn(
          "Cannot keep large prefetched messages in java.io.tmpdir: {}. Their lane may be"
              + " returned, which repeats messages and can change their order; allow more space,"
              + " or lower 'prefetch'",
          e.toString());
      return null;
    }
  }

  private SpilledMessage appendToSegment(Delivery message) throws IOException {
    byte[] body = message.getBody();
    byte[] header = message.getProperties().toFrame(0, body.length).getPayload();
    long size = (long) header.length + body.length;
    if (usedBytes + size > maxBytes) {
      throw new IOException("'prefetch.disk.mib' is used up");
    }
    SegmentFile segment =
        currentSegment == null || currentSegment.length >= SEGMENT_BYTES
            ? new SegmentFile()
            : currentSegment;
    currentSegment = segment;
    SpilledMessage spilled =
        new SpilledMessage(
            message.getEnvelope(), segment, segment.length, header.length, body.length);
    segment.messageCount++;
    segment.length += size;
    addUsedBytes(size);
    try {
      var out = Channels.newOutputStream(segment.file.position(spilled.offset));
      out.write(header);
      out.write(body);
      return spilled;
    } catch (IOException e) {
      currentSegment = null;
      release(spilled);
      throw e;
    }
  }

  synchronized Delivery read(SpilledMessage spilled) throws IOException {
    var in =
        new DataInputStream(Channels.newInputStream(spilled.segment.file.position(spilled.offset)));
    byte[] header = new byte[spilled.headerBytes];
    byte[] body = new byte[spilled.bodyBytes];
    in.readFully(header);
    in.readFully(body);
    var properties = new DataInputStream(new ByteArrayInputStream(header));
    properties.readShort(); // skips the AMQP class id
    return new Delivery(spilled.envelope, new AMQP.BasicProperties(properties), body);
  }

  synchronized void release(SpilledMessage spilled) {
    SegmentFile segment = spilled.segment;
    if (--segment.messageCount > 0) {
      return;
    }
    addUsedBytes(-segment.length);
    currentSegment = currentSegment == segment ? null : currentSegment;
    try {
      segment.file.close();
    } catch (IOException e) {
      log.debug("Closing a temporary file failed", e);
    }
  }

  private void addUsedBytes(long deltaBytes) {
    usedBytes += deltaBytes;
    nearlyFull = usedBytes > maxBytes / 3 * 2;
  }
}
