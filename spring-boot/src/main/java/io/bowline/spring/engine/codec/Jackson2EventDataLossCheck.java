// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import com.fasterxml.jackson.annotation.JsonProperty.Access;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.message.engine.EventFieldMapping;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Refuses declared events whose data Jackson would not write, or has not read. Thread-safe. */
final class Jackson2EventDataLossCheck {
  private final ObjectMapper mapper;

  /**
   * Caches the fields of event classes. A class is added when one of its events is decoded with a
   * missing key.
   */
  private final Map<Class<?>, EventFieldMapping> fieldsByClass = new ConcurrentHashMap<>();

  Jackson2EventDataLossCheck(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  /**
   * Creates a Jackson module that refuses to write an event whose data would be lost. Only writing
   * is checked, since a class that is only read needs no getters.
   */
  static SimpleModule newDataLossCheckModule(Class<?> codecValueClass) {
    SimpleModule module = new SimpleModule("bowline-events");
    module.setSerializerModifier(
        new DataLossSerializerModifier(
            DeclaredEvent.allInHierarchy(codecValueClass).findAny().isPresent()));
    return module;
  }

  void requireKey(Received message, Object value) {
    DeclaredEvent.requireKey(
        message,
        value,
        key ->
            fieldsByClass
                .computeIfAbsent(value.getClass(), this::introspectFields)
                .isMissingKeyAnError(message, value, key));
  }

  private EventFieldMapping introspectFields(Class<?> type) {
    return fieldsOf(
        mapper.getSerializationConfig(),
        mapper.getSerializationConfig().introspect(mapper.constructType(type)));
  }

  private static EventFieldMapping fieldsOf(SerializationConfig config, BeanDescription bean) {
    AnnotationIntrospector annotations = config.getAnnotationIntrospector();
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
    type.fields().forEach(members::add);
    type.memberMethods().forEach(members::add);
    for (AnnotatedMember member : members) {
      Access access = annotations.findPropertyAccess(member);
      if (annotations.hasIgnoreMarker(member)
          || access == Access.READ_ONLY
          || access == Access.WRITE_ONLY
          || (only != null
              && member instanceof AnnotatedField
              && !only.contains(member.getName()))) {
        excluded.add(member.getName());
      }
    }
    Set<String> written =
        bean.findProperties().stream()
            .filter(BeanPropertyDefinition::couldSerialize)
            .map(BeanPropertyDefinition::getInternalName)
            .collect(Collectors.toSet());
    return new EventFieldMapping(bean.getBeanClass(), written, excluded);
  }

  private static final class DataLossSerializerModifier extends BeanSerializerModifier {
    private static final long serialVersionUID = 1;

    /**
     * Whether the codec's type is a declared event, so that every class that it writes is checked
     * for data loss.
     */
    private final boolean isEventCodec;

    DataLossSerializerModifier(boolean isEventCodec) {
      this.isEventCodec = isEventCodec;
    }

    @Override
    public JsonSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
      boolean checked =
          (serializer instanceof BeanSerializerBase || serializer instanceof UnknownSerializer)
              && (isEventCodec || DeclaredEvent.ifValid(bean.getBeanClass()).isPresent())
              && bean.findAnyGetter() == null;
      Optional<String> loss = checked ? fieldsOf(config, bean).findDataLoss() : Optional.empty();
      return loss.isPresent() ? new FailingSerializer(loss.get()) : serializer;
    }
  }

  private static final class FailingSerializer extends JsonSerializer<Object> {
    private final String errorMessage;

    FailingSerializer(String errorMessage) {
      this.errorMessage = errorMessage;
    }

    @Override
    public void serialize(Object value, JsonGenerator json, SerializerProvider context) {
      throw new EventFieldMapping.Unwritable(errorMessage);
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator json, SerializerProvider context, TypeSerializer types) {
      serialize(value, json, context);
    }
  }
}
