// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.bowline.engine.LogSafeText;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Feeds a parser with randomly damaged variants of a valid input. The same seed gives the same
 * variants.
 */
public final class InputFuzzer {
  private static final List<String> EXTREME_NUMBERS =
      List.of(
          "0",
          "-1",
          "1024",
          "1026",
          "2147483647",
          "2147483648",
          "4294967296",
          "999999999999999999",
          "9223372036854775806",
          "9223372036854775807",
          "9223372036854775808");
  private static final String SEPARATORS = ";=,-%:/?@[]& \"'#\n";

  /**
   * Byte sequences that encode extreme numbers, as a four-byte int or as a variable-length long.
   */
  private static final List<String> EXTREME_BINARY_NUMBERS =
      List.of(
          "\177\377\377\377",
          "\377\377\377\377",
          "\377".repeat(8) + "\177",
          "\377".repeat(9) + "\1");

  private final Random random;
  private final int inputsPerCheck;

  /**
   * Creates a generator that tries this many inputs in each check, or ten times as many with {@code
   * -Dbowline.long=true}.
   */
  public InputFuzzer(long seed, int inputsPerCheck) {
    this.random = new Random(seed);
    this.inputsPerCheck = Boolean.getBoolean("bowline.long") ? 10 * inputsPerCheck : inputsPerCheck;
  }

  /** An assertion that must hold for every generated input. */
  public interface InputCheck<T> {
    void verify(T input) throws Exception;
  }

  /** Runs the check on randomly damaged variants of a valid text. */
  public void checkTextVariants(String validInput, InputCheck<String> check) {
    checkInputs(() -> mutateText(validInput, this::randomSmallOrExtremeNumber), check);
  }

  /** Runs the check on randomly damaged variants of a valid byte array. */
  public void checkByteVariants(byte[] validInput, InputCheck<byte[]> check) {
    String text = new String(validInput, ISO_8859_1);
    HexFormat hex = HexFormat.of();
    checkInputs(
        () -> hex.formatHex(mutateText(text, this::randomBinaryNumber).getBytes(ISO_8859_1)),
        input -> check.verify(hex.parseHex(input)));
  }

  /** Checks generated inputs; a failure names its input. */
  public <T> void checkInputs(Supplier<T> inputs, InputCheck<T> check) {
    for (int run = 0; run < inputsPerCheck; run++) {
      T input = inputs.get();
      try {
        check.verify(input);
      } catch (Exception | AssertionError | OutOfMemoryError | StackOverflowError failure) {
        throw new AssertionError("Input " + LogSafeText.escape(input) + ": " + failure, failure);
      }
    }
  }

  /** The result of a parser; empty if it refuses its input by one of these exceptions. */
  public static <T> Optional<T> tryParse(Supplier<T> parser, Class<?>... expectedExceptionTypes) {
    try {
      return Optional.of(parser.get());
    } catch (RuntimeException failure) {
      if (Stream.of(expectedExceptionTypes).noneMatch(refusal -> refusal.isInstance(failure))) {
        throw failure;
      }
      return Optional.empty();
    }
  }

  /** A small number, or sometimes an extreme one. */
  public String randomSmallOrExtremeNumber() {
    return chanceOfOneIn(4) ? pickRandom(EXTREME_NUMBERS) : Integer.toString(random.nextInt(12));
  }

  /** Returns true at random, on average once in this many calls. */
  public boolean chanceOfOneIn(int calls) {
    return random.nextInt(calls) == 0;
  }

  private String randomBinaryNumber() {
    return chanceOfOneIn(2)
        ? pickRandom(EXTREME_BINARY_NUMBERS)
        : Character.toString(random.nextInt(12));
  }

  private String pickRandom(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String mutateText(String validInput, Supplier<String> numbers) {
    StringBuilder text = new StringBuilder(validInput);
    for (int left = 1 + random.nextInt(3); left > 0 && !text.isEmpty(); left--) {
      int at = random.nextInt(text.length());
      int end = Math.min(text.length(), at + random.nextInt(8));
      switch (random.nextInt(6)) {
        case 0 -> text.delete(at, end);
        case 1 -> text.setCharAt(at, (char) random.nextInt(256));
        case 2 -> text.insert(at, SEPARATORS.charAt(random.nextInt(SEPARATORS.length())));
        case 3 -> text.insert(at, text.substring(at, end).repeat(chanceOfOneIn(200) ? 3_000 : 2));
        default -> text.replace(at, Math.min(end, at + 1), numbers.get());
      }
    }
    return text.toString();
  }
}
