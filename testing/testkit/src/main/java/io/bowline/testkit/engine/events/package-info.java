// SPDX-License-Identifier: Apache-2.0
/** Compares sample events with what a codec makes of them, now and from earlier releases. */
@NullMarked
package io.bowline.testkit.engine.events;

import org.jspecify.annotations.NullMarked;
