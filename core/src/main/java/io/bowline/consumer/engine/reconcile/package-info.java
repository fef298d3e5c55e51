// SPDX-License-Identifier: Apache-2.0
/** Records a consumer's group, and reconciles it with its senders in the background. Not an API. */
@NullMarked
package io.bowline.consumer.engine.reconcile;

import org.jspecify.annotations.NullMarked;
