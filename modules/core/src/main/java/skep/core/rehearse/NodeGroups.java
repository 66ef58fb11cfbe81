package skep.core.rehearse;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.TreeMap;
import skep.health.NaturalOrder;

/// Short descriptions of sets of hosts and of pairs.
///
/// @param all names of the hosts that were rehearsed
record NodeGroups(List<String> all) {
  private static final int NAMES_MAX = 6;
  private static final int PARTS_MAX = 3;

  /// `n1 n2`, `any host`, or `any but n3`.
  String hosts(List<String> names) {
    if (names.size() == all.size() && all.size() > 1) {
      return "any host";
    }
    var others = all.stream().filter(name -> !names.contains(name)).toList();
    return names.size() > NAMES_MAX && others.size() <= NAMES_MAX && !others.isEmpty()
        ? "any but " + String.join(" ", others)
        : shortened(names, " ");
  }

  /// The same for the hosts that no row has named; of many, only their number.
  String others(List<String> names) {
    return names.size() > NAMES_MAX && all.size() - names.size() > NAMES_MAX
        ? names.size() + " other hosts"
        : hosts(names);
  }

  /// The first few texts, and the number of the others.
  static String shortened(List<String> texts, String separator) {
    return texts.size() <= NAMES_MAX
        ? String.join(separator, texts)
        : String.join(separator, texts.subList(0, NAMES_MAX - 1))
            + " and %d more".formatted(texts.size() - NAMES_MAX + 1);
  }

  /// `n1+n2`, `any 2 of n1 n2 n3`, or `n4 + any other`.
  String pairs(List<List<String>> pairs) {
    var members =
        pairs.stream().flatMap(List::stream).distinct().sorted(NaturalOrder.ORDER).toList();
    if (pairs.size() > 1 && pairs.size() == members.size() * (members.size() - 1) / 2) {
      return members.size() == all.size() ? "any 2 hosts" : "any 2 of " + shortened(members, " ");
    }
    var left = new LinkedHashSet<>(pairs);
    var parts = new ArrayList<String>();
    while (!left.isEmpty() && parts.size() < PARTS_MAX) {
      var centre = mostFrequent(List.copyOf(left));
      var partners = partners(centre, List.copyOf(left));
      if (partners(centre, pairs).size() == all.size() - 1 && all.size() > 2) {
        parts.add(centre + " + any other");
      } else if (partners.size() == 1) {
        parts.add(centre + "+" + partners.getFirst());
      } else {
        parts.add(centre + " + one of " + shortened(partners, " "));
      }
      left.removeIf(pair -> pair.contains(centre));
    }
    if (!left.isEmpty()) {
      parts.add("%d more %s".formatted(left.size(), left.size() == 1 ? "pair" : "pairs"));
    }
    return String.join(", ", parts);
  }

  private static List<String> partners(String name, List<List<String>> pairs) {
    return pairs.stream()
        .filter(pair -> pair.contains(name))
        .map(pair -> pair.getFirst().equals(name) ? pair.getLast() : pair.getFirst())
        .toList();
  }

  private static String mostFrequent(List<List<String>> pairs) {
    var counts = new TreeMap<String, Integer>();
    pairs.forEach(pair -> pair.forEach(name -> counts.merge(name, 1, Integer::sum)));
    return counts.keySet().stream()
        .min(
            Comparator.comparingInt((String name) -> -counts.getOrDefault(name, 0))
                .thenComparing(NaturalOrder.ORDER))
        .orElseThrow();
  }
}
