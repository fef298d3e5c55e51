// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Unprocessable;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class HandlerFailureClassifierTest {
  private static final HandlerFailureClassifier DEFAULT = HandlerFailureClassifier.DEFAULT;

  @Test
  void onlyWhatCanNeverBeProcessedIsFatalByDefault() {
    assertTrue(DEFAULT.isFatal(new Unprocessable("no such bean")));
    for (Throwable other :
        List.of(new Exception(), new LinkageError(), new InterruptedException())) {
      assertFalse(DEFAULT.isFatal(other), other::toString);
    }
  }

  @Test
  void aFatalClassIsFatalWithItsSubclasses() {
    HandlerFailureClassifier classes = DEFAULT.withClasses(true, List.of(IOException.class));
    assertTrue(classes.isFatal(new IOException()));
    assertTrue(classes.isFatal(new EOFException()));
    assertFalse(classes.isFatal(new Exception()));
  }

  @Test
  void theNearestNamedClassDecidesInWhateverOrderTheyWereNamed() {
    List<Class<? extends Throwable>> wide = List.of(IOException.class);
    List<Class<? extends Throwable>> narrow = List.of(EOFException.class);
    for (HandlerFailureClassifier classes :
        List.of(
            DEFAULT.withClasses(true, wide).withClasses(false, narrow),
            DEFAULT.withClasses(false, narrow).withClasses(true, wide))) {
      assertFalse(classes.isFatal(new EOFException()));
      assertTrue(classes.isFatal(new FileNotFoundException()));
    }
    HandlerFailureClassifier inverse = DEFAULT.withClasses(false, wide).withClasses(true, narrow);
    assertTrue(inverse.isFatal(new EOFException()));
    assertFalse(inverse.isFatal(new FileNotFoundException()));
  }

  @Test
  void allButAFewCanBeFatal() {
    HandlerFailureClassifier classes =
        DEFAULT
            .withClasses(true, List.of(Throwable.class))
            .withClasses(false, List.of(IOException.class));
    assertTrue(classes.isFatal(new OutOfMemoryError()));
    assertTrue(classes.isFatal(new RuntimeException()));
    assertFalse(classes.isFatal(new EOFException()));
  }

  @Test
  void noClassIsBothFatalAndRetryable() {
    HandlerFailureClassifier classes = DEFAULT.withClasses(true, List.of(IOException.class));
    assertThrows(
        IllegalArgumentException.class,
        () -> classes.withClasses(false, List.of(IOException.class)));
    assertThrows(
        IllegalArgumentException.class,
        () -> DEFAULT.withClasses(false, List.of(Unprocessable.class)));
    assertThrows(IllegalArgumentException.class, () -> DEFAULT.withClasses(true, List.of()));
    assertTrue(classes.withClasses(true, List.of(IOException.class)).isFatal(new IOException()));
  }

  @Test
  void aWrapperCountsAsItsCause() {
    Exception cause = new Exception();
    for (Throwable wrapper :
        List.of(
            new CompletionException(cause),
            new ExecutionException(cause),
            new InvocationTargetException(cause),
            new UndeclaredThrowableException(cause),
            new CompletionException(new ExecutionException(cause)))) {
      assertSame(cause, HandlerFailureUnwrapper.unwrap(wrapper));
    }
    assertSame(cause, HandlerFailureUnwrapper.unwrap(cause));
    RuntimeException meant = new IllegalStateException(cause);
    assertSame(meant, HandlerFailureUnwrapper.unwrap(meant));
    InvocationTargetException empty = new InvocationTargetException(null);
    assertSame(empty, HandlerFailureUnwrapper.unwrap(empty));
  }

  @Test
  void aRingOfWrappersEnds() {
    Throwable one = new OpenWrapper();
    Throwable two = new ExecutionException("two", one);
    one.initCause(two);
    assertTrue(List.of(one, two).contains(HandlerFailureUnwrapper.unwrap(one)));
  }

  /** A wrapper whose cause can be set later. */
  private static final class OpenWrapper extends CompletionException {
    private static final long serialVersionUID = 1;
  }

  @Test
  void onlyChosenFailuresMayLeaveByTheDeadLetterRouteOfAQueue() {
    HandlerFailureClassifier chosen =
        HandlerFailureClassifier.DEFAULT.withDeadLetterRoutePredicate(
            IllegalArgumentException.class::isInstance);

    assertTrue(chosen.mayUseDeadLetterRoute(new IllegalArgumentException("no such customer")));
    assertFalse(chosen.mayUseDeadLetterRoute(new IllegalStateException("the partner is down")));
    assertFalse(
        HandlerFailureClassifier.DEFAULT.mayUseDeadLetterRoute(
            new IllegalArgumentException("no such customer")));
  }
}
