// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.javaparser.StaticJavaParser;
import com.github.javaparser.ast.CompilationUnit;
import com.github.javaparser.ast.body.BodyDeclaration;
import com.github.javaparser.ast.comments.Comment;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Internal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Arrows point one way: between the packages of core, and between the modules. */
final class ArchitectureTest {
  private static final JavaClasses ALL =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("io.bowline");

  private static final String[] LIBRARIES = {
    "java..", "javax.net..", "org.slf4j..", "org.jspecify.."
  };

  private static final String MICROMETER = "io.micrometer..";

  /** Optional, and loaded only under its agent. */
  private static final String OPENTELEMETRY = "io.opentelemetry..";

  /** The packages behind an API, which only that API and {@link #ENGINE_USERS} may use. */
  private static final String ENGINE = ".engine..";

  private static final String ROOT = "io.bowline";

  /** Internal tools that all code may use. */
  private static final String TOOLS = "io.bowline.engine";

  /** The contract between core and the stores, which all code may use too. */
  private static final String STORE_CONTRACT = TOOLS + ".store";

  /** Clocks, threads and random numbers. */
  private static final String MACHINE = TOOLS + ".machine";

  /** The packages that may use the engine of another package. */
  private static final Map<String, List<String>> ENGINE_USERS =
      Map.ofEntries(
          Map.entry("io.bowline.replay", List.of("io.bowline.cli..", "io.bowline.repair.engine")),
          Map.entry(
              "io.bowline.repair",
              List.of(
                  "io.bowline.consumer.engine.reconcile", "io.bowline.cli..", "io.bowline.jdbc..")),
          Map.entry(
              "io.bowline.message",
              List.of(
                  "io.bowline.repair.engine",
                  "io.bowline.cli..",
                  "io.bowline.inbox..",
                  "io.bowline.replay..",
                  "io.bowline.gap..",
                  "io.bowline.report..",
                  "io.bowline.producer..",
                  "io.bowline.consumer..",
                  "io.bowline.outbox..",
                  "io.bowline.jdbc..",
                  "io.bowline.mongodb..",
                  "io.bowline.redis..",
                  "io.bowline.transport",
                  "io.bowline.kafka..",
                  "io.bowline.rabbitmq..",
                  "io.bowline.rocketmq..",
                  "io.bowline.codec.jackson..",
                  "io.bowline.spring..",
                  "io.bowline.testkit..")),
          Map.entry(
              "io.bowline.telemetry",
              List.of(
                  "io.bowline.transport..",
                  "io.bowline.producer..",
                  "io.bowline.consumer..",
                  "io.bowline.outbox..")),
          Map.entry(
              "io.bowline.move",
              List.of(
                  "io.bowline.repair.engine",
                  "io.bowline.inbox..",
                  "io.bowline.consumer..",
                  "io.bowline.spring..",
                  "io.bowline.outbox..",
                  "io.bowline.jdbc..",
                  "io.bowline.mongodb..",
                  "io.bowline.redis..",
                  "io.bowline.cli..")),
          Map.entry(
              "io.bowline.outbox",
              List.of(
                  ROOT,
                  "io.bowline.cli..",
                  "io.bowline.jdbc..",
                  "io.bowline.mongodb..",
                  "io.bowline.spring..",
                  "io.bowline.testkit.memory")),
          Map.entry(
              "io.bowline.producer",
              List.of(
                  "io.bowline.repair.engine",
                  ROOT,
                  "io.bowline.consumer.engine",
                  "io.bowline.consumer.engine.disposition",
                  "io.bowline.consumer.engine.invocation",
                  "io.bowline.replay.engine",
                  "io.bowline.outbox..",
                  "io.bowline.jdbc..",
                  "io.bowline.mongodb..",
                  "io.bowline.spring..")),
          Map.entry("io.bowline.consumer", List.of(ROOT, "io.bowline.spring..")),
          Map.entry(
              "io.bowline.gap",
              List.of(
                  "io.bowline.repair.engine",
                  "io.bowline.consumer..",
                  "io.bowline.cli..",
                  "io.bowline.jdbc..",
                  "io.bowline.mongodb..",
                  "io.bowline.redis")),
          Map.entry(
              "io.bowline.inbox",
              List.of(
                  "io.bowline.gap",
                  "io.bowline.producer..",
                  "io.bowline.consumer..",
                  "io.bowline.outbox..",
                  "io.bowline.jdbc..",
                  "io.bowline.mongodb..",
                  "io.bowline.spring..")),
          Map.entry("io.bowline.backlog", List.of("io.bowline.consumer..")),
          Map.entry(
              "io.bowline.retrystore",
              List.of(
                  "io.bowline.repair.engine",
                  "io.bowline.consumer..",
                  "io.bowline.jdbc..",
                  "io.bowline.spring..")),
          Map.entry(
              "io.bowline.transport",
              List.of(
                  "io.bowline.repair.engine",
                  ROOT,
                  "io.bowline.producer..",
                  "io.bowline.consumer..",
                  "io.bowline.cli..",
                  "io.bowline.move..",
                  "io.bowline.outbox..",
                  "io.bowline.replay..",
                  "io.bowline.kafka..",
                  "io.bowline.rabbitmq..",
                  "io.bowline.rocketmq..",
                  "io.bowline.spring.engine.lifecycle",
                  "io.bowline.testkit..")),
          Map.entry("io.bowline.report", List.of("io.bowline.repair.engine")),
          Map.entry(
              "io.bowline.jdbc",
              List.of(
                  "io.bowline.spring..",
                  "io.bowline.cli.find",
                  "io.bowline.cli.gaps",
                  "io.bowline.cli.tables",
                  "io.bowline.cli.console",
                  "io.bowline.cli.outbox",
                  "io.bowline.cli.repair",
                  "io.bowline.cli.reconcile")),
          Map.entry("io.bowline.testkit", List.of("io.bowline.testkit..")));

