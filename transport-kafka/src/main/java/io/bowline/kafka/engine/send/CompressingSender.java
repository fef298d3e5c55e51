// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.kafka.engine.connect.KafkaClientSettings;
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
 * Compresses and sends copies of messages, such as dead letters, that are too large uncompressed. A
 * topic limits the compressed size, so it can deliver a message that is far above its limit.
 * Compression is a setting of a producer, so each codec has its own, opened at the first need. The
 * first codec is gzip, which every consumer can read; zstd also finds repetitions that are far
 * apart. Holds at most one copy of each lane. Thread-safe.
 */
public final class CompressingSender implements AutoCloseable {
  private static final String GZIP = "gzip";
  private static final String ZSTD = "zstd";

  private final Function<String, KafkaSender> senderFactory;
  private final Map<String, KafkaSender> sendersByCodec = new HashMap<>();
  private final ExecutorService executor =
      KafkaProducerSession.newOnDemandExecutor("bowline-kafka-copies");
  private boolean closed;

  /**
   * Opens nothing yet: the sender of each codec is created when a copy first needs it.
   *
   * @param senderFactory receives the {@code compression.type}
   */
  public CompressingSender(Function<String, KafkaSender> senderFactory) {
    this.senderFactory = senderFactory;
  }

  /**
   * Whether a copy of a message, such as a dead letter, was refused for its size, so that
   * compression may help.
   */
  static boolean mayCompressionHelp(Outgoing message, TransportException failure) {
    return message.raw().isPresent()
        && failure.isOfMessage()
        && failure.getCause() instanceof RecordTooLargeException;
  }

  /**
   * Sends a copy compressed, on another thread, since opening a producer and compressing take time.
   */
  void send(Outgoing copy, SendCallback result) {
    new CompressedSendAttempt(copy, GZIP, result).start();
  }

  private final class CompressedSendAttempt implements SendCallback {
    private final Outgoing copy;
    private final String codec;
    private final SendCallback resultCallback;

    CompressedSendAttempt(Outgoing copy, String codec, SendCallback resultCallback) {
      this.copy = copy;
      this.codec = codec;
      this.resultCallback = resultCallback;
    }

    void start() {
      try {
        executor.execute(this::handOver);
      } catch (RejectedExecutionException _) {
        failBecauseClosed();
      }
    }

    private void handOver() {
      KafkaSender sender = senderFor(codec);
      if (sender == null) {
        failBecauseClosed();
        return;
      }
      sender.preloadPartitions(copy.topic());
      sender.handOver(copy, this);
    }

    private void failBecauseClosed() {
      resultCallback.failed(
          new TransportException(
              Verdict.REFUSED,
              describeOperation() + " failed: the transport is closed. Open another."));
    }

    @Override
    public void confirmed(Receipt receipt) {
      resultCallback.confirmed(receipt);
    }

    @Override
    public void failed(TransportException failure) {
      if (!mayCompressionHelp(copy, failure)) {
        resultCallback.failed(failure);
      } else if (codec.equals(GZIP) && hasZstd()) {
        new CompressedSendAttempt(copy, ZSTD, resultCallback).start();
      } else {
        resultCallback.failed(TransportException.ofMessage(describeTooLarge(), failure.getCause()));
      }
    }

    private String describeTooLarge() {
      long needed = copy.body().length + (long) KafkaClientSettings.MESSAGE_COPY_HEADROOM_BYTES;
      String client =
          needed > KafkaClientSettings.MAX_UNCOMPRESSED_COPY_BYTES
              ? ", and the property max.request.size to the same"
              : "";
      return ("%s failed: this copy with a body of %d bytes is too large, also when compressed."
              + " Raise the topic's limit: kafka-configs.sh --bootstrap-server … --alter --topic %s"
              + " --add-config max.message.bytes=%d%s.")
          .formatted(describeOperation(), copy.body().length, copy.topic(), needed, client);
    }

    private String describeOperation() {
      return KafkaSend.describeOperation(copy.messageId(), copy.topic(), copy.lane());
    }
  }

  /**
   * Whether zstd compression is available. Its library may be excluded from the class path, and its
   * native part may not be loadable.
   */
  private static boolean hasZstd() {
    try {
      Class.forName("com.github.luben.zstd.Zstd");
      return true;
    } catch (ClassNotFoundException | LinkageError _) {
      return false;
    }
  }

  private synchronized @Nullable KafkaSender senderFor(String codec) {
    return closed ? null : sendersByCodec.computeIfAbsent(codec, senderFactory);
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
    executor.shutdown();
    sendersByCodec.values().forEach(KafkaSender::closeAtOnce);
  }
}
