// SPDX-License-Identifier: Apache-2.0
/** How ids, keys, headers and bodies are written, read and checked. */
@NullMarked
package io.bowline.message.engine;

import org.jspecify.annotations.NullMarked;
