// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.Unprocessable;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.ConversionService;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessagingException;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.messaging.handler.annotation.support.HeaderMethodArgumentResolver;
import org.springframework.messaging.handler.annotation.support.HeadersMethodArgumentResolver;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolver;

/** What a listener method is called with. Every mistake in its parameters ends the start. */
public final class ListenerArgumentResolver {
  /** Packages whose types only the clients of other listeners can provide. */
  private static final List<String> UNSUPPORTED_PARAMETER_PACKAGES =
      List.of(
          "org.springframework.kafka.",
          "org.springframework.amqp.",
          "org.apache.kafka.",
          "com.rabbitmq.",
          "org.apache.rocketmq.",
          "kotlin.coroutines.");

  /** Headers that Spring's containers add, and that no sender writes. */
  private static final String SPRING_CONTAINER_HEADERS_REGEX =
      "amqp_.*|kafka_(received.*|offset|groupId|deliveryAttempt|acknowledgment|consumer|timestampType|data|nativeHeaders)";

  private final ListenerMethod method;
  private final ArgumentSources argumentSources;
  private final boolean takesBatches;
  private final List<ParameterResolver> argumentResolvers = new ArrayList<>();
  private @Nullable Type valueType;
  private boolean takesDeleteMarkers;
  private Optional<DeclaredEvent> declaredEvent = Optional.empty();

  /**
   * The application's sources of arguments for listener methods.
   *
   * @param resolvers its own, and then Spring's for headers
   */
  public record ArgumentSources(
      ListenerValueDecoderFactory values,
      SpringHeaderDeriver derivedHeaders,
      List<HandlerMethodArgumentResolver> resolvers) {
    public static ArgumentSources of(
        ListenerValueDecoderFactory values,
        SpringHeaderDeriver derived,
        Stream<HandlerMethodArgumentResolver> applicationResolvers,
        ConfigurableBeanFactory beans) {
      ConversionService conversions =
          Objects.requireNonNullElseGet(
              beans.getConversionService(), ApplicationConversionService::getSharedInstance);
      Stream<HandlerMethodArgumentResolver> headers =
          Stream.of(
              new HeaderMethodArgumentResolver(conversions, beans),
              new HeadersMethodArgumentResolver());
      return new ArgumentSources(
          values, derived, Stream.concat(applicationResolvers, headers).toList());
    }
  }

  private interface ParameterResolver {
    @Nullable Object resolve(List<Received> messages, @Nullable Connection connection)
        throws Exception;
  }

  /**
   * The arguments of a method.
   *
   * @throws IllegalStateException if it has a parameter that cannot be given
   */
  ListenerArgumentResolver(ListenerMethod method, ArgumentSources argumentSources) {
    this.method = method;
    this.argumentSources = argumentSources;
    MethodParameter[] declared = new AnnotatedMethod(method.declaredMethod()).getMethodParameters();
    MethodParameter[] parameters =
        Arrays.copyOf(declared, declared.length - (method.isSuspendFunction() ? 1 : 0));
    this.takesBatches =
        Arrays.stream(parameters).anyMatch(one -> isList(one) && findResolver(one) == null);
    if (!takesBatches && method.annotation().acrossKeys()) {
      throw method.declarationError("it has acrossKeys = true, but takes one message: take a List");
    }
    for (MethodParameter parameter : parameters) {
      parameter.initParameterNameDiscovery(new DefaultParameterNameDiscoverer());
      argumentResolvers.add(createArgumentResolver(parameter));
    }
  }

  /** Whether the method takes a list of messages. */
  boolean takesBatches() {
    return takesBatches;
  }

  /** The type into which bodies are read; null if no parameter takes it. */
  @Nullable Type valueType() {
    return valueType;
  }

  /** Whether the value is null for an empty body. */
  boolean takesDeleteMarkers() {
    return takesDeleteMarkers;
  }

  /** The declaration of the class into which bodies are read, if that has one. */
  Optional<DeclaredEvent> declaredEvent() {
    return declaredEvent;
  }

  /**
   * The declared classes that the method's value can have, also below a sealed type without a
   * declaration.
   */
  List<DeclaredEvent> possibleEvents() {
    return valueType == null
        ? List.of()
        : DeclaredEvent.allInHierarchy(ResolvableType.forType(valueType).toClass()).toList();
  }

  /** The topic that the class of the method's value declares. */
  Optional<String> eventTopic() {
    return declaredEvent.map(argumentSources.values.events()::registerAndGetTopic);
  }

  /** Whether publishing this value would send it to this topic. */
  boolean isEventDeclaredForTopic(String topic, Object argument) {
    return DeclaredEvent.ifValid(argument.getClass())
        .filter(one -> argumentSources.values.events().resolveTopic(one).equals(topic))
        .isPresent();
  }

  @Nullable Object[] resolveAll(List<Received> messages, @Nullable Connection connection)
      throws Exception {
    @Nullable Object[] all = new Object[argumentResolvers.size()];
    for (int i = 0; i < all.length; i++) {
      all[i] = argumentResolvers.get(i).resolve(messages, connection);
    }
    return all;
  }

  private static boolean isList(MethodParameter parameter) {
    return parameter.getParameterType() == List.class;
  }

  private @Nullable HandlerMethodArgumentResolver findResolver(MethodParameter parameter) {
    return argumentSources.resolvers.stream()
        .filter(one -> one.supportsParameter(parameter))
        .findFirst()
        .orElse(null);
  }

