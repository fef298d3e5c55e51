// SPDX-License-Identifier: Apache-2.0
/** What the starter needs of a consumer beyond its API. Not an API. */
@NullMarked
package io.bowline.consumer.engine.framework;

import org.jspecify.annotations.NullMarked;
