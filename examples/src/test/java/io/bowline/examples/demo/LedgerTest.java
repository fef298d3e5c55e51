// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.examples.support.Order;
import java.util.List;
import org.junit.jupiter.api.Test;

class LedgerTest {
  private final Ledger ledger = new Ledger();

  @Test
  void committedButNotDeductedIsLost() {
    ledger.recordCommit(new Order("a", 1, 100));
    ledger.recordCommit(new Order("a", 2, 100));
    ledger.recordDeduction(new Order("a", 1, 100));

    assertEquals(1, ledger.summarize().lost());
  }

  @Test
  void deductedButNotCommittedMakesGoodForNothing() {
    ledger.recordCommit(new Order("a", 1, 100));
    ledger.recordDeduction(new Order("a", 2, 100));

    assertEquals(1, ledger.summarize().lost());
  }

  @Test
  void aSecondDeductionIsARedeliveryAndNoDisorder() {
    ledger.recordDeduction(new Order("a", 1, 100));
    ledger.recordDeduction(new Order("a", 2, 100));
    ledger.recordDeduction(new Order("a", 1, 100));

    assertEquals(1, ledger.summarize().redelivered());
    assertEquals(0, ledger.summarize().outOfOrder());
  }

  @Test
  void inTheEndTheTablesSayWhatWasDeducted() {
    Order first = new Order("a", 1, 100);
    Order second = new Order("a", 2, 100);
    ledger.recordCommit(first);
    ledger.recordCommit(second);
    ledger.recordDeduction(first);
    ledger.recordDeduction(second);
    assertEquals(0, ledger.summarize().lost());
    ledger.replaceDeductions(List.of(first, first));

    assertEquals(1, ledger.summarize().lost());
    assertEquals(1, ledger.summarize().appliedTwice());
  }

  @Test
  void aFirstDeductionAfterALaterOneIsOutOfOrder() {
    ledger.recordDeduction(new Order("a", 2, 100));
    ledger.recordDeduction(new Order("b", 1, 100));
    ledger.recordDeduction(new Order("a", 1, 100));
    ledger.recordDeduction(new Order("a", 3, 100));

    assertEquals(1, ledger.summarize().outOfOrder());
  }
}
