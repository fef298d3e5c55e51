// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.ResolvableType;

/** Finds the predicate that a listener names as its filter. */
final class ListenerFilterResolver {
  private ListenerFilterResolver() {}

  /**
   * The bean as a predicate of messages; empty if no bean is named.
   *
   * @throws IllegalStateException if it is no predicate of a known type
   */
  @SuppressWarnings("unchecked") // the predicate only gets the type that it declares
  static Optional<Predicate<Received>> of(
      ListenerMethod method,
      String beanName,
      ConfigurableBeanFactory beans,
      ListenerValueDecoderFactory values) {
    if (beanName.isEmpty()) {
      return Optional.empty();
    }
    if (!beans.containsBean(beanName) || !(beans.getBean(beanName) instanceof Predicate<?> bean)) {
      throw method.declarationError(
          "its filter %s is no bean of type Predicate: declare one that is true for the messages to handle. A RecordFilterStrategy says the opposite"
              .formatted(beanName));
    }
    ResolvableType tested = ResolvableType.forInstance(bean).as(Predicate.class).getGeneric();
    if (tested.resolve() == null) { // a lambda does not reveal its type argument
      tested =
          beans
              .getMergedBeanDefinition(beanName)
              .getResolvableType()
              .as(Predicate.class)
              .getGeneric();
    }
    if (tested.toClass() == Object.class) {
      throw method.declarationError(
          "its filter %s does not say what it tests: declare it as Predicate<Received>, or as a Predicate of the value's class"
              .formatted(beanName));
    }
    Function<Received, Object> reader =
        tested.toClass() == Received.class
            ? message -> message
            : values.createDecoder(
                method, tested.hasGenerics() ? tested.getType() : tested.toClass());
    // A message of another type is left to the method for that type, or to unknown-types.
    Optional<DeclaredEvent> declared = DeclaredEvent.of(tested.toClass());
    return Optional.of(message ->
        declared.flatMap(event -> event.findTypeMismatch(message)).isPresent()
            || ((Predicate<Object>) bean).test(reader.apply(message)));
  }
}