  private ParameterResolver createArgumentResolver(MethodParameter parameter) {
    if (parameter.getParameterType() == Connection.class) {
      return (_, connection) -> connection;
    }
    HandlerMethodArgumentResolver resolver = findResolver(parameter);
    if (takesBatches && (resolver != null || !isList(parameter))) {
      throw method.declarationError(
          "it has parameters for one message beside those for a list of messages: take headers and"
              + " keys from a List<Received>");
    }
    if (resolver != null) {
      Function<Received, Map<String, Object>> derived = derivedHeadersFor(parameter);
      return (messages, _) ->
          resolveWith(resolver, parameter, messages.getFirst(), derived.apply(messages.getFirst()));
    }
    ResolvableType type =
        ResolvableType.forType(
            GenericTypeResolver.resolveType(
                parameter.getGenericParameterType(), method.beanClass()));
    Function<Received, @Nullable Object> one =
        createPerMessageReader(parameter, takesBatches ? type.getGeneric() : type);
    if (!takesBatches) {
      return (messages, _) -> one.apply(messages.getFirst());
    }
    // Any other class refuses an array by itself.
    boolean takesAnyBody = Set.of(String.class, Object.class).contains(type.getGeneric().toClass());
    return (messages, _) -> {
      if (takesAnyBody) {
        messages.forEach(this::rejectListAsElement);
      }
      return messages.stream().map(one).toList();
    };
  }

  private void rejectListAsElement(Received message) {
    if (message.headers().getOrDefault(Codec.CONTENT_TYPE, "").startsWith("application/json")
        && message.text().stripLeading().startsWith("[")) {
      throw new Unprocessable(
          "Message %s of %s holds a list, but the List of %s is a batch, with one element for each message. To get the list's elements, take a Java array. To get its JSON, take a List<Received>"
              .formatted(message.id(), message.topic(), method));
    }
  }

  private Function<Received, Map<String, Object>> derivedHeadersFor(MethodParameter parameter) {
    Header header = parameter.getParameterAnnotation(Header.class);
    if (header == null) {
      return argumentSources.derivedHeaders::deriveAll;
    }
    String name = header.name().isEmpty() ? parameter.getParameterName() : header.name();
    if (name == null) {
      throw method.declarationError("a @Header has no name: name it, or compile with -parameters");
    }
    if (name.matches(SPRING_CONTAINER_HEADERS_REGEX) && !SpringHeaderDeriver.isDerived(name)) {
      throw method.declarationError(
          "no message has the @Header %s: take the id, the attempt and the broker's properties from a parameter of type Received"
              .formatted(name));
    }
    Class<?> type = parameter.nestedIfOptional().getNestedParameterType();
    return message -> argumentSources.derivedHeaders.deriveHeader(name, type, message);
  }

  private @Nullable Object resolveWith(
      HandlerMethodArgumentResolver resolver,
      MethodParameter parameter,
      Received message,
      Map<String, Object> derivedHeaders)
      throws Exception {
    try {
      return resolver.resolveArgument(
          parameter,
          SpringMessageFactory.of(
              message, argumentSources.values.headers(message), derivedHeaders, message.body()));
    } catch (MessagingException | ConversionException failure) {
      Header header = parameter.getParameterAnnotation(Header.class);
      if (header == null) {
        throw failure;
      }
      // The cause is left out, since it quotes the headers.
      throw new Unprocessable(
          "Message %s of %s %s for parameter %d of %s"
              .formatted(
                  message.id(),
                  message.topic(),
                  (failure instanceof ConversionException
                          ? "has no " + parameter.getParameterType().getSimpleName() + " in header "
                          : "lacks the header ")
                      + (header.name().isEmpty() ? parameter.getParameterName() : header.name()),
                  parameter.getParameterIndex() + 1,
                  method));
    }
  }

  private Function<Received, @Nullable Object> createPerMessageReader(
      MethodParameter parameter, ResolvableType type) {
    Class<?> raw = type.toClass();
    if (raw == Received.class) {
      return message -> message;
    }
    if (UNSUPPORTED_PARAMETER_PACKAGES.stream().anyMatch(raw.getName()::startsWith)) {
      throw method.declarationError(
          "Bowline cannot give it a %s: take the value, and a Received for key, headers and position. The message is acknowledged when the method returns"
              .formatted(raw.getName()));
    }
    if (raw != Message.class) {
      return createValueReader(parameter, type.getType());
    }
    Type payload = type.getGeneric().resolve() == null ? byte[].class : type.getGeneric().getType();
    Function<Received, @Nullable Object> reader = createValueReader(parameter, payload);
    return message ->
        SpringMessageFactory.of(
            message,
            argumentSources.values.headers(message),
            argumentSources.derivedHeaders.deriveAll(message),
            Objects.requireNonNullElse(reader.apply(message), message.body()));
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  private Function<Received, @Nullable Object> createValueReader(
      MethodParameter parameter, Type type) {
    if (type instanceof TypeVariable<?> || type == ResolvableType.NONE.getType()) {
      throw method.declarationError(
          "the type of its value is not known: name it, in the method or where %s extends its superclass"
              .formatted(method.beanClass().getSimpleName()));
    }
    if (valueType != null) {
      throw method.declarationError("it has several parameters for the value of one message");
    }
    Payload payload = parameter.getParameterAnnotation(Payload.class);
    if (payload != null && !payload.expression().isEmpty()) {
      throw method.declarationError(
          "@Payload with an expression is not supported: take the whole value");
    }
    valueType = type;
    declaredEvent = DeclaredEvent.of(ResolvableType.forType(type).toClass());
    Function<Received, Object> reader =
        argumentSources.values.createValidatingDecoder(method, parameter, type);
    boolean optional = payload != null && !payload.required();
    takesDeleteMarkers = optional;
    return message -> optional && message.body().length == 0 ? null : reader.apply(message);
  }
}