  /** Each package of core with its engine, and the packages of core on which both may depend. */
  private static final Map<String, List<String>> LAYERS =
      Map.ofEntries(
          Map.entry("io.bowline.message", List.of()),
          Map.entry("io.bowline.retry", List.of()),
          Map.entry(TOOLS, List.of(MACHINE, "io.bowline.retry")),
          Map.entry(STORE_CONTRACT, List.of("io.bowline.dedupe")),
          Map.entry("io.bowline.id", List.of(MACHINE, "io.bowline.retry")),
          Map.entry("io.bowline.telemetry", List.of(MACHINE, MICROMETER, OPENTELEMETRY)),
          Map.entry(MACHINE, List.of(OPENTELEMETRY)),
          Map.entry(
              "io.bowline.transport",
              List.of(
                  "io.bowline.message",
                  "io.bowline.audit",
                  "io.bowline.gap",
                  MACHINE,
                  "io.bowline.telemetry",
                  MICROMETER)),
          Map.entry("io.bowline.audit", List.of("io.bowline.message")),
          Map.entry("io.bowline.gap", List.of("io.bowline.message")),
          Map.entry("io.bowline.report", List.of("io.bowline.message", "io.bowline.gap")),
          Map.entry(
              "io.bowline.move", List.of(MACHINE, "io.bowline.retry", "io.bowline.transport")),
          Map.entry("io.bowline.attempt", List.of()),
          Map.entry("io.bowline.dedupe", List.of()),
          Map.entry("io.bowline.lock", List.of("io.bowline.message", MACHINE, "io.bowline.retry")),
          Map.entry(
              "io.bowline.inbox",
              List.of(
                  "io.bowline.gap", "io.bowline.message", "io.bowline.dedupe", "io.bowline.move")),
          Map.entry("io.bowline.sequence", List.of("io.bowline.message")),
          Map.entry("io.bowline.retrystore", List.of("io.bowline.message", "io.bowline.transport")),
          Map.entry("io.bowline.backlog", List.of("io.bowline.transport")),
          Map.entry(
              "io.bowline.producer",
              List.of(
                  "io.bowline.inbox",
                  "io.bowline.message",
                  MACHINE,
                  "io.bowline.retry",
                  "io.bowline.report",
                  "io.bowline.sequence",
                  "io.bowline.id",
                  "io.bowline.telemetry",
                  "io.bowline.transport",
                  MICROMETER)),
          Map.entry(
              "io.bowline.outbox",
              List.of(
                  "io.bowline.inbox",
                  "io.bowline.id",
                  "io.bowline.report",
                  "io.bowline.message",
                  MACHINE,
                  "io.bowline.retry",
                  "io.bowline.sequence",
                  "io.bowline.telemetry",
                  "io.bowline.transport",
                  "io.bowline.producer",
                  "io.bowline.move",
                  MICROMETER)),
          Map.entry(
              "io.bowline.consumer",
              List.of(
                  "io.bowline.inbox",
                  "io.bowline.message",
                  MACHINE,
                  "io.bowline.retry",
                  "io.bowline.gap",
                  "io.bowline.report",
                  "io.bowline.attempt",
                  "io.bowline.dedupe",
                  "io.bowline.retrystore",
                  "io.bowline.backlog",
                  "io.bowline.repair",
                  "io.bowline.id",
                  "io.bowline.telemetry",
                  "io.bowline.transport",
                  "io.bowline.producer",
                  "io.bowline.move",
                  MICROMETER)),
          Map.entry(
              "io.bowline.replay",
              List.of(
                  "io.bowline.message",
                  MACHINE,
                  "io.bowline.retry",
                  "io.bowline.id",
                  "io.bowline.telemetry",
                  "io.bowline.transport",
                  "io.bowline.report",
                  "io.bowline.producer")),
          Map.entry(
              "io.bowline.repair",
              List.of(
                  "io.bowline.message",
                  MACHINE,
                  "io.bowline.audit",
                  "io.bowline.id",
                  "io.bowline.gap",
                  "io.bowline.report",
                  "io.bowline.retrystore",
                  "io.bowline.transport",
                  "io.bowline.move",
                  "io.bowline.producer",
                  "io.bowline.replay")),
          Map.entry(
              "io.bowline",
              List.of(
                  "io.bowline.audit",
                  MACHINE,
                  "io.bowline.retry",
                  "io.bowline.telemetry",
                  "io.bowline.transport",
                  "io.bowline.producer",
                  "io.bowline.consumer",
                  "io.bowline.outbox",
                  "io.bowline.replay",
                  MICROMETER)));

