// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.databases;

import io.bowline.message.Received;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The functions that the application has given to {@link
 * io.bowline.spring.BowlineDatabases#routeInboxes}.
 */
public record InboxRouting(
    Function<Received, @Nullable String> databaseOf,
    Consumer<String> selectDatabase,
    Runnable clearSelection) {}
