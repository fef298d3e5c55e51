// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleDescriptor.Exports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;

/** The modules with a {@code module-info} export their API, hide their engines, and run. */
final class ModulesTest {
  /** The folders of the modules with a {@code module-info}. */
  private static final List<String> EXPLICIT =
      List.of(
          "core",
          "codecs/jackson",
          "testing/transport-memory",
          "transport-rabbitmq",
          "stores/jdbc",
          "stores/redis");

  /** The module names of the other published modules, by folder. */
  private static final Map<String, String> AUTOMATIC =
      Map.of(
          "codecs/kafka", "io.bowline.codec.kafka",
          "transport-kafka", "io.bowline.kafka",
          "transport-rocketmq", "io.bowline.rocketmq",
          "stores/mongodb", "io.bowline.mongodb",
          "stores/zookeeper", "io.bowline.zookeeper",
          "spring-boot", "io.bowline.spring",
          "testing/testkit", "io.bowline.testkit",
          "cli", "io.bowline.cli");

  /** The jars that the explicit modules need at run time, and H2. */
  private static final Pattern LIBRARIES =
      Pattern.compile(
          "(slf4j-api|jspecify|micrometer-(core|commons|observation)|jackson-annotations|h2"
              + "|amqp-client|nanojson|lettuce-core|redis-authx-core|reactor-core|reactive-streams"
              + "|netty-(common|buffer|handler|transport|transport-native-unix-common)"
              + "|netty-(codec-base|codec-dns|resolver|resolver-dns))-\\d.*"
              + "|jackson-(core|databind)-3.*");

  private static final String SHOP_MODULE =
      """
      module shop {
        requires com.h2database;
        requires io.bowline.codec.jackson;
        requires io.bowline.jdbc;
        requires io.bowline.redis;
        requires java.naming;
        opens shop to tools.jackson.databind;
      }
      """;

  private static final String SHOP =
      """
      package shop;

      import io.bowline.Bowline;
      import io.bowline.codec.jackson.JacksonCodec;
      import io.bowline.consumer.Handler;
      import io.bowline.jdbc.DurableProducer;
      import io.bowline.jdbc.JdbcOutbox;
      import io.bowline.jdbc.JdbcSchema;
      import io.bowline.message.Message;
      import io.bowline.outbox.OutboxRelay;
      import io.bowline.transport.TopicSpec;
      import java.util.concurrent.CompletableFuture;

      public class Shop {
        record Order(int beans) {}

        public static void main(String[] arguments) throws Exception {
          if (Boolean.parseBoolean(arguments[0])) { // before any class of core
            Class.forName("io.bowline.testkit.memory.InMemoryBroker")
                .getMethod("named", String.class).invoke(null, "first");
          }
          // The compiler must be able to name their common supertype.
          for (var type : java.util.List.of(Bowline.class, io.bowline.consumer.ConsumerBuilder.class)) {
            type.getName();
          }
          var database = new org.h2.jdbcx.JdbcDataSource();
          database.setURL("jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
          JdbcSchema.of(database).create();
          var outbox = JdbcOutbox.in(database, "shop");
          var json = JacksonCodec.of(Order.class);
          var received = new CompletableFuture<Order>();
          try (Bowline bowline = Bowline.connect("memory://shop")) {
            bowline.admin().ensure(TopicSpec.of("orders").groups("billing").deadLetters("dead"));
            bowline.consumer("orders", "billing").deadLetters("dead")
                .start(Handler.typed(json, (order, message) -> received.complete(order)));
            outbox.inTransaction(
                c -> outbox.append(c, Message.to("orders").key("7").body(new Order(100), json)));
            try (var relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
              System.out.println("Received " + received.get());
            }
          }
          for (int run = 0; run < 2; run++) { // H2 calls into the module, and the module into H2
            try (var durable = DurableProducer.at(java.nio.file.Path.of(arguments[1]), "till")
                .open(() -> Bowline.connect("memory://shop"))) {
              durable.send(Message.to("orders").text("stored"));
            }
          }
          io.lettuce.core.RedisClient.create().shutdown(); // needs Netty, and connects to nothing
          System.out.println("RabbitMQ " + ModuleLayer.boot().findModule("io.bowline.rabbitmq"));
        }
      }
      """;

  @TempDir Path folder;

  @ParameterizedTest
  @FieldSource("EXPLICIT")
  void exportsAllPackagesExceptEngines(String module) throws IOException {
    Set<String> exported = new TreeSet<>();
    for (Exports exports : descriptor(module).exports()) {
      if (!exports.isQualified()) {
        exported.add(exports.source());
      }
      exports.targets().forEach(target -> assertTrue(target.startsWith("io.bowline."), target));
    }
    Set<String> api = packages(module);
    api.removeIf(name -> (name + ".").contains(".engine."));

    assertEquals(api, exported, "The exports in the module-info.java of " + module);
  }

