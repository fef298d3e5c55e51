// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.spring.ValueCodecs;

/** Codecs that also get the values that are otherwise sent as they are: strings and bytes. */
public interface TextConvertingCodecs extends ValueCodecs {}
