package skep.bootstrap.host;

import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Whether a host's updates need a reboot.
public enum RebootNeed {
  REQUIRED,
  NOT_REQUIRED,
  /// The host has no mark, but it also has no tool and no installed kernel that could tell.
  UNKNOWN;

  private static final Pattern SEGMENT = Pattern.compile("\\d{1,18}|[a-zA-Z]+");

  /// @param signs the lines that the script of [HostBoot] has printed
  static RebootNeed of(List<String> signs) {
    var running = after("running ", signs).stream().findFirst().orElse("");
    var installed =
        after("installed ", signs).stream()
            .filter(kernel -> flavour(kernel).equals(flavour(running)))
            .toList();
    if (signs.contains("marked")
        || !after("Reboot is required", signs).isEmpty()
        || installed.stream().anyMatch(it -> isNewer(it, running))) {
      return REQUIRED;
    }
    return installed.isEmpty() && after("Reboot should not be necessary", signs).isEmpty()
        ? UNKNOWN
        : NOT_REQUIRED;
  }

  private static List<String> after(String prefix, List<String> lines) {
    return lines.stream()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .toList();
  }

  /// The last word of a kernel's release, such as `generic` or `lts`. A reboot keeps the flavour.
  private static String flavour(String release) {
    return release.replaceAll("^.*?([a-zA-Z]*)[^a-zA-Z]*$", "$1");
  }

  /// The first segment that differs decides. As in rpm, a number is newer than a word. Two words
  /// name variants of one version.
  private static boolean isNewer(String release, String other) {
    var own = segments(release);
    var others = segments(other);
    int at = Arrays.mismatch(own, others);
    return at >= 0 && rank(own, at) > rank(others, at);
  }

  private static String[] segments(String release) {
    return SEGMENT.matcher(release).results().map(MatchResult::group).toArray(String[]::new);
  }

  private static long rank(String[] segments, int at) {
    boolean isNumber = at < segments.length && Character.isDigit(segments[at].charAt(0));
    return isNumber ? Long.parseLong(segments[at]) : -1;
  }
}