  /** A class that may refer back to the class that owns it: mostly a node of its linked list. */
  private static final Map<String, String> PART_OF =
      Map.ofEntries(
          Map.entry("scheduling.InFlightMessage", "scheduling.AssignedLaneState"),
          Map.entry("scheduling.KeyQueue", "scheduling.AssignedLaneState"),
          Map.entry("flow.LaneInFlightLimiter", "flow.ProducerInFlightLimiter"),
          Map.entry("lane.LaneSend", "lane.KeySendQueue"),
          Map.entry("lane.LaneWatermarkSender", "lane.LaneSender"),
          Map.entry("send.SendBatch", "send.PendingSend"),
          Map.entry("send.SendFuture", "send.PendingSend"),
          Map.entry("sending.RelaySendStall", "sending.RelayDestination"));

  /** Each transport's packages, and the packages of its client. */
  private static final Map<String, String> CLIENTS =
      Map.of(
          "io.bowline.kafka..", "org.apache.kafka..",
          "io.bowline.rabbitmq..", "com.rabbitmq..",
          "io.bowline.rocketmq..", "org.apache.rocketmq..");

  private static final String ROCKET_PROTOCOL = "apache.rocketmq..";
  private static final String JSON = "io.bowline.codec.jackson..";
  private static final String SERIALIZERS = "io.bowline.codec.kafka..";
  private static final String JDBC = "io.bowline.jdbc..";
  private static final String MONGODB = "io.bowline.mongodb..";
  private static final String REDIS = "io.bowline.redis..";
  private static final String ZOOKEEPER = "io.bowline.zookeeper..";

  /** Deletes records behind a group's back, which no transport does. */
  private static final String OPERATOR = "io.bowline.examples.support.KafkaRecords";

  private static final String SPRING = "io.bowline.spring..";
  private static final String EXAMPLES = "io.bowline.examples..";
  private static final String CLI = "io.bowline.cli..";
  private static final String TESTKIT = "io.bowline.testkit..";

  private static final String CONSUMER_ENGINE = "io.bowline.consumer.engine.";