  @ParameterizedTest
  @FieldSource("EXPLICIT")
  void providesTheSameTransportsOnModulePathAndClassPath(String module) throws IOException {
    Path services =
        classes(module).resolve("META-INF/services/io.bowline.transport.TransportProvider");
    List<String> listed = Files.exists(services) ? Files.readAllLines(services) : List.of();

    assertEquals(
        new TreeSet<>(listed),
        descriptor(module).provides().stream()
            .flatMap(provides -> provides.providers().stream())
            .collect(toCollection(TreeSet::new)));
  }

  /** The compiler cannot check this: automatic modules are compiled on the class path. */
  @Test
  void automaticModulesUseOnlyPackagesExportedToThem() throws IOException {
    Set<String> missing = new TreeSet<>();
    for (Map.Entry<String, String> user : AUTOMATIC.entrySet()) {
      Set<String> hidden = hiddenFrom(user.getValue());
      new ClassFileImporter()
          .importPath(classes(user.getKey())).stream()
              .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
              .map(Dependency::getTargetClass)
              .filter(target -> hidden.contains(target.getPackageName()))
              .forEach(target -> missing.add(user.getKey() + " uses " + target.getName()));
    }

    assertEquals(Set.of(), missing, "Use the API, or add an 'exports … to' to the module-info");
  }

  @ParameterizedTest(name = "transport on the class path: {0}, and used first: {1}")
  @CsvSource({"false, false", "true, false", "true, true"})
  void aModularProgramSendsThroughAnOutboxAndReceives(boolean mixed, boolean first)
      throws Exception {
    assertEquals("", compile(SHOP));

    String modules = modulePath() + File.pathSeparator + folder.resolve("classes");
    String memory = classes("testing/transport-memory").toString();
    if (mixed) {
      modules = modules.replace(memory + File.pathSeparator, "");
    }
    String classPath = mixed ? memory : folder.toString();
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process shop =
        new ProcessBuilder(
                java,
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath,
                "-p",
                modules,
                "-m",
                "shop/shop.Shop",
                String.valueOf(first),
                folder.resolve("till").toString())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile())
            .start();
    try {
      shop.waitFor();
    } finally {
      shop.destroyForcibly();
    }

    String output = Files.readString(folder.resolve("output"), UTF_8);
    assertEquals(0, shop.exitValue(), output);
    assertTrue(output.contains("Received Order[beans=100]"), output);
    assertTrue(output.contains("RabbitMQ Optional[module io.bowline.rabbitmq]"), output);
  }

  @Test
  void aModularProgramCannotImportAnEngine() throws IOException {
    String errors = compile("package shop; import io.bowline.consumer.engine.*; class Shop {}");

    assertTrue(errors.contains("not.def.access.not.exported: io.bowline.consumer.engine"), errors);
  }

  /** Compiles the module {@code shop} with this class, and returns the compiler's messages. */
  private String compile(String source) throws IOException {
    Path module = Files.writeString(folder.resolve("module-info.java"), SHOP_MODULE);
    Path shop = Files.writeString(folder.resolve("Shop.java"), source);
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-XDrawDiagnostics"));
    arguments.addAll(List.of("-p", modulePath(), "-d", folder.resolve("classes").toString()));
    arguments.addAll(List.of("-cp", folder.toString())); // instead of this JVM's class path
    arguments.addAll(List.of(module.toString(), shop.toString()));
    StringWriter messages = new StringWriter();
    PrintWriter out = new PrintWriter(messages, true);
    ToolProvider.findFirst("javac").orElseThrow().run(out, out, arguments.toArray(String[]::new));
    return messages.toString();
  }

  private static String modulePath() {
    Stream<Path> libraries =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(Path::of)
            .filter(entry -> LIBRARIES.matcher(String.valueOf(entry.getFileName())).matches());
    return Stream.concat(EXPLICIT.stream().map(ModulesTest::classes), libraries)
        .map(Path::toString)
        .collect(joining(File.pathSeparator));
  }

  private static Set<String> hiddenFrom(String moduleName) throws IOException {
    Set<String> hidden = new TreeSet<>();
    for (String module : EXPLICIT) {
      hidden.addAll(packages(module));
      descriptor(module).exports().stream()
          .filter(exports -> !exports.isQualified() || exports.targets().contains(moduleName))
          .forEach(exports -> hidden.remove(exports.source()));
    }
    return hidden;
  }

  /** The packages of a module that have a class. */
  private static Set<String> packages(String module) throws IOException {
    Path classes = classes(module);
    try (Stream<Path> files = Files.walk(classes)) {
      return files
          .filter(file -> file.toString().matches(".*(?<!-info)\\.class"))
          .map(file -> classes.relativize(file.getParent()).toString())
          .map(name -> name.replace(File.separatorChar, '.'))
          .collect(toCollection(TreeSet::new));
    }
  }

  private static ModuleDescriptor descriptor(String module) throws IOException {
    try (InputStream in = Files.newInputStream(classes(module).resolve("module-info.class"))) {
      return ModuleDescriptor.read(in);
    }
  }

  private static Path classes(String module) {
    return Repository.root().resolve(module).resolve("target/classes");
  }
}
