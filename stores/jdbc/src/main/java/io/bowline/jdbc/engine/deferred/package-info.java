// SPDX-License-Identifier: Apache-2.0
/** What a managed transaction leaves for later: numbers of appends, its level and its commit. */
@NullMarked
package io.bowline.jdbc.engine.deferred;

import org.jspecify.annotations.NullMarked;
