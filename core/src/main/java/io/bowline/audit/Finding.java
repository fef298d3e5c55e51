// SPDX-License-Identifier: Apache-2.0
package io.bowline.audit;

/**
 * The result of one check of a broker's settings or state. Immutable.
 *
 * @param check the check and its severity
 * @param status whether it passed
 * @param read the actual value, such as {@code replication factor 1}, or why it is unknown
 * @param meaning the consequence, in one sentence
 * @param remedy the command or setting that corrects it; empty if nothing is wrong
 */
public record Finding(Check check, Status status, String read, String meaning, String remedy) {

  /** The result of a check. */
  public enum Status {
    /** The check has passed: the broker's value is correct. */
    PASS,
    /** The check has failed: the broker's value is wrong. */
    FAIL,
    /** The value could not be read, because a permission or an API is missing. */
    UNVERIFIABLE
  }

  /** How serious it is if a check of the audit fails. */
  public enum Severity {
    /** A confirmed message can be lost. */
    CRITICAL,
    /** Messages can be refused, delayed or redelivered, or one more failure can lose them. */
    WARNING,
    /** The finding is only informational. */
    NOTICE
  }

  /**
   * Identifies one check of an audit: what is checked, on which object, and how severe a failure
   * is.
   *
   * @param name in lower case with hyphens, the same in each version: {@code replication-factor}
   * @param severity the consequence of a wrong value
   * @param where the object of the check: {@code topic beans.deduct}
   */
  public record Check(String name, Severity severity, String where) {

    /** A check whose failure can lose confirmed messages. */
    public static Check critical(String name, String where) {
      return new Check(name, Severity.CRITICAL, where);
    }

    /** A check whose failure does not directly lose confirmed messages. */
    public static Check warning(String name, String where) {
      return new Check(name, Severity.WARNING, where);
    }

    /** An informational check. */
    public static Check notice(String name, String where) {
      return new Check(name, Severity.NOTICE, where);
    }

    /** Returns a finding that this check has passed. */
    public Finding pass(String read, String meaning) {
      return new Finding(this, Status.PASS, read, meaning, "");
    }

    /** Returns a finding that this check has failed. */
    public Finding fail(String read, String meaning, String remedy) {
      return new Finding(this, Status.FAIL, read, meaning, remedy);
    }

    /**
     * Returns a finding that the value for this check could not be read.
     *
     * @param why in a few words
     * @param remedy what would make it readable
     */
    public Finding unverifiable(String why, String remedy) {
      return new Finding(this, Status.UNVERIFIABLE, why, "It may be correct or not.", remedy);
    }
  }

  /** Whether the check passed or is only informational. */
  public boolean isFine() {
    return status == Status.PASS || check.severity() == Severity.NOTICE;
  }

  /** Describes the finding in one line, and its remedy, if there is one, in a second line. */
  @Override
  public String toString() {
    String line =
        "%-12s %-8s %s of %s: %s. %s"
            .formatted(status, check.severity(), check.name(), check.where(), read, meaning);
    return remedy.isEmpty() ? line : line + "\n    Remedy: " + remedy;
  }
}
