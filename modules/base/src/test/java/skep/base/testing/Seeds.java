package skep.base.testing;

import java.util.stream.LongStream;

/// The seeds of a randomized test. `-Dskep.seed=N` replays one seed, and `-Dskep.seeds=N` runs that
/// many, beginning with the given seed or with the test's first one.
public final class Seeds {
  private Seeds() {}

  /// Returns `count` seeds from `first` on, unless the properties select others.
  public static LongStream from(long first, long count) {
    var given = Long.getLong("skep.seed");
    long start = given == null ? first : given;
    return LongStream.range(start, start + Long.getLong("skep.seeds", given == null ? count : 1));
  }
}