  /** A stage, or a row of the table, that describes a package of the consumer. */
  private static final Pattern PACKAGE_ENTRY =
      Pattern.compile("(?m)^(?:\\d\\. \\*\\*\\w+\\*\\* \\(|\\| )`([a-z]+)`.*");

  private static final Pattern CLASS_WITHOUT_PACKAGE = Pattern.compile("`(\\p{Lu}\\w+)");
  private static final Pattern CLASS_WITH_PACKAGE =
      Pattern.compile("`([a-z]+\\.\\p{Lu}\\p{Ll}\\w+)");

  @Test
  void theClassesOfEveryModuleAreSeen() {
    Stream.of(
            LAYERS.keySet(),
            CLIENTS.keySet(),
            Set.of(JSON, SERIALIZERS, JDBC, MONGODB, REDIS, ZOOKEEPER, SPRING, CLI))
        .flatMap(Set::stream)
        .map(name -> name.replace("..", ""))
        .forEach(name ->
            assertTrue(
                ALL.stream()
                    .anyMatch(
                        type -> List.of(name, name + ".engine").contains(type.getPackageName())),
                () -> "No class of " + name + " is on the class path"));
  }

  @Test
  void corePackagesDependDownwards() {
    LAYERS.forEach((name, below) -> layer(name, below).check(ALL));
  }

  @Test
  void aDependencyUpwardsIsCaught() {
    ArchRule withoutProducer = layer("io.bowline.consumer", List.of("io.bowline.message"));
    assertThrows(AssertionError.class, () -> withoutProducer.check(ALL));
  }

  private static ArchRule layer(String name, List<String> below) {
    String[] allowed =
        Stream.concat(
                Stream.concat(Stream.of(name), below.stream())
                    .flatMap(ArchitectureTest::withEngine),
                Stream.concat(Stream.of(TOOLS, STORE_CONTRACT), Stream.of(LIBRARIES)))
            .toArray(String[]::new);
    return classes()
        .that()
        .resideInAnyPackage(withEngine(name).toArray(String[]::new))
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(allowed)
        .because("core is layered, and has no run-time dependency but slf4j and micrometer");
  }

  private static Stream<String> withEngine(String name) {
    return name.equals(ROOT) || name.endsWith("..")
        ? Stream.of(name)
        : Stream.of(name, name + ENGINE);
  }

  @Test
  void corePackagesAreAllInALayer() {
    List<String> unknown =
        Repository.files().stream()
            .filter(file -> file.module().equals("core") && file.isMain() && file.isJava())
            .map(file -> file.folder().replaceFirst(".*/java/", "").replace('/', '.'))
            .map(name -> name.replaceFirst("\\.engine(\\..*)?$", ""))
            .distinct()
            .filter(name -> !LAYERS.containsKey(name))
            .toList();
    assertTrue(unknown.isEmpty(), () -> "Say in LAYERS what these may depend on: " + unknown);
  }

  @Test
  void enginesAreUsedByTheirOwnApiOnly() {
    ALL.stream()
        .map(JavaClass::getPackageName)
        .filter(name -> isEngine(name) && !name.startsWith(TOOLS))
        .map(name -> name.substring(0, name.indexOf(".engine")))
        .distinct()
        .forEach(api -> engine(api, ENGINE_USERS.getOrDefault(api, List.of())).check(ALL));
  }

  @Test
  void anUnlistedUserOfAnEngineIsCaught() {
    assertThrows(AssertionError.class, () -> engine("io.bowline.gap", List.of()).check(ALL));
  }

  private static ArchRule engine(String api, List<String> others) {
    return onlyTheseUse(
            api + ENGINE, Stream.concat(Stream.of(api), others.stream()).toArray(String[]::new))
        .because("an engine may change in every version");
  }

  private static boolean isEngine(String packageName) {
    return (packageName + ".").contains(".engine.");
  }

  @Test
  void enginePackagesHaveNoCycles() {
    noCycles(ArchitectureTest::isEngine, JavaClass::getPackageName).check(ALL);
  }

