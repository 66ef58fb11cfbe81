package skep.architecture;

import java.util.List;
import java.util.stream.Stream;

/// A set of packages. A name that ends with `..` includes the packages below it.
record Packages(List<String> names) {
  /// @param names full names, separated by white space
  static Packages of(String names) {
    return under("", names);
  }

  /// The same for names without the `skep.` at their beginning.
  static Packages skep(String names) {
    return under("skep.", names);
  }

  private static Packages under(String prefix, String names) {
    return new Packages(Stream.of(names.strip().split("\\s+")).map(prefix::concat).toList());
  }

  static String packageOf(String type) {
    return type.substring(0, Math.max(0, type.lastIndexOf('.')));
  }

  Packages and(Packages others) {
    return new Packages(Stream.concat(names.stream(), others.names.stream()).toList());
  }

  boolean has(String type) {
    int end = type.lastIndexOf('.');
    for (var name : names) {
      if (name.endsWith("..")
          ? type.regionMatches(0, name, 0, name.length() - 1)
          : end == name.length() && type.startsWith(name)) {
        return true;
      }
    }
    return false;
  }
}
