// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Calls a method of a bean for each message of a topic.
 *
 * <pre>{@code
 * @BowlineListener(topic = "beans.deduct", group = "bean-service", deadLetters = "beans.dead", inbox = true)
 * void deduct(Order order) {
 *   beans.deduct(order.user(), order.amount());
 * }
 * }</pre>
 *
 * <p>The method has at most one parameter for the value of the message: {@code String}, {@code
 * byte[]}, a type that is read from JSON by the application's mapper, or Spring's {@code
 * Message<T>} of one of these; {@code @Valid} is applied. It may also have, in any order,
 * parameters with {@code @Header} or {@code @Headers}, a {@link io.bowline.message.Received}, and
 * with {@link #inbox} a {@link java.sql.Connection}. With a {@code List} of values or of {@code
 * Received} it gets several messages at once.
 *
 * <p>The message is acknowledged when the method or Kotlin's {@code suspend fun} returns, or when
 * the {@code CompletionStage} or {@code Mono} that it returns completes. If it fails, the message
 * is retried. A message that cannot be read, is not valid or lacks a required header is
 * dead-lettered at once. A method that cannot work ends the start of the application.
 *
 * <p>Texts may contain placeholders and expressions: {@code "${beans.topic}"}, {@code
 * "#{@names.group()}"}. Further settings are the properties {@code bowline.listener.*} and {@code
 * bowline.listeners.<id>.*}, and beans of type {@link ConsumerCustomizer}. {@link ListenerRegistry}
 * pauses and resumes listeners.
 */
@Reflective(ListenerReflectionHints.class)
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface BowlineListener {

  /** The name under which {@code @Header} finds the key of a message: {@value}. */
  String KEY = "bowline_key";

  /**
   * The topic whose messages the method receives. Set one of this, {@link #topics}, {@link
   * #topicPattern} and {@link #queues}. The default is the topic that the class of its value
   * declares by {@link io.bowline.message.BowlineEvent}, and these attributes must include that
   * topic or a dead-letter topic.
   */
  String topic() default "";

  /**
   * Several topics; an expression may give an array or a collection. Each has a consumer of its
   * own, with its own limits, but they share a {@link #concurrency} that is set.
   */
  String[] topics() default {};

  /**
   * A regular expression for the whole names of the {@link #topics}, except the listener's
   * dead-letter topic. Other groups' dead letters are left out if the pattern also matches the
   * topic of their original. The broker's topics are listed every 30 s, and one that appears while
   * the listener runs is read from its oldest message.
   */
  String topicPattern() default "";

  /**
   * Existing queues of RabbitMQ, which are read as they are, after Spring AMQP has declared its
   * beans. Each counts as a topic of its own name, unless {@link #topic} names the exchange of a
   * single queue.
   */
  String[] queues() default {};

  /**
   * The consumer group. Each group receives every message, and its members share the work. The
   * default is the name of the first queue, or without queues {@code
   * spring.kafka.consumer.group-id}.
   *
   * <p>The name is stored data, like a table's: under a new one, messages are handled again, so a
   * listener with an inbox waits until its own {@code from} is set. To rename a listener, change
   * its {@link #id}.
   */
  String group() default "";

  /**
   * The name of a bean that is a {@code Predicate} of {@link io.bowline.message.Received} or of a
   * value. Messages for which it is false are acknowledged without a call: see {@link
   * io.bowline.consumer.ConsumerBuilder#filter}. All methods with the same topic and group need the
   * same filter. The default is none.
   */
  String filter() default "";

  /**
   * The name of the listener in properties and in the {@link ListenerRegistry}; by default its
   * group.
   */
  String id() default "";

  /**
   * The {@linkplain io.bowline.message.Received#type types} of the messages that the method takes;
   * {@code "*"} stands for all that no other method takes. Methods with the same topic and group
   * and different types share one consumer, so the order of a key holds across them. A message of a
   * type that none of them takes is dead-lettered.
   *
   * <p>By default a method takes the class of its value, and the subclasses of a sealed one: by the
   * names that {@link io.bowline.message.BowlineEvent} declares, which exclude this attribute, or
   * else by their simple and full names. The only method of a group also takes messages without a
   * type. If its class is not declared, it also takes other types from senders that do not use
   * Bowline, unless {@code unknown-types} is set.
   */
  String[] types() default {};

  /**
   * Patterns of the tags that its group handles, such as {@code "region.*"}; all by default. A tag
   * is what the sender passes to {@link io.bowline.message.Message#tag}, or else the type of the
   * message. Other messages are acknowledged without a call: see {@link
   * io.bowline.consumer.ConsumerBuilder#tags}. All methods with the same topic and group need the
   * same patterns.
   */
  String[] tags() default {};

  /** The topic for messages that cannot be processed; without it they block their key. */
  String deadLetters() default "";

  /** The name of the bean that is the broker, if there are several. */
  String broker() default "";

  /**
   * How many messages are handled at once; 0 for the default: 16, or with an inbox its share of
   * half the connection pool.
   */
  int concurrency() default 0;

  /** The most messages in one call, for a method that takes a {@code List}. */
  int batch() default 100;

  /**
   * Whether the {@code List} of one call has the messages of many keys, each key in order, instead
   * of those of one key. A list that fails is halved until the bad message is alone: see {@link
   * io.bowline.consumer.ConsumerBuilder#startBatchesAcrossKeys}. Refused for a method that takes no
   * list.
   */
  boolean acrossKeys() default false;

  /**
   * Whether the messages of a lane are handled one at a time and in the broker's order, whatever
   * their keys, as Spring Kafka does with a partition. Refused with a retry store and on RocketMQ:
   * see {@link io.bowline.consumer.ConsumerBuilder#orderPerLane}.
   */
  boolean orderPerLane() default false;

  /**
   * Whether the method is called in a transaction that also records the message, so that its
   * changes in the database are committed exactly once. Needs one data source and its transaction
   * manager. The transaction has the isolation and timeout of the method's {@code @Transactional}.
   * Without an isolation there, it gets the strictest one that a called {@code @Transactional} bean
   * asks for. The method must not be {@code synchronized}, nor have a retry annotation.
   */
  boolean inbox() default false;
}
