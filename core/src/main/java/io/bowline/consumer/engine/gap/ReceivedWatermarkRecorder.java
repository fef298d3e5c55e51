// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.Watermark;
import io.bowline.report.SentLog;
import io.bowline.report.SentMark;
import io.bowline.report.SentMark.SentChain;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * Records how much producers have sent, from their watermarks, on handler threads and one write at
 * a time: meanwhile the newest value of each lane waits. Thread-safe.
 */
public final class ReceivedWatermarkRecorder {

  private final SentLog sentLog;
  private final Executor threads;
  private final ThrottledLog throttledLog = new ThrottledLog(ReceivedWatermarkRecorder.class);

  /**
   * The newest watermark of each chain that is still to be written; guarded by this, as is {@code
   * writing}.
   */
  private final Map<SentChain, SentMark> unsavedWatermarks = new HashMap<>();

  private boolean writing;

  public ReceivedWatermarkRecorder(SentLog sentLog, Executor threads) {
    this.sentLog = sentLog;
    this.threads = threads;
  }

  public void onWatermarkArrived(String topic, Watermark watermark) {
    SentChain chain =
        new SentChain(topic, watermark.lane().lane(), watermark.source(), watermark.epoch());
    Instant at = Instant.ofEpochMilli(watermark.at());
    synchronized (this) {
      unsavedWatermarks.put(chain, new SentMark(chain, watermark.lane().promised(), at));
      if (writing) {
        return;
      }
      writing = true;
    }
    threads.execute(this::writeUnsavedWatermarks);
  }

  private void writeUnsavedWatermarks() {
    for (List<SentMark> marks = takeUnsavedWatermarks();
        !marks.isEmpty();
        marks = takeUnsavedWatermarks()) {
      try {
        sentLog.add(marks);
      } catch (RuntimeException failure) {
        throttledLog.warn(
            "The log of what {} sent to {} cannot be written; the next watermark repeats the"
                + " value. Messages are not affected",
            LogSafeText.formatName(marks.getFirst().chain().source()),
            marks.getFirst().chain().topic(),
            failure);
      }
    }
  }

  private synchronized List<SentMark> takeUnsavedWatermarks() {
    List<SentMark> taken = new ArrayList<>(unsavedWatermarks.values());
    unsavedWatermarks.clear();
    writing = !taken.isEmpty();
    return taken;
  }
}
