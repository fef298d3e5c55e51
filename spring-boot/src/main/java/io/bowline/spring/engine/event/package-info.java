// SPDX-License-Identifier: Apache-2.0
/** Finds the declared events of an application, and appends those that it publishes. */
@NullMarked
package io.bowline.spring.engine.event;

import org.jspecify.annotations.NullMarked;
