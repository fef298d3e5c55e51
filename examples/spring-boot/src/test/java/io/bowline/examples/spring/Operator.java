// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalRabbit;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Somebody on call, who has a shell and refuses every step that the runbook does not name. */
final class Operator {
  static final String READ_HEALTH = "curl -sS -u operator localhost:9081/actuator/health/bowline";

  private static final Logger log = LoggerFactory.getLogger(Operator.class);
  private static final String TRIAGE = "Find the cause";
  private static final Pattern ROW = Pattern.compile("(?m)^\\| (.*) \\| .* \\| \\[([^]]+)].*\\|$");
  private static final Pattern QUOTED = Pattern.compile("[\"`]([^\"`]+)[\"`]");

  private final Map<String, String> variables = new HashMap<>();
  private final List<Replica> replicas;

  /** The list of the running replicas may change. */
  Operator(String broker, String database, List<Replica> replicas) {
    this.replicas = replicas;
    String javaTools = Path.of(System.getProperty("java.home"), "bin").toString();
    String path =
        String.join(File.pathSeparator, Manual.ROOT.toString(), javaTools, System.getenv("PATH"));
    variables.putAll(Map.of("BROKER", broker, "STORE", as("operator", database), "PATH", path));
  }

  /** Creates the manual's accounts for operators, after the service has created its tables. */
  static void createAccounts(String database) {
    JdbcTemplate owner = new JdbcTemplate(new DriverManagerDataSource(database));
    owner.batchUpdate("create user viewer", "create user operator");
    JdbcSchema.grants().forViewer("viewer").forEach(owner::execute);
    JdbcSchema.grants().forOperator("operator").forEach(owner::execute);
  }

  /** On RabbitMQ, the operator gets only the rights that the manual grants. */
  void createAccountOn(BrokerServer broker) {
    if (!(broker instanceof LocalRabbit rabbit)) {
      return;
    }
    rabbit.control("add_user", "billing", "secret");
    Manual.page("operation/rabbitmq.md")
        .lines()
        .filter(line -> line.matches("rabbitmqctl set_(permissions -p sales|user_tags) billing .*"))
        .map(line -> line.replace("rabbitmqctl ", "").replace("sales", "/").replace("'", ""))
        .forEach(arguments -> rabbit.control(arguments.split(" ")));
    set("BROKER", rabbit.address().replace("guest:guest", "billing:secret"));
  }

  /** The address of a database with the login of one of those accounts. */
  static String as(String account, String database) {
    return database.replaceFirst("user=\\w+", "user=" + account);
  }

  /** Sets a variable of the shell for all later commands. */
  void set(String variable, String value) {
    variables.put(variable, value);
  }

  /** Waits until the table "Find the cause" leads from health to this runbook, and opens it. */
  Runbook findCause(String expected) {
    Runbook triage = open(TRIAGE);
    Patience.until(
        "health leads to " + expected,
        () -> expected.equals(triage.chooseRunbook(triage.runOnEachReplica(READ_HEALTH))),
        () -> triage.runOnEachReplica(READ_HEALTH));
    log.info("Health leads to {}: {}", expected, triage.runOnEachReplica(READ_HEALTH));
    return open(expected);
  }

  Runbook open(String heading) {
    return open("runbooks.md", heading);
  }

  /** Opens a section of a page in the folder {@code operation}. */
  Runbook open(String file, String heading) {
    String page = Manual.page("operation/" + file) + "\n##";
    int start = page.indexOf("### " + heading + "\n");
    assertTrue(start >= 0, file + " has no heading " + heading);
    return new Runbook(heading, page.substring(start, page.indexOf("\n##", start)));
  }

  /** One section of the page. */
  final class Runbook {
    private final String name;
    private final String text;

    private Runbook(String name, String text) {
      this.name = name;
      this.text = text;
    }

    private String chooseRunbook(String health) {
      return ROW.matcher(text)
          .results()
          .filter(row -> quotations(row).stream().anyMatch(health::contains))
          .map(row -> row.group(2))
          .findFirst()
          .orElse("");
    }

    private static List<String> quotations(MatchResult row) {
      return QUOTED.matcher(row.group(1)).results().map(quoted -> quoted.group(1)).toList();
    }

    /** Checks that the runbook has these words, for a step that is done outside Bowline. */
    void require(String words) {
      assertTrue(text.contains(words), () -> name + " does not say: " + words);
    }

    String text() {
      return text;
    }

    /** Runs a command of the runbook, and returns its output. */
    String run(String command, int status) {
      return run(command, Map.of(), status);
    }

    /** Runs a command of the runbook with values in the place of its placeholders. */
    String run(String command, Map<String, String> values, int status) {
      require(command);
      String typed = command;
      for (var value : values.entrySet()) {
        typed = typed.replace(value.getKey(), value.getValue());
      }
      return type(typed, status);
    }

    /** Runs the one command that an output has printed with these words. */
    String runPrinted(String output, String words, int status) {
      List<String> commands =
          output
              .lines()
              .filter(line -> line.startsWith("  bowline ") && line.contains(words))
              .toList();
      assertEquals(1, commands.size(), output);
      return type(commands.getFirst(), status);
    }

    String runOnEachReplica(String command) {
      return replicas.stream().map(one -> runOn(one, command)).collect(Collectors.joining("\n"));
    }

    String runOn(Replica replica, String command) {
      return run(
          command,
          Map.of(
              "localhost:9081", "127.0.0.1:" + replica.managementPort(),
              "-u operator", "-u operator:" + Replica.OPERATOR_PASSWORD),
          0);
    }

    /** Returns the lines of all logs that have these words, each with the five lines below it. */
    String searchLogs(String words) {
      require('"' + words + '"');
      String files =
          replicas.stream().map(one -> "'" + one.log() + "'").collect(Collectors.joining(" "));
      return type("grep -hF -A 5 '" + words + "' " + files, 0);
    }
  }

  /** Runs the manual's CronJob as Kubernetes would, with further arguments. */
  String runScheduledJob(String store, String moreArguments, int status) {
    Matcher arguments =
        Pattern.compile("args: \\[(.*)]").matcher(Manual.page("operation/kubernetes.md"));
    assertTrue(arguments.find(), "kubernetes.md has no job");
    String command =
        arguments
            .group(1)
            .replace(",", "")
            .replace("$(BROKER)", "\"$BROKER\"")
            .replace("$(STORE)", "'" + as("viewer", store) + "'");
    return type("bowline " + command + moreArguments, status);
  }

  private String type(String command, int status) {
    ProcessBuilder shell = new ProcessBuilder("bash", "-c", command).redirectErrorStream(true);
    shell.environment().putAll(variables);
    try {
      Process process = shell.start();
      process.getOutputStream().close();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      assertEquals(status, process.onExit().join().exitValue(), command + "\n" + output);
      if (!command.matches("(curl|grep) .*")) {
        log.info("$ {}\n{}", command, output);
      }
      return output;
    } catch (IOException failure) {
      throw new UncheckedIOException("Running " + command, failure);
    }
  }
}
