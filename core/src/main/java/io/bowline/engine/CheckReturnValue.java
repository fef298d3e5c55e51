// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that returns a changed copy, and so does nothing if its result is dropped. Error
 * Prone recognises the annotation by its simple name, which saves a dependency.
 */
@Retention(RetentionPolicy.CLASS)
@Target(ElementType.METHOD)
public @interface CheckReturnValue {}
