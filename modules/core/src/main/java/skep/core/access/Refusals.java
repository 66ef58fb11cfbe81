package skep.core.access;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.model.User;

/// Collects what a deployer may not do, as one message. Not thread-safe.
final class Refusals {
  private static final int LINES_MAX = 10;

  private final User user;
  private final Set<String> lines = new LinkedHashSet<>();
  private final Set<Need.Grant> grants = new LinkedHashSet<>();

  Refusals(User user) {
    this.user = user;
  }

  /// @param subject such as `service shop_web`
  void add(String subject, Need need) {
    if (need.grant().isEmpty()) {
      add("%s: only an administrator may set %s".formatted(subject, need.what()));
    } else {
      addLine("%s: %s has no grant for %s".formatted(subject, user.name(), need.what()), need);
    }
  }

  void add(String line) {
    lines.add(line);
  }

  /// @param need has the grant that would lift the refusal
  void addLine(String line, Need need) {
    add(line);
    need.grant().ifPresent(grants::add);
  }

  /// A flag replaces its list, so the command repeats what the user has.
  static String advice(User user, Collection<Need.Grant> wanted) {
    var kept =
        wanted.stream()
            .map(Need.Grant::flag)
            .flatMap(flag -> granted(user, flag).stream().map(it -> new Need.Grant(flag, it)));
    return Stream.concat(wanted.stream(), kept)
        .distinct()
        .map(grant -> grant.flag() + " " + ShellWords.quoted(grant.value()))
        .collect(
            Collectors.joining(
                " ", "an administrator grants it with `skep user add " + user.name() + " ", "`"));
  }

  private static List<String> granted(User user, String flag) {
    return switch (flag) {
      case "--stack" -> user.grants().stacks();
      case "--host" -> user.grants().hosts();
      case "--image" -> user.grants().images();
      case "--port" -> user.grants().ports();
      default -> user.grants().networks();
    };
  }

  /// The advice is part of the text, because Docker's clients show no hint.
  Optional<String> text() {
    List<String> all = new ArrayList<>(lines.stream().limit(LINES_MAX).toList());
    if (lines.size() > LINES_MAX) {
      all.add("and %d more".formatted(lines.size() - LINES_MAX));
    }
    if (!grants.isEmpty()) {
      all.add(advice(user, grants));
    }
    return Optional.of(String.join("\n", all)).filter(_ -> !lines.isEmpty());
  }
}
