package skep.cluster.sim;

import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import skep.cluster.sim.AppCell.Traffic;

/// Checks the words of an `up` against its own counts, and against what has happened.
final class AppWords {
  private static final Pattern COMPARISON =
      Pattern.compile("failed (\\d+) of (\\d+) \\w+, the old tasks (\\d+) of (\\d+)");
  private static final Pattern ANSWERED = Pattern.compile("so did (\\d+) of (\\d+)");
  private static final Pattern URL_ANSWERED = Pattern.compile("URLs? answered");
  private static final String NO_VISITORS = "no visitors came";

  /// So many requests during one command cannot all have missed its observation.
  private static final int MANY_REQUESTS = 100;

  private AppWords() {}

  /// Only the last counts of the output belong to the verdict.
  ///
  /// @param sent the visitors' requests while the command ran
  static Optional<String> contradiction(String output, boolean hasSucceeded, int sent) {
    if (output.contains(NO_VISITORS) && sent >= MANY_REQUESTS) {
      return Optional.of("it says \"%s\" after %d requests".formatted(NO_VISITORS, sent));
    }
    var answered = ANSWERED.matcher(output).results().reduce((_, last) -> last);
    if (answered.filter(it -> number(it, 1) == 0 || number(it, 1) > number(it, 2)).isPresent()) {
      return Optional.of("it says \"%s\"".formatted(answered.get().group()));
    }
    var verdict =
        output
            .lines()
            .filter(line -> !line.contains("so far"))
            .filter(line -> hasSucceeded || line.startsWith("error") || line.contains(" failed: "))
            .toList();
    return COMPARISON
        .matcher(String.join("\n", verdict))
        .results()
        .reduce((_, last) -> last)
        .filter(counts -> hasSucceeded ? isClearlyWorse(counts) : !isWorse(counts))
        .map(it ->
            "it %s, and says \"%s\"".formatted(hasSucceeded ? "succeeds" : "fails", it.group()));
  }

  /// What the success of a bad version leaves unsaid about the evidence.
  static Optional<String> omission(String output, AppCell cell) {
    if (!URL_ANSWERED.matcher(output).find()) {
      return Optional.of("it does not say that the URL answered");
    }
    if (cell.shape().hasRoute()
        && cell.traffic() == Traffic.NONE
        && !output.contains(NO_VISITORS)) {
      return Optional.of("it does not say that " + NO_VISITORS);
    }
    boolean hasCounts = ANSWERED.matcher(output).find() || COMPARISON.matcher(output).find();
    return cell.shape().hasRoute() && cell.traffic() == Traffic.MUCH && !hasCounts
        ? Optional.of("it does not say how many requests were answered")
        : Optional.empty();
  }

  private static boolean isWorse(MatchResult counts) {
    return share(counts, 1) > share(counts, 3);
  }

  private static boolean isClearlyWorse(MatchResult counts) {
    return number(counts, 1) >= 15 && share(counts, 1) > 3 * share(counts, 3) + 0.1;
  }

  private static double share(MatchResult counts, int failedGroup) {
    return (double) number(counts, failedGroup) / Math.max(1, number(counts, failedGroup + 1));
  }

  private static int number(MatchResult counts, int group) {
    return Integer.parseInt(counts.group(group));
  }
}
