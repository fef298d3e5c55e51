// SPDX-License-Identifier: Apache-2.0
package io.bowline.audit;

import io.bowline.audit.Finding.Status;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The findings about the topics of a broker, at the time of the audit. Immutable.
 *
 * @param broker its address, without secrets
 * @param topics in the requested order
 */
public record AuditReport(String broker, List<TopicAudit> topics) {
  /** Copies the list of topics. */
  public AuditReport {
    topics = List.copyOf(topics);
  }

  /** Whether every topic passed: see {@link TopicAudit#isFine}. */
  public boolean isFine() {
    return topics.stream().allMatch(TopicAudit::isFine);
  }

  /**
   * The critical findings of all topics that failed or are unverifiable: a confirmed message may be
   * lost.
   */
  public List<Finding> critical() {
    return topics.stream().flatMap(topic -> topic.critical().stream()).toList();
  }

  /** The findings of all topics with this status. */
  public List<Finding> findings(Status status) {
    return topics.stream().flatMap(topic -> topic.findings(status).stream()).toList();
  }

  /** A text with the findings of each topic, and a last line with their numbers. */
  @Override
  public String toString() {
    return topics.stream()
        .map(TopicAudit::toString)
        .collect(
            Collectors.joining("\n", "Audit of " + broker + "\n", "\n" + describeStatusCounts()));
  }

  private String describeStatusCounts() {
    return "%d passed, %d failed, %d could not be verified"
        .formatted(
            findings(Status.PASS).size(),
            findings(Status.FAIL).size(),
            findings(Status.UNVERIFIABLE).size());
  }
}
