// SPDX-License-Identifier: Apache-2.0
/** Watches the backlog of a group, and gives notice of it. Not an API. */
@NullMarked
package io.bowline.consumer.engine.backlog;

import org.jspecify.annotations.NullMarked;