  @Test
  void packagesOfTheSqlStoresUseOnlyThoseBelowThem() {
    String engine = "io.bowline.jdbc.engine.";
    List<String> layers =
        Repository.files().stream()
            .filter(file -> file.path().equals("docs/internals/architecture.md"))
            .flatMap(page -> page.lines().stream())
            .dropWhile(line -> !line.equals("### The layers of the SQL stores"))
            .skip(1)
            .takeWhile(line -> !line.startsWith("#"))
            .map(PACKAGE_ENTRY::matcher)
            .filter(Matcher::matches)
            .map(row -> engine + "sql." + row.group(1) + "..")
            .toList();
    classes()
        .that()
        .resideInAPackage(engine + "sql..")
        .should()
        .resideInAnyPackage(layers.toArray(String[]::new))
        .check(ALL);
    for (int i = 0; i < layers.size(); i++) {
      String[] allowed = layers.subList(i, layers.size()).toArray(String[]::new);
      noClasses()
          .that()
          .resideInAPackage(layers.get(i))
          .should()
          .dependOnClassesThat(resideInAPackage(engine + ".").and(resideOutsideOfPackages(allowed)))
          .check(ALL);
    }
  }

  @Test
  void classesOfProducerConsumerAndRelayHaveNoCycles() {
    noCycles(
            name -> name.matches("io\\.bowline\\.(producer|consumer|outbox)\\.engine.*"),
            ArchitectureTest::unit)
        .check(ALL);
  }

  /** An API and its engine may use each other, as may an interface and its default instance. */
  @Test
  void cyclesOfPackagesAndOfClassesAreCaught() {
    ArchRule packages =
        noCycles(name -> name.startsWith("io.bowline.gap"), JavaClass::getPackageName);
    ArchRule classes = noCycles(MACHINE::equals, ArchitectureTest::topLevel);
    assertTrue(packages.evaluate(ALL).hasViolation());
    assertTrue(classes.evaluate(ALL).hasViolation());
  }

  private static ArchRule noCycles(Predicate<String> packages, Function<JavaClass, String> slice) {
    SliceAssignment assignment =
        new SliceAssignment() {
          @Override
          public SliceIdentifier getIdentifierOf(JavaClass type) {
            return packages.test(type.getPackageName())
                ? SliceIdentifier.of(slice.apply(type.getBaseComponentType()))
                : SliceIdentifier.ignore();
          }

          @Override
          public String getDescription() {
            return "the engines";
          }
        };
    return SlicesRuleDefinition.slices().assignedFrom(assignment).should().beFreeOfCycles();
  }

  private static String unit(JavaClass type) {
    String[] names = topLevel(type).split("\\.engine\\.", 2);
    return names[0] + "." + PART_OF.getOrDefault(names[1], names[1]);
  }

  private static String topLevel(JavaClass type) {
    return type.getName().replaceFirst("\\$.*", "");
  }

  @Test
  void theArchitectureNamesEachPackageOfTheConsumerWithItsClasses() {
    assertEquals(List.of(), findMistakesInMapOfConsumer(readArchitecture()));
  }

  @Test
  void aWrongMapOfTheConsumerIsCaught() {
    String wrongPage =
        readArchitecture()
            .replace("| `batch` |", "| batches |")
            .replace("`CallAdmissionGate` applies", "`KeyScheduler` applies")
            .replace("`disposition.FailurePolicy`", "`failure.FailurePolicy`");
    assertEquals(
        List.of(
            "The package batch is not described",
            "There is no class admission.KeyScheduler",
            "There is no class failure.FailurePolicy"),
        findMistakesInMapOfConsumer(wrongPage));
  }

  private static String readArchitecture() {
    return Repository.files().stream()
        .filter(file -> file.path().equals("docs/internals/architecture.md"))
        .findFirst()
        .orElseThrow()
        .text();
  }

