// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import com.fasterxml.jackson.annotation.JsonProperty.Access;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.ser.std.StdScalarSerializer;
import io.bowline.message.engine.EventFieldMapping;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Asks Jackson which fields it writes and reads, and applies the rules for events. Thread-safe. */
final class Jackson2EventDataLossCheck extends BeanSerializerModifier {
  private static final long serialVersionUID = 1;

  private final ObjectMapper mapper;
  private final Class<?> codecClass;

  Jackson2EventDataLossCheck(ObjectMapper mapper, Class<?> codecClass) {
    this.mapper = mapper;
    this.codecClass = codecClass;
  }

  @Override
  public JsonSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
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
      public void serialize(Object value, JsonGenerator json, SerializerProvider context) {
        throw new EventFieldMapping.Unwritable(loss.get());
      }
    };
  }

  /** Whether a body chooses the subclass into which it is read. */
  boolean isPolymorphic(JavaType type) {
    var config = mapper.getDeserializationConfig();
    return config.getAnnotationIntrospector().findPolymorphicTypeInfo(config, annotationsOf(type))
        != null;
  }

  EventFieldMapping mappingOf(Class<?> type) {
    BeanDescription bean = mapper.getSerializationConfig().introspect(mapper.constructType(type));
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
    SerializationConfig config = mapper.getSerializationConfig();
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
          || Boolean.TRUE.equals(annotations.isIgnorableType(annotationsOf(field.getType())))) {
        excluded.add(field.getName());
      }
    }
    for (AnnotatedMember member : members) {
      Access access = annotations.findPropertyAccess(member);
      if (annotations.hasIgnoreMarker(member)
          || access == Access.READ_ONLY
          || access == Access.WRITE_ONLY) {
        excluded.add(member.getName());
      }
    }
    return excluded;
  }

  private AnnotatedClass annotationsOf(JavaType type) {
    return mapper.getSerializationConfig().introspectClassAnnotations(type).getClassInfo();
  }

  private Optional<Set<String>> readProperties(BeanDescription written) {
    JavaType type = written.getType();
    var config = mapper.getDeserializationConfig();
    var context =
        ((DefaultDeserializationContext) mapper.getDeserializationContext())
            .createDummyInstance(config);
    try {
      BeanDescription bean = config.introspect(type);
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
    } catch (JsonMappingException | RuntimeException _) {
      return Optional.empty(); // a sender need not be able to read its class
    }
  }
}
