// SPDX-License-Identifier: Apache-2.0
/** The transport for {@code rabbitmq://} and {@code amqps://} addresses. */
// The client is an automatic module with a stable name.
@SuppressWarnings("requires-automatic")
module io.bowline.rabbitmq {
  requires transitive io.bowline.core;
  requires com.grack.nanojson;
  requires com.rabbitmq.client;
  requires java.net.http;
  requires org.slf4j;

  exports io.bowline.rabbitmq;

  provides io.bowline.transport.TransportProvider with
      io.bowline.rabbitmq.AmqpsTransportProvider,
      io.bowline.rabbitmq.RabbitTransportProvider;
}
