// SPDX-License-Identifier: Apache-2.0
package io.bowline.audit;

import java.util.stream.Collectors;

/** Thrown when an audit with {@link AuditMode#ENFORCE} has critical findings. */
public final class AuditRefused extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private final transient AuditReport report;

  /** Creates the exception, with a message that names the critical findings of the report. */
  public AuditRefused(AuditReport report) {
    super(
        "The audit of %s found critical problems, which AuditMode.ENFORCE refuses:%n%s"
            .formatted(
                report.broker(),
                report.critical().stream()
                    .map(finding -> "  " + finding)
                    .collect(Collectors.joining("\n"))));
    this.report = report;
  }

  /** The whole audit report, including the findings that are not critical. */
  public AuditReport report() {
    return report;
  }
}
