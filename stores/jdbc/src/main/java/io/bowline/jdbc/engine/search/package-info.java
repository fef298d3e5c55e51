// SPDX-License-Identifier: Apache-2.0
/** What the searches of outboxes and retry stores share. */
@NullMarked
package io.bowline.jdbc.engine.search;

import org.jspecify.annotations.NullMarked;
