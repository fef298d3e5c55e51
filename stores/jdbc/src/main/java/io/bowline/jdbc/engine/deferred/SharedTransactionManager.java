// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

/** Marks the transactions of the starter's listeners, which several messages can share. */
public interface SharedTransactionManager {}
