// SPDX-License-Identifier: Apache-2.0
/** The API of Bowline, and the SPI for transports and stores. */
// Micrometer and OpenTelemetry have automatic modules with stable names. The modules named after
// "to" are compiled later.
@SuppressWarnings({"requires-automatic", "requires-transitive-automatic", "module"})
module io.bowline.core {
  requires transitive micrometer.core;
  requires transitive micrometer.observation;
  requires transitive org.jspecify;
  requires java.management;
  requires micrometer.commons;
  requires org.slf4j;
  requires static io.opentelemetry.api;
  requires static io.opentelemetry.context;

  exports io.bowline;
  exports io.bowline.attempt;
  exports io.bowline.audit;
  exports io.bowline.backlog;
  exports io.bowline.consumer;
  exports io.bowline.dedupe;
  exports io.bowline.gap;
  exports io.bowline.id;
  exports io.bowline.lock;
  exports io.bowline.message;
  exports io.bowline.outbox;
  exports io.bowline.producer;
  exports io.bowline.replay;
  exports io.bowline.report;
  exports io.bowline.retry;
  exports io.bowline.retrystore;
  exports io.bowline.sequence;
  exports io.bowline.telemetry;
  exports io.bowline.transport;
  exports io.bowline.engine to
      io.bowline.cli,
      io.bowline.codec.jackson,
      io.bowline.codec.kafka,
      io.bowline.jdbc,
      io.bowline.kafka,
      io.bowline.mongodb,
      io.bowline.rabbitmq,
      io.bowline.redis,
      io.bowline.rocketmq,
      io.bowline.spring,
      io.bowline.testkit,
      io.bowline.testkit.memory,
      io.bowline.zookeeper;
  exports io.bowline.engine.machine to
      io.bowline.cli,
      io.bowline.jdbc,
      io.bowline.kafka,
      io.bowline.rocketmq,
      io.bowline.spring,
      io.bowline.testkit,
      io.bowline.testkit.memory;
  exports io.bowline.engine.store to
      io.bowline.cli,
      io.bowline.jdbc,
      io.bowline.mongodb,
      io.bowline.redis,
      io.bowline.spring;
  exports io.bowline.consumer.engine.framework to
      io.bowline.spring;
  exports io.bowline.gap.engine to
      io.bowline.cli,
      io.bowline.jdbc,
      io.bowline.mongodb,
      io.bowline.redis;
  exports io.bowline.inbox.engine to
      io.bowline.jdbc,
      io.bowline.mongodb,
      io.bowline.spring;
  exports io.bowline.message.engine to
      io.bowline.cli,
      io.bowline.codec.jackson,
      io.bowline.jdbc,
      io.bowline.kafka,
      io.bowline.mongodb,
      io.bowline.rabbitmq,
      io.bowline.redis,
      io.bowline.rocketmq,
      io.bowline.spring,
      io.bowline.testkit,
      io.bowline.testkit.memory;
  exports io.bowline.repair.engine to
      io.bowline.cli,
      io.bowline.jdbc,
      io.bowline.spring;
  exports io.bowline.replay.engine to
      io.bowline.cli;
  exports io.bowline.report.engine to
      io.bowline.cli;
  exports io.bowline.move.engine to
      io.bowline.cli,
      io.bowline.jdbc,
      io.bowline.mongodb,
      io.bowline.redis,
      io.bowline.spring;
  exports io.bowline.outbox.engine.store to
      io.bowline.cli,
      io.bowline.jdbc,
      io.bowline.mongodb,
      io.bowline.spring,
      io.bowline.testkit.memory;
  exports io.bowline.producer.engine to
      io.bowline.spring;
  exports io.bowline.producer.engine.caller to
      io.bowline.jdbc,
      io.bowline.mongodb,
      io.bowline.spring;
  exports io.bowline.producer.engine.warnings to
      io.bowline.spring;
  exports io.bowline.retrystore.engine to
      io.bowline.jdbc,
      io.bowline.spring;
  exports io.bowline.transport.engine to
      io.bowline.cli,
      io.bowline.kafka,
      io.bowline.rabbitmq,
      io.bowline.rocketmq,
      io.bowline.spring,
      io.bowline.testkit,
      io.bowline.testkit.memory;

  uses io.bowline.transport.TransportProvider;
}
