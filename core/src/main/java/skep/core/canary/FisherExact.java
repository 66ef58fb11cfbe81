package skep.core.canary;

import skep.model.CanaryCounts;

/// Fisher's exact test, one-sided.
final class FisherExact {
  /// From here on, Stirling's series is exact to nine digits.
  private static final int STIRLING_FROM = 20;

  private static final double NEGLIGIBLE = 1e-12;

  private FisherExact() {}

  /// The probability that chance alone gives the canary at least this many of all failures. It is
  /// rounded up to 1 if the canary has no more than its share.
  static double pValue(CanaryCounts counts) {
    long all = counts.total();
    long drawn = counts.requests();
    long bad = counts.failed() + counts.oldFailed();
    if ((double) counts.failed() * all <= (double) drawn * bad) {
      return 1;
    }
    // The upper tail of the hypergeometric distribution, whose terms fall from the mean on.
    double term =
        Math.exp(
            logChoose(bad, counts.failed())
                + logChoose(all - bad, drawn - counts.failed())
                - logChoose(all, drawn));
    double sum = 0;
    for (long k = counts.failed(); term > sum * NEGLIGIBLE; k++) {
      sum += term;
      term *= (double) (bad - k) * (drawn - k) / ((k + 1.0) * (all - bad - drawn + k + 1));
    }
    return Math.min(1, sum);
  }

  private static double logChoose(long n, long k) {
    return logFactorial(n) - logFactorial(k) - logFactorial(n - k);
  }

  private static double logFactorial(long n) {
    if (n < STIRLING_FROM) {
      return n < 2 ? 0 : Math.log((double) n) + logFactorial(n - 1);
    }
    double x = (double) n;
    return x * Math.log(x)
        - x
        + Math.log(2 * Math.PI * x) / 2
        + 1 / (12 * x)
        - 1 / (360 * x * x * x);
  }
}
