// SPDX-License-Identifier: Apache-2.0
import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;

/** Asks for 100 beans to be deducted, and deducts them. Runs until it is stopped. */
public final class FirstMessage {
  public static void main(String[] arguments) {
    String address = arguments.length > 0 ? arguments[0] : "kafka://localhost:9092";
    Bowline bowline = Bowline.connect(address);
    Runtime.getRuntime().addShutdownHook(new Thread(bowline::close)); // finishes running handlers

    // Creates what is missing: the topic, and one for messages that cannot be processed.
    TopicSpec topic = TopicSpec.of("beans.deduct").groups("bean-service").deadLetters("beans.dead");
    bowline.admin().ensure(topic);

    bowline
        .consumer(topic, "bean-service")
        .start(message -> System.out.println("Deducted " + message.text() + " beans"));

    ReliableProducer producer = bowline.producer("trade-service").open();
    Receipt receipt = producer.send(Message.to("beans.deduct").key("user-7").text("100")).join();
    System.out.println("Stored: " + receipt);
  }
}
