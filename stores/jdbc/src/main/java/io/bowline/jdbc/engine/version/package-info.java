// SPDX-License-Identifier: Apache-2.0
/** The state of keys in a version guard, and the rule that orders their messages. */
@NullMarked
package io.bowline.jdbc.engine.version;

import org.jspecify.annotations.NullMarked;
