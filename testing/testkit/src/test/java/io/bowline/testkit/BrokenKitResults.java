// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.bowline.testkit.BrokenKit.CaughtBy;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;

/**
 * Which tests of a conformance kit fail on implementations that are broken on purpose. Each of
 * those is a subclass of the kit with one defect, and names in {@link CaughtBy} the tests that must
 * find it.
 */
final class BrokenKitResults {
  private final Class<?> kit;
  private final List<Class<?>> implementations;
  private final RedBehaviours failedTests;

  private BrokenKitResults(
      Class<?> kit, List<Class<?>> implementations, RedBehaviours failedTests) {
    this.kit = kit;
    this.implementations = implementations;
    this.failedTests = failedTests;
  }

  /** Runs the kit on each class with {@link CaughtBy} that is nested in one of these classes. */
  static BrokenKitResults run(Class<?> kit, Class<?>... enclosingClasses) {
    List<Class<?>> implementations =
        Stream.of(enclosingClasses)
            .<Class<?>>flatMap(enclosing -> Arrays.stream(enclosing.getDeclaredClasses()))
            .filter(type -> type.isAnnotationPresent(CaughtBy.class))
            .toList();
    LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
    implementations.forEach(type -> request.selectors(selectClass(type)));
    return new BrokenKitResults(
        kit, implementations, RedBehaviours.of(request, implementations.size()));
  }

  /** Returns a test for each implementation: the tests in its {@link CaughtBy} have failed. */
  Stream<DynamicTest> eachFailsItsNamedTests() {
    return implementations.stream()
        .map(type ->
            DynamicTest.dynamicTest(type.getSimpleName(), () -> assertNamedTestsFailed(type)));
  }

  private void assertNamedTestsFailed(Class<?> type) {
    Set<String> passed = new TreeSet<>(Arrays.asList(type.getAnnotation(CaughtBy.class).value()));
    passed.removeAll(failedTests.of(type));
    assertEquals(Set.of(), passed, () -> "These did not fail, only " + failedTests.of(type));
  }

  void assertEachTestFailedAtLeastOnce() {
    Set<String> neverFailed = new TreeSet<>();
    Stream.<Class<?>>iterate(kit, Objects::nonNull, Class::getSuperclass)
        .flatMap(type -> Arrays.stream(type.getDeclaredMethods()))
        .filter(method -> method.isAnnotationPresent(Test.class))
        .forEach(method -> neverFailed.add(method.getName()));
    implementations.forEach(type -> neverFailed.removeAll(failedTests.of(type)));
    assertEquals(Set.of(), neverFailed, "No broken implementation fails these tests of the kit");
  }
}
