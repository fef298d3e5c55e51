// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.spring.BowlineListener;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.springframework.beans.factory.config.BeanExpressionContext;
import org.springframework.beans.factory.config.BeanExpressionResolver;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;

/** Fills in the placeholders and evaluates the expressions of a {@link BowlineListener}. */
public record ListenerPlaceholderResolver(ConfigurableBeanFactory beans) {

  /**
   * The value of a text of this method's annotation.
   *
   * @throws IllegalStateException if a placeholder has no value, or an expression gives no text
   */
  String resolveAnnotationValue(ListenerMethod method, String text) {
    Object value = evaluatePlaceholdersAndSpel(method, text);
    if (value instanceof Iterable<?> || value.getClass().isArray()) {
      throw method.declarationError(
          text + " gives several values, which only topics and queues take");
    }
    return value.toString();
  }

  /** The distinct values of texts that may each give several. */
  List<String> resolveAnnotationValues(ListenerMethod method, String[] texts) {
    List<Object> all = new ArrayList<>();
    for (String text : texts) {
      Object value = evaluatePlaceholdersAndSpel(method, text);
      if (value instanceof Iterable<?> several) {
        several.forEach(all::add);
      } else {
        all.addAll(value instanceof Object[] several ? Arrays.asList(several) : List.of(value));
      }
    }
    if (!all.stream().allMatch(one -> one instanceof String name && !name.isBlank())) {
      throw method.declarationError(
          Arrays.toString(texts)
              + " must give names as texts, and no empty one. For a bean, write #{bean.name}");
    }
    return all.stream().map(one -> one.toString().strip()).distinct().toList();
  }

  private Object evaluatePlaceholdersAndSpel(ListenerMethod method, String text) {
    String filled = Objects.requireNonNullElse(beans.resolveEmbeddedValue(text), "");
    if (filled.contains("${")) {
      throw method.declarationError(
          "the placeholder in " + text + " has no value: set the property");
    }
    BeanExpressionResolver expressions = beans.getBeanExpressionResolver();
    Object value =
        expressions == null
            ? filled
            : expressions.evaluate(filled, new BeanExpressionContext(beans, null));
    return value == null ? "" : value;
  }
}
