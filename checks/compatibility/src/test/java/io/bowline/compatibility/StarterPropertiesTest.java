// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import javassist.bytecode.ClassFile;
import javassist.bytecode.MethodInfo;
import javassist.bytecode.MethodParametersAttribute;
import javassist.bytecode.ParameterAnnotationsAttribute;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Configuration files written for a released starter keep their meaning. */
final class StarterPropertiesTest {
  private static final String MODULE = "spring-boot";
  private static final String METADATA = "META-INF/spring-configuration-metadata.json";
  private static final String TOPIC = "io/bowline/spring/BowlineProperties$Topic.class";

  /** Defaults that were lowered on small heaps, where they could exhaust the memory. */
  private static final Map<String, String> FOLLOW_THE_HEAP =
      Map.of(
          "bowline.producer.window.bytes: org.springframework.util.unit.DataSize, default \"16MB\"",
          "bowline.producer.window.bytes: org.springframework.util.unit.DataSize, default null");

  @Test
  void propertiesKeepTheirNamesTypesAndDefaults() throws IOException {
    for (ReleasedJars released : ReleasedJars.given()) {
      if (released.modules().contains(MODULE)) {
        try (FileSystem jar = FileSystems.newFileSystem(released.of(MODULE))) {
          Set<String> gone = new TreeSet<>();
          properties(jar.getPath("/"))
              .forEach(one -> gone.add(FOLLOW_THE_HEAP.getOrDefault(one, one)));
          gone.removeAll(properties(ReleasedJars.ROOT.resolve(MODULE).resolve("target/classes")));
          assertEquals(Set.of(), gone, "Restore these properties of " + released);
        }
      }
    }
  }

  @Test
  void thePropertiesOfTheRetryStoreAreDescribed() throws IOException {
    Path file = ReleasedJars.ROOT.resolve(MODULE).resolve("target/classes").resolve(METADATA);
    String prefix = "bowline.listener.retry-store.";
    Set<String> described = new TreeSet<>();
    for (JsonNode property : new JsonMapper().readTree(Files.readString(file)).path("properties")) {
      String name = property.path("name").asString();
      if (name.startsWith(prefix) && property.has("description")) {
        described.add(name.substring(prefix.length()));
      }
    }
    assertEquals(Set.of("after", "max-keys", "max-messages", "mode"), described);
  }

  private static Set<String> properties(Path classes) throws IOException {
    JsonNode metadata = new JsonMapper().readTree(Files.readString(classes.resolve(METADATA)));
    Set<String> lines = new TreeSet<>();
    for (JsonNode property : metadata.path("properties")) {
      lines.add(
          "%s: %s, default %s"
              .formatted(
                  property.path("name").asString(),
                  // Users do not name the internal types.
                  property.path("type").asString().replaceAll("engine\\.\\w+\\.", ""),
                  property.get("defaultValue")));
    }
    assertFalse(lines.isEmpty(), () -> "No properties in " + classes.toUri());
    lines.addAll(ofTopics(classes.resolve(TOPIC)));
    return lines;
  }

  /** The metadata omits the properties of list elements, so they are read from the constructor. */
  private static Set<String> ofTopics(Path file) throws IOException {
    ClassFile type;
    try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
      type = new ClassFile(in);
    }
    Set<String> lines = new TreeSet<>();
    for (MethodInfo method : type.getMethods()) {
      if (method.isConstructor()
          && method.getAttribute(ParameterAnnotationsAttribute.visibleTag)
              instanceof ParameterAnnotationsAttribute defaults) {
        var names = (MethodParametersAttribute) method.getAttribute(MethodParametersAttribute.tag);
        for (int i = 0; i < names.size(); i++) {
          String annotations = Arrays.toString(defaults.getAnnotations()[i]);
          lines.add("bowline.topics[]." + names.parameterName(i) + ": " + annotations);
        }
      }
    }
    return lines;
  }
}
