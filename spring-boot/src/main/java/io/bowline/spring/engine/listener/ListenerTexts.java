// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.spring.BowlineListener;
import java.util.Objects;
import org.springframework.beans.factory.config.BeanExpressionContext;
import org.springframework.beans.factory.config.BeanExpressionResolver;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;

/** Fills in the placeholders and evaluates the expressions of a {@link BowlineListener}. */
public record ListenerTexts(ConfigurableBeanFactory beans) {

  /**
   * The value of a text of this method's annotation.
   *
   * @throws IllegalStateException if a placeholder has no value, or an expression gives no text
   */
  String of(ListenerMethod method, String text) {
    String filled = Objects.requireNonNullElse(beans.resolveEmbeddedValue(text), "");
    if (filled.contains("${")) {
      throw method.refused("the placeholder in " + text + " has no value: set the property");
    }
    BeanExpressionResolver expressions = beans.getBeanExpressionResolver();
    Object value =
        expressions == null
            ? filled
            : expressions.evaluate(filled, new BeanExpressionContext(beans, null));
    if (value == null) {
      return "";
    }
    if (value instanceof Iterable<?> || value.getClass().isArray()) {
      throw method.refused(text + " gives several values: write a method for each");
    }
    return value.toString();
  }
}
