// SPDX-License-Identifier: Apache-2.0
package io.bowline.audit;

/** What happens with the findings of an audit when connecting. */
public enum AuditMode {
  /** The broker's settings are not audited when connecting. */
  OFF,
  /**
   * Logs each finding that did not pass, once. A request of the audit that fails is a finding too.
   */
  WARN,
  /**
   * Logs each finding that did not pass, and connecting fails if a critical check failed or is
   * unverifiable.
   */
  ENFORCE
}
