// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.kafka.engine.connect.SafeSettings;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;

/**
 * Sends copies that are too large as they are. A topic limits the compressed size, so it can
 * deliver a message that is far above its limit. Compression is a setting of a producer, so each
 * codec has its own, opened at the first need. The first codec is gzip, which every consumer can
 * read; zstd also finds repetitions that are far apart. Holds at most one copy of each lane.
 * Thread-safe.
 */
public final class CompressedCopies implements AutoCloseable {
  private static final String GZIP = "gzip";
  private static final String ZSTD = "zstd";

  private final Function<String, KafkaSender> opener;
  private final Map<String, KafkaSender> senders = new HashMap<>();
  private final ExecutorService thread = ProducerClient.thread("bowline-kafka-copies");
  private boolean closed;

  /**
   * Opens senders by this function.
   *
   * @param opener receives the {@code compression.type}
   */
  public CompressedCopies(Function<String, KafkaSender> opener) {
    this.opener = opener;
  }

  /** Whether a copy was refused for its size, so that compression may help. */
  static boolean mayHelp(Outgoing message, TransportException failure) {
    return message.raw().isPresent()
        && failure.isOfMessage()
        && failure.getCause() instanceof RecordTooLargeException;
  }

  /**
   * Sends a copy compressed, on another thread, since opening a producer and compressing take time.
   */
  void send(Outgoing copy, SendCallback result) {
    new Attempt(copy, GZIP, result).start();
  }

  private final class Attempt implements SendCallback {
    private final Outgoing copy;
    private final String codec;
    private final SendCallback result;

    Attempt(Outgoing copy, String codec, SendCallback result) {
      this.copy = copy;
      this.codec = codec;
      this.result = result;
    }

    void start() {
      try {
        thread.execute(this::handOver);
      } catch (RejectedExecutionException e) {
        failClosed();
      }
    }

    private void handOver() {
      KafkaSender sender = sender(codec);
      if (sender == null) {
        failClosed();
        return;
      }
      sender.warm(copy.topic());
      sender.handOver(copy, this);
    }

    private void failClosed() {
      result.failed(
          new TransportException(
              Verdict.REFUSED, tried() + " failed: the transport is closed. Open another."));
    }

    @Override
    public void confirmed(Receipt receipt) {
      result.confirmed(receipt);
    }

    @Override
    public void failed(TransportException failure) {
      if (!mayHelp(copy, failure)) {
        result.failed(failure);
      } else if (codec.equals(GZIP) && hasZstd()) {
        new Attempt(copy, ZSTD, result).start();
      } else {
        result.failed(TransportException.ofMessage(tooLarge(), failure.getCause()));
      }
    }

    private String tooLarge() {
      long needed = copy.body().length + (long) SafeSettings.COPY_HEADROOM_BYTES;
      String client =
          needed > SafeSettings.LARGEST_COPY_BYTES
              ? ", and the property max.request.size to the same"
              : "";
      return ("%s failed: this copy with a body of %d bytes is too large, also when compressed."
              + " Raise the topic's limit: kafka-configs.sh --bootstrap-server … --alter --topic %s"
              + " --add-config max.message.bytes=%d%s.")
          .formatted(tried(), copy.body().length, copy.topic(), needed, client);
    }

    private String tried() {
      return KafkaSend.tried(copy.messageId(), copy.topic(), copy.lane());
    }
  }

  /** The client's library for zstd may be excluded, and its native part may not be loadable. */
  private static boolean hasZstd() {
    try {
      Class.forName("com.github.luben.zstd.Zstd");
      return true;
    } catch (ClassNotFoundException | LinkageError missing) {
      return false;
    }
  }

  private synchronized @Nullable KafkaSender sender(String codec) {
    return closed ? null : senders.computeIfAbsent(codec, opener);
  }

  /**
   * Closes without waiting for answers, since the sender that passed the copies here has already
   * waited.
   */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    thread.shutdown();
    senders.values().forEach(KafkaSender::closeAtOnce);
  }
}
