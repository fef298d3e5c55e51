// SPDX-License-Identifier: Apache-2.0
/** Conversion between the application's values and messages. */
@NullMarked
package io.bowline.spring.engine.codec;

import org.jspecify.annotations.NullMarked;
