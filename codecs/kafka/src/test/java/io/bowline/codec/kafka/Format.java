// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import com.google.protobuf.StringValue;
import io.apicurio.registry.serde.avro.AvroKafkaDeserializer;
import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaDeserializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaSerializer;
import io.bowline.message.Message;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.utils.Utils;

/** Apicurio's serializers, and where they write the id of the schema. */
enum Format {
  AVRO_ID_IN_HEADER,
  AVRO_ID_IN_BODY,
  PROTOBUF_ID_IN_HEADER,
  PROTOBUF_ID_IN_BODY;

  /** The profile "apicurio-2" puts the serializers of that version on the class path instead. */
  static final boolean APICURIO_2 =
      Format.class.getResource("/io/apicurio/registry/serde/SerdeConfig.class") != null;

  static final String REGISTRY_PATH = APICURIO_2 ? "/apis/registry/v2" : "/apis/registry/v3";
  static final String ID_HEADER =
      APICURIO_2 ? "apicurio.value.globalId" : "apicurio.value.contentId";

  private boolean isAvro() {
    return this == AVRO_ID_IN_HEADER || this == AVRO_ID_IN_BODY;
  }

  boolean hasIdInHeader() {
    return this == AVRO_ID_IN_HEADER || this == PROTOBUF_ID_IN_HEADER;
  }

  Object value(String text) {
    return isAvro()
        ? new GenericRecordBuilder(
                SchemaBuilder.record("Order").fields().requiredString("bean").endRecord())
            .set("bean", text)
            .build()
        : StringValue.of(text);
  }

  /** As for a plain client of the registry at this URL. */
  Map<String, Object> properties(String registry) {
    return Map.of(
        "value.serializer",
        serializerClass().getName(),
        "value.deserializer",
        deserializerClass().getName(),
        "apicurio.registry.url",
        registry,
        "apicurio.registry.auto-register",
        "true",
        "apicurio.registry.retry-count",
        "0",
        "apicurio.registry.headers.enabled",
        String.valueOf(hasIdInHeader()));
  }

  private Class<?> serializerClass() {
    return isAvro() ? AvroKafkaSerializer.class : ProtobufKafkaSerializer.class;
  }

  private Class<?> deserializerClass() {
    return isAvro() ? AvroKafkaDeserializer.class : ProtobufKafkaDeserializer.class;
  }

  @SuppressWarnings("unchecked") // it is only given values of this format
  Serializer<Object> serializer(String registry) {
    Serializer<Object> serializer = (Serializer<Object>) Utils.newInstance(serializerClass());
    serializer.configure(properties(registry), false);
    return serializer;
  }

  @SuppressWarnings("unchecked") // every value is an object
  Deserializer<Object> deserializer(String registry) {
    Deserializer<Object> reader = (Deserializer<Object>) Utils.newInstance(deserializerClass());
    reader.configure(properties(registry), false);
    return reader;
  }

  /** The message with an id that its registry has not given. */
  Message withUnknownId(Message message) {
    if (hasIdInHeader()) {
      return message.binaryHeader(ID_HEADER, new byte[] {0, 0, 0, 0, 1, 0, 0, 0});
    }
    byte[] body = message.body().clone();
    body[1] = 1;
    return message.body(body);
  }

  /** The headers that Bowline has not added, with their bytes; those of a name in their order. */
  static List<String> ofSerializer(Headers headers) {
    return Stream.of(headers.toArray())
        .filter(header -> !header.key().startsWith("bowline"))
        .sorted(Comparator.comparing(Header::key))
        .map(header -> header.key() + "=" + Arrays.toString(header.value()))
        .toList();
  }
}
