// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.producer.EpochFolder;
import io.bowline.producer.Order;
import io.bowline.producer.ProducerBuilder;
import io.bowline.report.SentLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The properties {@code bowline.producer.*}.
 *
 * @param watermarks Interval of watermarks, with which consumers detect the loss of a lane's last
 *     messages. Also for the relay. Other clients see them as empty records. Default: off.
 * @param sentLog Interval in which the sent log records how much was sent, for reports of losses.
 *     Also for the relay. The log is the bean of type SentLog, or else tables in the DataSource.
 *     Default: off.
 * @param epochFolder Folder that keeps the number of the producer's run through restarts. Also for
 *     the relay. Default: memory.
 * @param deadline Longest time from a send to its outcome. Default: 2m, and at least three times
 *     the confirm timeout.
 * @param maxBlock Longest time for which a send blocks its caller. Default: 10s.
 * @param window Most that may wait for its outcome.
 * @param order How the messages of one key keep their order.
 * @param orderPerLane Whether the messages of a lane are sent in the order of the calls, whatever
 *     their keys. Default: false, or true in a ported service.
 */
@ConfigurationProperties("bowline.producer")
public record ProducerProperties(
    @Nullable Duration watermarks,
    @Nullable Duration sentLog,
    @Nullable String epochFolder,
    @Nullable Duration deadline,
    @Nullable Duration maxBlock,
    @DefaultValue Window window,
    @DefaultValue("strict") Order order,
    boolean orderPerLane) {
  /**
   * The window of sends.
   *
   * @param messages Most messages that wait for their outcome.
   * @param bytes Most bytes of their bodies. Default: a share of the heap, up to 16MB.
   */
  record Window(@DefaultValue("10000") int messages, @Nullable DataSize bytes) {}

  /** Fails at the start for a deadline that the first send would refuse. */
  public void requireDeadlineCovers(Duration confirmTimeout) {
    if (deadline != null && deadline.compareTo(confirmTimeout) < 0) {
      throw new IllegalStateException(
          "bowline.producer.deadline is %s, and bowline.confirm-timeout is %s: lengthen the first or shorten the second"
              .formatted(deadline, confirmTimeout));
    }
  }

  public void applyToSender(ProducerBuilder builder, ObjectProvider<SentLog> logs) {
    applyToSenderOrRelay(builder, logs);
    Optional.ofNullable(deadline).ifPresent(builder::deadline);
    Optional.ofNullable(maxBlock).ifPresent(builder::maxBlock);
    builder.window(window.messages).order(order);
    Optional.ofNullable(window.bytes)
        .ifPresent(size -> builder.window(window.messages, size.toBytes()));
    if (orderPerLane) {
      builder.orderPerLane();
    }
  }

  /** Sets what also applies to a relay, which chooses its own order and limits. */
  public ProducerBuilder applyToSenderOrRelay(
      ProducerBuilder builder, ObjectProvider<SentLog> logs) {
    Optional.ofNullable(watermarks).ifPresent(builder::watermarks);
    if (epochFolder != null && !epochFolder.isBlank()) {
      builder.epochs(new EpochFolder(Path.of(epochFolder)));
    }
    if (sentLog != null) {
      SentLog log = logs.getIfAvailable();
      if (log == null) {
        throw new IllegalStateException(
            "bowline.producer.sent-log needs spring-jdbc and one DataSource, or a bean of type"
                + " SentLog");
      }
      builder.sentLog(log, sentLog);
    }
    return builder;
  }
}
