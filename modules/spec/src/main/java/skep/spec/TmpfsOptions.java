package skep.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import skep.model.Limits;
import skep.text.Value;

/// The `TmpfsOptions` of a mount. Besides `SizeBytes` and `Mode` it has Docker's list `Options`,
/// such as `[["exec"], ["uid", "1000"]]`. Docker's services allow only `exec` and `noexec` there,
/// skep all that `docker run --tmpfs` does.
public final class TmpfsOptions {
  private static final String OPTIONS = "Options";
  private static final Pattern VALID =
      Pattern.compile(
          "ro|rw|defaults|(no)?(exec|suid|dev|mand|atime|diratime|relatime|strictatime)|a?sync|dirsync"
              + "|r?(private|shared|slave|unbindable)|[ug]id=\\d{1,10}|mode=[0-7]{1,5}"
              + "|size=\\d+[kKmMgG%]?|nr_(inodes|blocks)=\\d+[kKmMgG]?|mpol=[\\w=:-]+");

  private TmpfsOptions() {}

  /// `options` with one more of the list.
  ///
  /// @param option `exec` or `uid=1000`
  /// @throws IllegalArgumentException if a tmpfs has no such option
  public static Value with(Value options, String option) {
    check(option);
    var all = new ArrayList<>(options.get(OPTIONS).items());
    all.add(Value.ofTexts(List.of(option.split("=", 2))));
    return options.with(OPTIONS, new Value.Items(all));
  }

  /// @throws IllegalArgumentException if a tmpfs has no such option
  public static void check(String option) {
    if (!VALID.matcher(option).matches()) {
      throw new IllegalArgumentException(
          "invalid tmpfs option \"%s\" (valid: size=64m, mode=1777, uid=1000, gid=1000, nr_inodes=1k, ro, exec, suid, dev, noatime and the like)"
              .formatted(Limits.shortened(option)));
    }
  }

  /// The list `Options`, each as for `mount -o`.
  public static List<String> listed(Value options) {
    return options.get(OPTIONS).items().stream()
        .map(option -> String.join("=", option.texts()))
        .toList();
  }

  /// All options as for `mount -o`.
  public static String text(Value options, boolean isReadOnly) {
    var all = new ArrayList<String>();
    if (options.get("SizeBytes").isTrue()) {
      all.add("size=" + options.get("SizeBytes").number());
    }
    if (options.get("Mode").isTrue()) {
      all.add("mode=" + Long.toOctalString(options.get("Mode").number()));
    }
    all.addAll(listed(options));
    if (isReadOnly) {
      all.add("ro");
    }
    return String.join(",", all);
  }
}
