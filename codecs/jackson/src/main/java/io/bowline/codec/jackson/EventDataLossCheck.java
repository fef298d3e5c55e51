// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty.Access;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.bowline.message.engine.EventFieldMapping;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/** Asks Jackson which fields it writes and reads, and applies the rules for events. Thread-safe. */
final class EventDataLossCheck extends ValueSerializerModifier {
  private static final long serialVersionUID = 1;

  private final JsonMapper mapper;
  private final Class<?> codecClass;

  EventDataLossCheck(JsonMapper mapper, Class<?> codecClass) {
    this.mapper = mapper;
    this.codecClass = codecClass;
  }

  @Override
  public ValueSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> serializer) {
    boolean checked =
        (serializer instanceof BeanSerializerBase || serializer instanceof UnknownSerializer)
            && EventFieldMapping.isChecked(bean.getBeanClass(), codecClass);
    Optional<String> loss =
        checked ? mappingOf(bean.getBeanClass()).checkForWriting() : Optional.empty();
    if (loss.isEmpty()) {
      return serializer;
    }
    return new StdScalarSerializer<>(Object.class) {
      @Override
      public void serialize(Object value, JsonGenerator json, SerializationContext context) {
        throw new EventFieldMapping.Unwritable(loss.get());
      }
    };
  }

  /** Whether a body chooses the subclass into which it is read. */
  boolean isPolymorphic(JavaType type) {
    var config = mapper.deserializationConfig();
    return config.getAnnotationIntrospector().findPolymorphicTypeInfo(config, annotationsOf(type))
        != null;
  }

  /** Whether a missing primitive is an error: not if the mapper reads it as 0, or leaves out 0. */
  boolean requiresPrimitives(JavaType type) {
    SerializationConfig config = mapper.serializationConfig();
    JsonInclude.Value included =
        config
            .getDefaultPropertyInclusion(type.getRawClass())
            .withOverrides(
                config
                    .getAnnotationIntrospector()
                    .findPropertyInclusion(config, annotationsOf(type)));
    return mapper.isEnabled(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        && included.getValueInclusion() != JsonInclude.Include.NON_DEFAULT;
  }

  EventFieldMapping mappingOf(Class<?> type) {
    BeanDescription bean =
        mapper._serializationContext().introspectBeanDescription(mapper.constructType(type));
    Map<String, String> written = new HashMap<>();
    for (BeanPropertyDefinition one : bean.findProperties()) {
      if (one.couldSerialize()) {
        written.put(
            one.getName(), one.hasField() ? one.getField().getName() : one.getInternalName());
      }
    }
    if (bean.findAnyGetter() != null) {
      written.put(EventFieldMapping.ANY_PROPERTY, bean.findAnyGetter().getName());
    }
    return new EventFieldMapping(
        type, written, excludedMembers(bean), readProperties(bean), customProperties(bean));
  }

  private static Set<String> customProperties(BeanDescription bean) {
    return bean.findProperties().stream()
        .filter(
            one -> one.couldSerialize() && one.getAccessor().hasAnnotation(JsonDeserialize.class))
        .map(BeanPropertyDefinition::getName)
        .collect(Collectors.toSet());
  }

  private Set<String> excludedMembers(BeanDescription bean) {
    SerializationConfig config = mapper.serializationConfig();
    var annotations = config.getAnnotationIntrospector();
    AnnotatedClass type = bean.getClassInfo();
    Set<String> excluded = new HashSet<>();
    var ignored = config.getDefaultPropertyIgnorals(bean.getBeanClass(), type);
    if (ignored != null) {
      excluded.addAll(ignored.getIgnored());
      bean.findProperties().stream()
          .filter(one -> ignored.getIgnored().contains(one.getName()))
          .forEach(one -> excluded.add(one.getInternalName()));
    }
    var included = config.getDefaultPropertyInclusions(bean.getBeanClass(), type);
    Set<String> only = included == null ? null : included.getIncluded();
    List<AnnotatedMember> members = new ArrayList<>();
    type.memberMethods().forEach(members::add);
    for (AnnotatedMember field : type.fields()) {
      members.add(field);
      if ((only != null && !only.contains(field.getName()))
          || (bean.findAnyGetter() != null && field.getType().isMapLikeType())
          || Boolean.TRUE.equals(
              annotations.isIgnorableType(config, annotationsOf(field.getType())))) {
        excluded.add(field.getName());
      }
    }
    for (AnnotatedMember member : members) {
      Access access = annotations.findPropertyAccess(config, member);
      if (annotations.hasIgnoreMarker(config, member)
          || access == Access.READ_ONLY
          || access == Access.WRITE_ONLY) {
        excluded.add(member.getName());
      }
    }
    return excluded;
  }

  private AnnotatedClass annotationsOf(JavaType type) {
    return mapper._serializationContext().introspectClassAnnotations(type);
  }

  private Optional<Set<String>> readProperties(BeanDescription written) {
    JavaType type = written.getType();
    var config = mapper.deserializationConfig();
    var context = mapper._deserializationContext();
    try {
      BeanDescription bean = context.introspectBeanDescription(type);
      if (!(context.findNonContextualValueDeserializer(type) instanceof BeanDeserializerBase reader)
          || reader.getValueInstantiator().canCreateUsingDelegate()
          || bean.findAnySetterAccessor() != null) {
        return Optional.empty();
      }
      // The deserializer lists a builder's properties, but no unwrapped or externally typed ones.
      Set<String> names = new HashSet<>();
      written.findProperties().stream()
          .filter(
              one -> one.couldSerialize() && one.getAccessor().hasAnnotation(JsonUnwrapped.class))
          .forEach(one -> names.addAll(List.of(one.getName(), EventFieldMapping.ANY_PROPERTY)));
      bean.findProperties().stream()
          .filter(BeanPropertyDefinition::couldDeserialize)
          .forEach(one -> names.add(one.getName()));
      for (var properties = reader.properties(); properties.hasNext(); ) {
        var property = properties.next();
        names.add(property.getName());
        property.findAliases(config).forEach(alias -> names.add(alias.getSimpleName()));
      }
      return Optional.of(names);
    } catch (RuntimeException _) {
      return Optional.empty(); // a sender need not be able to read its class
    }
  }
}
