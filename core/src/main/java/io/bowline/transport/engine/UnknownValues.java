// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.Finding.Severity;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import java.util.List;

/**
 * The audit's rule for a value that a broker hides, or that the audit does not recognize: it turns
 * a PASS into an UNVERIFIABLE warning, and never hides a FAIL that known values prove. So it stops
 * no service whose owner could not change it. A value that the user may not read is not meant.
 * Pure.
 */
public final class UnknownValues {
  private static final String REMEDY =
      "ask the operator of the broker, or look the value up in the broker's documentation";

  /** Also marks a critical check that became a warning, since a finding has no field for that. */
  private static final String POSSIBLE_LOSS = "It may lose confirmed messages or not.";

  private UnknownValues() {}

  /**
   * Applies the rule to a finding.
   *
   * @param byKnownValues fails only if it would fail whatever the unknown values mean
   * @param unknown describes each unknown value on which the check depends
   */
  public static Finding applyTo(Finding byKnownValues, List<String> unknown) {
    return unknown.isEmpty() || byKnownValues.status() != Status.PASS
        ? byKnownValues
        : unverifiable(byKnownValues.check(), String.join(", ", unknown));
  }

  /** The finding of a check that no known value fails, and that depends on this unknown one. */
  public static Finding unverifiable(Check check, String unknown) {
    String read = "the audit does not know " + unknown;
    return check.severity() == Severity.CRITICAL
        ? new Finding(
            Check.warning(check.name(), check.where()),
            Status.UNVERIFIABLE,
            read,
            POSSIBLE_LOSS,
            REMEDY)
        : check.unverifiable(read, REMEDY);
  }

  /** The names of the critical checks that this rule has turned into warnings. */
  static List<String> undecidedCriticalChecks(TopicAudit audit) {
    return audit.findings().stream()
        .filter(finding -> finding.meaning().equals(POSSIBLE_LOSS))
        .map(finding -> finding.check().name())
        .toList();
  }
}
