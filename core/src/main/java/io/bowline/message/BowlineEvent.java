// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the topic, the key and the type name of an event, once, on its class. Sending then needs
 * only the event, and a listener for the class gets no message of another type.
 *
 * <pre>{@code
 * @BowlineEvent(topic = "orders", key = "customer", type = "order.placed")
 * record OrderPlaced(String id, String customer, long cents) {}
 * }</pre>
 *
 * <p>A supertype, usually a sealed interface, can declare the topic and the key for all its
 * classes. Each of those then declares only its {@link #type}. It has no effect as a
 * meta-annotation, and is refused there. A wrong declaration is an {@link IllegalArgumentException}
 * at the first use of the class, and fails the start of a Spring service.
 *
 * @see Message#of
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface BowlineEvent {

  /**
   * The topic. In Spring it may have placeholders, as in <code>"${stage}.orders"</code>, which
   * {@link Message#of} refuses. The default is that of a supertype, and it may not differ from
   * that.
   */
  String topic() default "";

  /**
   * The record component, getter's property, field or method without parameters that has the key.
   * Its type is String, UUID, an integer, an enum or byte[], and its value is never null. The
   * default is that of a supertype, or else no key. An event without a key can overtake all others,
   * which is logged as a warning if its topic has events with a key.
   */
  String key() default "";

  /**
   * The name of the type in the header {@value Message#TYPE}. It is independent of the class's
   * name, so that a class can be renamed. Required for a class that can have instances, and not
   * allowed for an abstract type.
   */
  String type() default "";

  /**
   * Further names that are read into this class, but never written: earlier values of {@link
   * #type}, the class's simple name if it was sent without this annotation, or the names that other
   * clients send. The default is none.
   */
  String[] formerTypes() default {};

  /**
   * The {@linkplain Message#tag(String) tag} of the event's messages, which is their routing key on
   * an existing exchange of RabbitMQ. It has no placeholders or expressions, and a tag that the
   * sender sets replaces it. The default is that of a supertype, or else no tag.
   */
  String tag() default "";
}
