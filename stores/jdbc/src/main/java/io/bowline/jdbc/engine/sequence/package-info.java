// SPDX-License-Identifier: Apache-2.0
/** The counters of keys. */
@NullMarked
package io.bowline.jdbc.engine.sequence;

import org.jspecify.annotations.NullMarked;
