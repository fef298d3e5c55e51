// SPDX-License-Identifier: Apache-2.0
/** The settings of a consumer, as its builder collected them. Not an API. */
@NullMarked
package io.bowline.consumer.engine.settings;

import org.jspecify.annotations.NullMarked;
