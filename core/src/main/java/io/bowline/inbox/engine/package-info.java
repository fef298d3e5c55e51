// SPDX-License-Identifier: Apache-2.0
/** What a consumer and the inbox or version guard of its handler know of each other. Not an API. */
@NullMarked
package io.bowline.inbox.engine;

import org.jspecify.annotations.NullMarked;
