// SPDX-License-Identifier: Apache-2.0
package io.bowline.audit;

import io.bowline.audit.Finding.Severity;
import io.bowline.audit.Finding.Status;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * The findings about one topic, including those about the broker that affect it. Immutable.
 *
 * @param topic its name
 * @param durability which failures a confirmed message survives
 * @param retention how long a message is kept, read or unread; {@link #FOR_EVER} if it is only
 *     deleted after it was read, or never
 * @param findings failed ones first, then unverifiable ones, then passed ones
 */
public record TopicAudit(
    String topic, Durability durability, Fact<Duration> retention, List<Finding> findings) {
  /** Unlimited retention. */
  public static final Duration FOR_EVER = ChronoUnit.FOREVER.getDuration();

  private static final Comparator<Finding> WORST_FIRST =
      Comparator.comparing((Finding finding) -> finding.status() == Status.PASS)
          .thenComparing(finding -> finding.check().severity())
          .thenComparing(finding -> finding.status() == Status.UNVERIFIABLE);

  /** Sorts the findings. */
  public TopicAudit {
    findings = findings.stream().sorted(WORST_FIRST).toList();
  }

  /** Creates the audit result of a topic whose retention is unknown. */
  public TopicAudit(String topic, Durability durability, List<Finding> findings) {
    this(
        topic,
        durability,
        Fact.unknown(
            "how long messages are kept is not known", "see what else could not be verified"),
        findings);
  }

  /** The findings with this status. */
  public List<Finding> findings(Status status) {
    return findings.stream().filter(finding -> finding.status() == status).toList();
  }

  /**
   * The finding of a check.
   *
   * @param check its name, such as {@code replication-factor}
   * @throws NoSuchElementException if this audit has no such check
   */
  public Finding finding(String check) {
    return findings.stream()
        .filter(finding -> finding.check().name().equals(check))
        .findFirst()
        .orElseThrow(() -> new NoSuchElementException("No check " + check + " in: " + this));
  }

  /** The critical findings that failed or are unverifiable: a confirmed message may be lost. */
  public List<Finding> critical() {
    return findings.stream()
        .filter(finding -> finding.check().severity() == Severity.CRITICAL && !finding.isFine())
        .toList();
  }

  /** Whether there are no findings that failed or are unverifiable, except informational ones. */
  public boolean isFine() {
    return findings.stream().allMatch(Finding::isFine);
  }

  /** A text with a summary line, and one or two lines for each finding. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("Topic ").append(topic).append(": ").append(durability);
    findings.forEach(finding -> text.append("\n  ").append(finding));
    return text.toString();
  }
}
