// SPDX-License-Identifier: Apache-2.0
/** Locks in ZooKeeper, by Curator. */
@NullMarked
package io.bowline.zookeeper;

import org.jspecify.annotations.NullMarked;
