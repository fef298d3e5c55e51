// SPDX-License-Identifier: Apache-2.0
/** A Spring service in Kotlin, which follows the manual's advice for that language. */
@NullMarked
package io.bowline.frameworks.kotlin;

import org.jspecify.annotations.NullMarked;
