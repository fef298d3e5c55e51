// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.bowline.testkit.BrokenKit.CaughtBy;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;

/**
 * The kits of isolation and outages are red on each broken transport. {@code InMemoryIsolationTest}
 * and {@code InMemoryOutageTest} show that they are green on a healthy one.
 */
@Tag("long")
final class BrokenIsolationTest {
  private static RedBehaviours red;

  @BeforeAll
  static void runTheKitOnAll() {
    LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
    broken()
        .forEach(
            type -> caughtBy(type).forEach(name -> request.selectors(selectMethod(type, name))));
    red = RedBehaviours.of(request, (int) broken().count());
  }

  private static Stream<Class<?>> broken() {
    return Stream.of(BrokenIsolation.class, BrokenOutages.class)
        .flatMap(all -> Arrays.stream(all.getDeclaredClasses()))
        .filter(type -> type.isAnnotationPresent(CaughtBy.class));
  }

  private static Set<String> caughtBy(Class<?> type) {
    return new TreeSet<>(Arrays.asList(type.getAnnotation(CaughtBy.class).value()));
  }

  @TestFactory
  Stream<DynamicTest> eachBrokenOneIsCaught() {
    return broken()
        .map(type ->
            DynamicTest.dynamicTest(
                type.getSimpleName(), () -> assertEquals(caughtBy(type), red.of(type))));
  }

  @Test
  void everyBehaviourCatchesSomething() {
    Set<String> idle = new TreeSet<>();
    Stream.of(IsolationConformance.class, OutageConformance.class)
        .flatMap(kit -> Stream.<Class<?>>iterate(kit, Objects::nonNull, Class::getSuperclass))
        .flatMap(type -> Arrays.stream(type.getDeclaredMethods()))
        .filter(method -> method.isAnnotationPresent(Test.class))
        .forEach(method -> idle.add(method.getName()));
    broken().forEach(type -> idle.removeAll(red.of(type)));
    assertEquals(Set.of(), idle, "behaviours that no broken transport fails");
  }
}
