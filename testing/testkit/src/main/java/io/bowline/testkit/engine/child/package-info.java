// SPDX-License-Identifier: Apache-2.0
/** Child JVMs of the kits: their main classes, their settings and the parent's side. */
@NullMarked
package io.bowline.testkit.engine.child;

import org.jspecify.annotations.NullMarked;
