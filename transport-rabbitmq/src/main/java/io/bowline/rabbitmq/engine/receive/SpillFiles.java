// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.Envelope;
import io.bowline.engine.OncePerMinute;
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
public final class SpillFiles {
  private static final Logger log = LoggerFactory.getLogger(SpillFiles.class);
  private static final int FILE_BYTES = 16 << 20;

  /** How long {@link #hasRoom} is false after a refusal, so that lanes progress without files. */
  private static final long AFTER_REFUSAL = Duration.ofMinutes(10).toNanos();

  private final long mostBytes;
  private final OncePerMinute warnings = new OncePerMinute();
  private @Nullable Segment current;
  private long bytes;
  private volatile boolean nearlyFull;
  private volatile long refusedUntil = System.nanoTime();

  /** Where a message is stored in a temporary file. Each must be released exactly once. */
  record Spilled(Envelope envelope, Segment segment, long offset, int header, int body) {}

  /** One temporary file, which is deleted when its last message is released. */
  static final class Segment {
    private final FileChannel file;
    private long length;
    private int messages;

    private Segment() throws IOException {
      file = FileChannel.open(Files.createTempFile("bowline-", null), READ, WRITE, DELETE_ON_CLOSE);
    }
  }

  /**
   * @param mostBytes the limit of all files together; 0 for no files
   */
  public SpillFiles(long mostBytes) {
    this.mostBytes = mostBytes;
  }

  long mostBytes() {
    return mostBytes;
  }

  /** Whether the files are usable, and hold at most two thirds of their limit. */
  boolean hasRoom() {
    return mostBytes > 0 && !nearlyFull && System.nanoTime() - refusedUntil >= 0;
  }

  /** Stores a message; null if that is not possible. */
  synchronized @Nullable Spilled write(Delivery message) {
    if (mostBytes == 0) {
      return null;
    }
    try {
      return append(message);
    } catch (IOException | RuntimeException e) {
      refusedUntil = System.nanoTime() + AFTER_REFUSAL;
      if (warnings.allows("write")) {
        log.warn(
            "Cannot keep large prefetched messages in java.io.tmpdir: {}. Their lane may be"
                + " returned, which repeats messages and can change their order; allow more space,"
                + " or lower 'prefetch'",
            e.toString());
      }
      return null;
    }
  }

  private Spilled append(Delivery message) throws IOException {
    byte[] body = message.getBody();
    byte[] header = message.getProperties().toFrame(0, body.length).getPayload();
    long size = (long) header.length + body.length;
    if (bytes + size > mostBytes) {
      throw new IOException("'prefetch.disk.mib' is used up");
    }
    Segment segment = current == null || current.length >= FILE_BYTES ? new Segment() : current;
    current = segment;
    Spilled spilled =
        new Spilled(message.getEnvelope(), segment, segment.length, header.length, body.length);
    segment.messages++;
    segment.length += size;
    add(size);
    try {
      var out = Channels.newOutputStream(segment.file.position(spilled.offset));
      out.write(header);
      out.write(body);
      return spilled;
    } catch (IOException e) {
      current = null;
      release(spilled);
      throw e;
    }
  }

  synchronized Delivery read(Spilled spilled) throws IOException {
    var in =
        new DataInputStream(Channels.newInputStream(spilled.segment.file.position(spilled.offset)));
    byte[] header = new byte[spilled.header];
    byte[] body = new byte[spilled.body];
    in.readFully(header);
    in.readFully(body);
    var properties = new DataInputStream(new ByteArrayInputStream(header));
    properties.readShort(); // skips the AMQP class id
    return new Delivery(spilled.envelope, new AMQP.BasicProperties(properties), body);
  }

  synchronized void release(Spilled spilled) {
    Segment segment = spilled.segment;
    if (--segment.messages > 0) {
      return;
    }
    add(-segment.length);
    current = current == segment ? null : current;
    try {
      segment.file.close();
    } catch (IOException e) {
      log.debug("Closing a temporary file failed", e);
    }
  }

  private void add(long more) {
    bytes += more;
    nearlyFull = bytes > mostBytes / 3 * 2;
  }
}
