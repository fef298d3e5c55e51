// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import com.fasterxml.jackson.annotation.JsonProperty.Access;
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
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;

/** Refuses declared events whose data Jackson would not write, or has not read. Thread-safe. */
final class EventDataLossCheck {
  private final JsonMapper mapper;

  /**
   * Caches the fields of event classes. A class is added when one of its events is decoded with a
   * missing key.
   */
  private final Map<Class<?>, EventFieldMapping> fieldsByClass = new ConcurrentHashMap<>();

  EventDataLossCheck(JsonMapper mapper) {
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
        mapper.serializationConfig(),
        mapper._serializationContext().introspectBeanDescription(mapper.constructType(type)));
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
      Access access = annotations.findPropertyAccess(config, member);
      if (annotations.hasIgnoreMarker(config, member)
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

  private static final class DataLossSerializerModifier extends ValueSerializerModifier {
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
    public ValueSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> serializer) {
      boolean checked =
          (serializer instanceof BeanSerializerBase || serializer instanceof UnknownSerializer)
              && (isEventCodec || DeclaredEvent.ifValid(bean.getBeanClass()).isPresent())
              && bean.get().findAnyGetter() == null;
      Optional<String> loss =
          checked ? fieldsOf(config, bean.get()).findDataLoss() : Optional.empty();
      return loss.isPresent() ? new FailingSerializer(loss.get()) : serializer;
    }
  }

  private static final class FailingSerializer extends ValueSerializer<Object> {
    private final String errorMessage;

    FailingSerializer(String errorMessage) {
      this.errorMessage = errorMessage;
    }

    @Override
    public void serialize(Object value, JsonGenerator json, SerializationContext context) {
      throw new EventFieldMapping.Unwritable(errorMessage);
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator json, SerializationContext context, TypeSerializer types) {
      serialize(value, json, context);
    }
  }
}
