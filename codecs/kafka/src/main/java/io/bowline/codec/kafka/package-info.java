// SPDX-License-Identifier: Apache-2.0
/** Kafka's serializers and deserializers as codecs, on any broker. */
@NullMarked
package io.bowline.codec.kafka;

import org.jspecify.annotations.NullMarked;
