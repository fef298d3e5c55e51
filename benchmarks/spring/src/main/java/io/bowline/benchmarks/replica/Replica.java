// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * The main class of a replica. It takes commands from standard input, as a service would take
 * requests, and answers on standard output. Spring's own shutdown hook handles SIGTERM.
 */
public final class Replica {
  private static final BufferedReader COMMANDS =
      new BufferedReader(new InputStreamReader(System.in, UTF_8));

  private Replica() {}

  @EnableAutoConfiguration
  static class Application {}

  /**
   * Holds back the listeners and the relay until the first command. The costly creation of beans
   * can then precede a measurement, as if it happened on another machine.
   */
  static final class StartGate implements SmartLifecycle {
    private volatile boolean running;

    @Override
    public void start() {
      System.out.println("loaded");
      readCommand();
      running = true;
    }

    @Override
    public void stop() {
      running = false;
    }

    @Override
    public boolean isRunning() {
      return running;
    }

    @Override
    public int getPhase() {
      return Integer.MIN_VALUE;
    }
  }

  /** Takes Spring's arguments. With any for Spring Kafka, its listener replaces Bowline's. */
  public static void main(String[] arguments) {
    boolean springKafka =
        Arrays.stream(arguments).anyMatch(one -> one.startsWith("--spring.kafka."));
    ConfigurableApplicationContext context =
        new SpringApplicationBuilder(
                Application.class, StartGate.class, OrderService.class, InvoiceWriter.class)
            .sources(springKafka ? SpringKafkaBillingListener.class : InboxBillingListener.class)
            .properties(
                "spring.main.banner-mode=off",
                "spring.autoconfigure.exclude=" + excludedAutoConfigurations(springKafka))
            .web(WebApplicationType.NONE)
            .run(arguments);
    OrderService orders = context.getBean(OrderService.class);
    InvoiceWriter invoices = context.getBean(InvoiceWriter.class);
    ExecutorService requests = Executors.newFixedThreadPool(4);
    System.out.println("ready");
    while (true) {
      String[] words = readCommand().split(" ", -1);
      int number = Integer.parseInt(words[1]);
      if (words[0].equals("slow")) {
        invoices.slowDownNextCall(number, order -> System.out.println("slow " + order));
      } else {
        requests.execute(
            () -> orders.place(new Order(number, words[2], Boolean.parseBoolean(words[3]))));
      }
    }
  }

  /** Ends this JVM if the benchmark has ended. */
  private static String readCommand() {
    try {
      String line = COMMANDS.readLine();
      if (line == null) {
        Runtime.getRuntime().halt(1);
      }
      return line;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** The auto-configurations that are on the class path only for other benchmarks. */
  private static String excludedAutoConfigurations(boolean springKafka) {
    return ImportCandidates.load(AutoConfiguration.class, Replica.class.getClassLoader())
        .getCandidates()
        .stream()
        .filter(name ->
            name.matches(".*[.](boot[.](hibernate|jpa|data)|modulith|namastack)[.].*")
                || (name.contains(".boot.kafka.") && !springKafka))
        .collect(Collectors.joining(","));
  }
}
