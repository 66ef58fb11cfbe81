package skep.spec;

import java.util.List;
import java.util.regex.Pattern;
import skep.model.ComposeLabels;
import skep.text.Value;

/// The paths that a node's list of devices covers. The list is in the log, so it leaves out what
/// every host has in large numbers, and what comes and goes with containers. For other paths `skep
/// up` asks the nodes, and stores the result in a label of the service.
public final class DevicePaths {
  /// The service label with the ids of the nodes that lack an unlisted device, separated by commas.
  public static final String LACKING_LABEL = ComposeLabels.MARK + ".devices-not-on";

  /// A host with more reports none.
  public static final int COUNT_MAX = 500;

  private static final Pattern UNLISTED =
      Pattern.compile(
          "/dev/(?:pts|shm|mqueue|hugepages|fd|char|block|cpu|disk/by-(?:path|diskseq|loop-\\w+)"
              + "|std(?:in|out|err)|core|(?:tty|ttyS|loop|ram|nbd|dm-)\\d+|vcs\\w*|\\.[^/]*)(?:/.*)?");

  private static final Pattern PLAIN = Pattern.compile("/dev(?:/[^/.{][^/{]*)+");

  private DevicePaths() {}

  /// The host paths without which Docker does not start a container with these options. It starts a
  /// privileged one without its devices.
  public static List<String> required(Value options) {
    return options.get("Privileged").isTrue() ? List.of() : of(options);
  }

  /// The host paths of the devices in a container's options.
  public static List<String> of(Value options) {
    return options.get("Devices").items().stream()
        .map(device -> device.get("PathOnHost").text().replaceFirst("/$", ""))
        .filter(path -> path.startsWith("/") && !path.contains("{{"))
        .distinct()
        .toList();
  }

  /// Whether a node that has this path lists it.
  public static boolean isListed(String path) {
    return path.length() <= 255
        && PLAIN.matcher(path).matches()
        && !UNLISTED.matcher(path).matches();
  }
}
