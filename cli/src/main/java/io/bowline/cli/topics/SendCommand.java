// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.Bowline;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.MessageBodyInput;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.transport.Receipt;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline send}: sends a message and shows the outcome. */
@Command(
    name = "send",
    description = "Sends one message, and prints the outcome.",
    footer = {
      "",
      "CONFIRMED (exit status 0): the broker stored it. REJECTED (1): it did not. UNKNOWN (1): it",
      "may have; repeat the command with the printed id, so that consumers recognize duplicates.",
      "JSON: outcome, id, topic; lane and position if confirmed, otherwise attempts and",
      "reason.",
      "",
      "  bowline send kafka://localhost:9092 beans.deduct 100 --key user-7",
      "  bowline send rabbitmq://localhost beans.deduct --key user-7 --header kind=test < body"
    })
public final class SendCommand extends Subcommand.BrokerCommand {
  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "BODY",
      description = "The body as text; read from standard input if omitted.")
  private @Nullable String body;

  @Option(names = "--key", paramLabel = "KEY", description = "The key.")
  private @Nullable String key;

  @Option(
      names = "--tag",
      paramLabel = "TAG",
      description = "The tag, which is the routing key on a foreign exchange of RabbitMQ.")
  private @Nullable String tag;

  @Option(names = "--header", paramLabel = "NAME=VALUE", description = "A header; may be repeated.")
  private Map<String, String> headers = new LinkedHashMap<>();

  @Option(names = "--id", paramLabel = "ID", description = "The message id; a new one by default.")
  private @Nullable String id;

  @Option(
      names = "--source",
      paramLabel = "NAME",
      defaultValue = "bowline-cli",
      description = "The producer's name, ${DEFAULT-VALUE} by default.")
  private String source = "";

  @Option(
      names = "--deadline",
      paramLabel = "SPAN",
      defaultValue = "30s",
      description = "How long to retry, ${DEFAULT-VALUE} by default.")
  private Duration deadline = Duration.ZERO;

  @Option(
      names = "--max-mib",
      paramLabel = "N",
      defaultValue = "" + MessageBodyInput.DEFAULT_MAX_BODY_MIB,
      description = "Refuses more than N MiB of standard input, ${DEFAULT-VALUE} by default.")
  private int maxStdinMib;

  private final MessageBodyInput input;

  public SendCommand(Terminal terminal) {
    super(terminal);
    input = new MessageBodyInput(terminal);
  }

  @Override
  public Integer call() {
    Message message = WrongUsage.wrapIllegalArgument(this::buildMessage);
    if (deadline.compareTo(brokerOptions.timeout()) < 0) {
      throw new WrongUsage(
          "--deadline must not be shorter than --timeout, the limit of one attempt");
    }
    try (Bowline bowline = brokerOptions.connect();
        ReliableProducer producer = bowline.producer(source).deadline(deadline).open()) {
      return reportConfirmed(producer.send(message).join());
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof SendException unconfirmed) {
        return reportUnconfirmed(unconfirmed);
      }
      throw failed;
    }
  }

  private Message buildMessage() {
    Message message = Message.to(topic).headers(headers);
    message = key == null ? message : message.key(key);
    message = tag == null ? message : message.tag(tag);
    message = id == null ? message : message.id(id);
    return body == null ? message.body(readBodyFromStdin()) : message.text(body);
  }

  private byte[] readBodyFromStdin() {
    WrongUsage.requireWithin("--max-mib", maxStdinMib, 1, 1_024);
    byte[] read = input.read(null, maxStdinMib, "check the input, or raise --max-mib");
    if (read.length == 0) { // as after a failed step of a pipe
      throw new WrongUsage("Standard input is empty. For an empty body, give '' as BODY");
    }
    return read;
  }

  private int reportConfirmed(Receipt receipt) {
    if (output.isJson()) {
      output.printJsonDocument(
          CommandOutput.fields(
              "outcome",
              Outcome.CONFIRMED.name(),
              "id",
              receipt.messageId(),
              "topic",
              receipt.topic(),
              "lane",
              receipt.lane(),
              "position",
              receipt.position()));
    } else {
      String position = receipt.position().isEmpty() ? "" : ", position " + receipt.position();
      output.printWithColouredFirstWord(
          CommandOutput.Colour.GREEN,
          "CONFIRMED id %s in lane %d%s".formatted(receipt.messageId(), receipt.lane(), position));
    }
    return ExitStatus.OK;
  }

  private int reportUnconfirmed(SendException failure) {
    if (output.isJson()) {
      output.printJsonDocument(
          CommandOutput.fields(
              "outcome",
              failure.outcome().name(),
              "id",
              failure.messageId(),
              "topic",
              topic,
              "attempts",
              failure.attempts(),
              "reason",
              output.hideSecrets(failure.getMessage())));
    } else {
      output.printWithColouredFirstWord(
          CommandOutput.Colour.RED, failure.outcome() + " id " + failure.messageId());
      output.printToStderr(String.valueOf(failure.getMessage()));
    }
    return ExitStatus.PROBLEMS_FOUND;
  }
}
