// SPDX-License-Identifier: Apache-2.0
/** The manual's samples for libraries that need no container. */
@NullMarked
package io.bowline.frameworks.plain;

import org.jspecify.annotations.NullMarked;
