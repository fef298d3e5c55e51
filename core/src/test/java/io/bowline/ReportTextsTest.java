// SPDX-License-Identifier: Apache-2.0
package io.bowline;

import static java.util.Collections.nCopies;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.message.LaneNumber.Range;
import io.bowline.producer.BatchResult;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendReport;
import io.bowline.producer.SendResult;
import io.bowline.report.SourceReport;
import io.bowline.transport.Receipt;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A result of any size can be logged. */
class ReportTextsTest {
  private static final SendResult LOST =
      new SendResult("lost", Outcome.UNKNOWN, Optional.empty(), Optional.empty());

  @Test
  void aBatchCountsItsConfirmedMessagesAndNamesTheOthers() {
    List<SendResult> results =
        new ArrayList<>(nCopies(1_000, SendResult.of(new Receipt("id", "orders", 0, "1"))));
    results.add(LOST);
    assertEquals(
        "BatchResult[confirmed=1000, unconfirmed=[" + LOST + "]]",
        new BatchResult(results).toString());
  }

  @Test
  void longListsAreCut() {
    SourceReport.Missing missing =
        new SourceReport.Missing(
            0, 1, nCopies(1_000, new Range(1, 2)), nCopies(1_000, new KeyNumbers("k", 1, 2)));
    SourceReport.Counts counts = new SourceReport.Counts(0, 0, 0, 0, 0, 0);
    for (Object report :
        List.of(
            new BatchResult(nCopies(1_000, LOST)),
            new SendReport(0, 0, 1_000, nCopies(1_000, LOST)),
            new SourceReport("shop", 0, counts, nCopies(1_000, missing)))) {
      String text = report.toString();
      assertTrue(text.length() < 5_000 && text.endsWith(" and 990 more]]"), text);
    }
  }
}
