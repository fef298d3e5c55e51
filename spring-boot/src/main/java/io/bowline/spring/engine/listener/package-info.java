// SPDX-License-Identifier: Apache-2.0
/** From an annotated method to a running consumer. */
@NullMarked
package io.bowline.spring.engine.listener;

import org.jspecify.annotations.NullMarked;
