// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import com.github.javaparser.ast.body.TypeDeclaration;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The classes that only decide: those whose Javadoc says that they are pure, and those that it must
 * not cease to say of. They run alike in a test, in a simulation and at work.
 */
final class PureClasses {
  /** The decisions that the promises rest on. */
  static final List<String> REQUIRED =
      List.of(
          "io.bowline.retry.Retry",
          "io.bowline.gap.engine.GapDetector",
          "io.bowline.gap.engine.KeyNumberTracker",
          "io.bowline.gap.engine.ChainSequenceTracker",
          "io.bowline.gap.engine.CompletedSequenceSet",
          "io.bowline.gap.engine.LastKeyNumberTable",
          "io.bowline.producer.engine.send.SendAttemptTracker",
          "io.bowline.producer.engine.lane.KeySendQueue",
          "io.bowline.producer.engine.lane.KeySendQueueCache",
          "io.bowline.producer.engine.lane.LaneSequenceAssigner",
          "io.bowline.consumer.engine.disposition.FailurePolicy",
          "io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer",
          "io.bowline.consumer.engine.scheduling.KeyScheduler",
          "io.bowline.kafka.engine.receive.PartitionProgress",
          "io.bowline.rocketmq.engine.receive.MessageLeaseTracker");

  private static final Pattern SAYS_PURE = Pattern.compile("\\b[Pp]ure\\b");
  private static final Pattern MACHINERY =
      Pattern.compile(
          "java\\.lang\\.(Thread|Runtime|Process)\\b.*|java\\.time\\.(Clock|InstantSource)"
              + "|java\\.util\\.Timer.*"
              + "|java\\.util\\.concurrent\\.\\w*(Execut|Future|Completion|ForkJoin|Queue|Latch)\\w*"
              + "|java\\.(io|net|nio\\.file|nio\\.channels)\\..*|org\\.slf4j\\..*");

  private PureClasses() {}

  /** The full names of all of them. */
  static Set<String> names(List<SourceFile> files) {
    Set<String> names = new TreeSet<>(REQUIRED);
    files.stream()
        .filter(SourceFile::isMain)
        .flatMap(file -> file.all(TypeDeclaration.class))
        .forEach(type -> {
          if (saysPure(type)) {
            names.add(type.getFullyQualifiedName().orElseThrow().toString());
          }
        });
    return names;
  }

  private static boolean saysPure(TypeDeclaration<?> type) {
    return type.isTopLevelType()
        && type.getJavadocComment()
            .filter(text -> SAYS_PURE.matcher(text.getContent()).find())
            .isPresent();
  }

  /** What these classes, and the types inside them, must not touch. */
  static ArchRule only(Set<String> names) {
    return ArchRuleDefinition.noClasses()
        .that(among(names))
        .should()
        .dependOnClassesThat(machinery())
        .orShould()
        .accessTargetWhere(system())
        .because("a decision takes time and chance as arguments, and leaves the rest to others");
  }

  private static DescribedPredicate<JavaClass> among(Set<String> names) {
    return DescribedPredicate.describe(
        "only decide", type -> names.contains(type.getName().replaceFirst("\\$.*", "")));
  }

  private static DescribedPredicate<JavaClass> machinery() {
    return DescribedPredicate.describe(
        "are threads, clocks, logs or I/O", type -> MACHINERY.matcher(type.getName()).matches());
  }

  private static DescribedPredicate<JavaAccess<?>> system() {
    return DescribedPredicate.describe(
        "System does more than copy an array",
        access ->
            access.getTargetOwner().isEquivalentTo(System.class)
                && !access.getName().equals("arraycopy"));
  }
}