  private static List<String> findMistakesInMapOfConsumer(String page) {
    String section =
        page.substring(page.indexOf("## From `poll`"), page.indexOf("### After the handler"));
    Set<String> undescribed = new TreeSet<>();
    ALL.stream()
        .map(JavaClass::getPackageName)
        .filter(name -> name.startsWith(CONSUMER_ENGINE))
        .forEach(name -> undescribed.add(name.substring(CONSUMER_ENGINE.length())));
    List<String> namedClasses = new ArrayList<>();
    for (MatchResult entry : PACKAGE_ENTRY.matcher(section).results().toList()) {
      String folder = entry.group(1);
      undescribed.remove(folder);
      findNames(CLASS_WITHOUT_PACKAGE, entry.group())
          .forEach(name -> namedClasses.add(folder + "." + name));
    }
    namedClasses.addAll(findNames(CLASS_WITH_PACKAGE, page));
    return Stream.concat(
            undescribed.stream().map("The package %s is not described"::formatted),
            namedClasses.stream()
                .filter(name -> ALL.stream().noneMatch(type -> type.getName().endsWith("." + name)))
                .map("There is no class %s"::formatted))
        .toList();
  }

  private static List<String> findNames(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1)).toList();
  }

  @Test
  void enginesDoNotUseTheBuilderThatAssemblesThem() {
    enginesDoNotUse(".*\\.(Consumer|Replay|Snowflake)Builder").check(ALL);
  }

  @Test
  void anEngineThatUsesAForbiddenClassIsCaught() {
    assertTrue(enginesDoNotUse(".*\\.Received").evaluate(ALL).hasViolation());
  }

  private static ArchRule enginesDoNotUse(String names) {
    return noClasses()
        .that()
        .resideInAPackage("." + ENGINE)
        .and()
        .resideOutsideOfPackages(TESTKIT, SPRING)
        .should()
        .dependOnClassesThat()
        .haveNameMatching(names);
  }

  @Test
  void internalElementsAreMarkedAndHiddenFromTheJavadoc() {
    List<String> halfMarked =
        Repository.files().stream()
            .filter(file -> file.isMain() && file.isJava())
            .filter(file -> isHalfMarked(file.tree()))
            .map(SourceFile::name)
            .toList();
    assertTrue(
        halfMarked.isEmpty(),
        () -> "What is internal needs both @Internal and @hidden in its Javadoc: " + halfMarked);
  }

  @Test
  void aHalfMarkedElementIsCaught() {
    assertTrue(isHalfMarked(StaticJavaParser.parse("@Internal class A {}")));
    assertTrue(isHalfMarked(StaticJavaParser.parse("class A { /** @hidden */ void b() {} }")));
  }

  private static boolean isHalfMarked(CompilationUnit unit) {
    return unit.findAll(BodyDeclaration.class).stream().anyMatch(ArchitectureTest::isHalfMarked);
  }

  private static boolean isHalfMarked(BodyDeclaration<?> element) {
    String javadoc = element.getComment().map(Comment::getContent).orElse("");
    boolean hidden = javadoc.contains("@hidden");
    return hidden != element.isAnnotationPresent("Internal");
  }

  @Test
  void noPackagesDependOnEachOther() {
    SlicesRuleDefinition.slices()
        .matching("io.bowline.(*)..")
        .should()
        .beFreeOfCycles()
        .ignoreDependency(
            DescribedPredicate.alwaysTrue(),
            JavaClass.Predicates.belongToAnyOf(Internal.class, CheckReturnValue.class))
        .check(ALL);
  }

  @Test
  void onePackageUsesTheInternalsOfRocketMqsClient() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.bowline.rocketmq.engine.connect")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.apache.rocketmq.client.java..", "org.apache.rocketmq.shaded..")
        .because("any version of the library may change them")
        .check(ALL);
  }

  @Test
  void aClientIsUsedOnlyByItsTransport() {
    CLIENTS.forEach((transport, client) -> onlyIn(transport, client).check(ALL));
    onlyIn("io.bowline.rocketmq..", ROCKET_PROTOCOL).check(ALL);
    onlyIn(JSON, "tools.jackson..").check(ALL);
    onlyIn(REDIS, "io.lettuce..").check(ALL);
    onlyIn(ZOOKEEPER, "org.apache.curator..").check(ALL);
    onlyIn(ZOOKEEPER, "org.apache.zookeeper..").check(ALL);
    onlyIn(CLI, "picocli..").check(ALL);
    noClasses()
        .that()
        .resideOutsideOfPackages(MONGODB, TESTKIT, SPRING, CLI, EXAMPLES)
        .should()
        .dependOnClassesThat()
        .resideInAPackage("com.mongodb..")
        .check(ALL);
  }

  @Test
  void theCodecOfSerializersUsesNoProducerOrConsumerOfKafka() {
    classes()
        .that()
        .resideInAPackage(SERIALIZERS)
        .should()
        .onlyDependOnClassesThat(
            JavaClass.Predicates.resideInAnyPackage(LIBRARIES)
                .or(
                    JavaClass.Predicates.resideInAnyPackage(
                        ROOT + "..", "org.apache.kafka.common..")))
        .because("it works on every broker, and with any library of serializers")
        .check(ALL);
  }

  @Test
  void aClientElsewhereIsCaught() {
    ArchRule inCore = onlyIn("io.bowline.message..", "org.apache.kafka..");
    assertThrows(AssertionError.class, () -> inCore.check(ALL));
  }

  private static ArchRule onlyIn(String transport, String client) {
    return noClasses()
        .that()
        .resideOutsideOfPackage(transport)
        .and()
        .doNotHaveFullyQualifiedName(OPERATOR)
        .and()
        .resideOutsideOfPackage(SPRING) // hands the service's own JSON mapper on
        .and()
        .resideOutsideOfPackage(SERIALIZERS) // has a rule of its own
        .should()
        .dependOnClassesThat()
        .resideInAPackage(client)
        .because("only a broker's own transport knows its client");
  }

  @Test
  void onlyExamplesDependOnATransport() {
    for (String transport : CLIENTS.keySet()) {
      onlyTheseUse(transport, EXAMPLES)
          .because("a transport is found by its address, so that another may take its place")
          .check(ALL);
    }
  }

  @Test
  void onlyProgramsDependOnAStore() {
    for (String store : List.of(JDBC, REDIS, ZOOKEEPER)) {
      onlyTheseUse(store, EXAMPLES, CLI, SPRING)
          .because("a store is handed in, so that another may take its place")
          .check(ALL);
    }
  }

  private static ArchRule onlyTheseUse(String part, String... users) {
    return noClasses()
        .that()
        .resideOutsideOfPackage(part)
        .and()
        .resideOutsideOfPackages(users)
        .should()
        .dependOnClassesThat()
        .resideInAPackage(part);
  }

  @Test
  void transportsDoNotDependOnTheTestkit() {
    noClasses()
        .that()
        .resideOutsideOfPackages(TESTKIT, EXAMPLES)
        .should()
        .dependOnClassesThat()
        .resideInAPackage(TESTKIT)
        .because("what tests need is not for production")
        .check(ALL);
  }

  /** Kits and fixtures are there to be extended. */
  @Test
  void classesAreFinalUnlessAbstract() {
    classes()
        .that()
        .resideOutsideOfPackage(TESTKIT)
        .and()
        .areTopLevelClasses()
        .and()
        .areNotInterfaces()
        .and()
        .areNotEnums()
        .and()
        .doNotHaveModifier(JavaModifier.ABSTRACT)
        .and() // Spring extends these beans for @Lazy
        .haveNameNotMatching(
            "io[.]bowline[.]spring[.](TransactionalOutbox|BowlineSender|ListenerRegistry)")
        .and(
            DescribedPredicate.describe(
                "are not extended within an engine, or by another exception",
                type ->
                    !(isEngine(type.getPackageName()) || type.isAssignableTo(Exception.class))
                        || type.getSubclasses().isEmpty()))
        .should()
        .haveModifier(JavaModifier.FINAL)
        .because("what is not written to be extended breaks when it is")
        .check(ALL);
  }

  @Test
  void decisionsArePure() {
    Set<String> names = PureClasses.names(Repository.files());
    names.forEach(
        name -> assertTrue(ALL.contain(name), () -> name + " decides, but is not to be found"));
    PureClasses.only(names).check(ALL);
  }

  @Test
  void anImpureDecisionIsCaught() {
    for (String impure :
        List.of(
            "io.bowline.producer.engine.send.SendThreads",
            "io.bowline.engine.machine.SteadyClock")) {
      assertFalse(PureClasses.only(Set.of(impure)).evaluate(ALL).getFailureReport().isEmpty());
    }
  }
}
