package skep.core.history;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import skep.spec.ProjectMount;
import skep.text.GoDuration;
import skep.text.Value;

/// The fields in which two documents differ. Any text may be a password: in a command, a label, a
/// driver's options or a URL. So only texts of listed fields are shown, and a new field is hidden.
final class SafeDifference {
  /// Fields whose texts are shown.
  private static final Pattern PUBLIC =
      Pattern.compile(
          String.join(
              "|",
              "Name|Image|Tags|Hosts|Issuer|Username|Role|Availability|User|StopSignal",
              "Message|Allow",
              "Keys|Grants\\.(Stacks|Hosts|Images|Ports|Networks)",
              "Capability(Add|Drop)|Placement\\.Constraints|RestartPolicy\\.Condition",
              "(Update|Rollback)Config\\.(FailureAction|Order)|LogDriver\\.Name",
              "EndpointSpec\\.Mode|Labels\\.skep\\.schedule(\\.timezone)?",
              "Mounts\\.[^.]*\\.(Type|Source)|(Secrets|Configs)\\..*\\.(Secret|Config)Name",
              "(Homes|SetAside)\\.\\d+\\.(NodeName|State)",
              "Skep(WorkerAccess|SocketAccess|MetricsAddress)"));

  /// Fields whose numbers are nanoseconds.
  private static final Pattern DURATION =
      Pattern.compile(
          "(?!Raft\\.)(.*\\.)?(\\w*Period|\\w*Interval|Delay|Monitor|Window|Timeout|RetryAfter|\\w*Expiry)");

  /// Fields that only follow from others.
  private static final Pattern DERIVED =
      Pattern.compile(
          "ID|Version|CreatedAt|UpdatedAt|(Secrets|Configs)\\..*\\.(Secret|Config)ID"
              + "|(Homes|SetAside)\\.\\d+\\.(NodeID|Marker|Since)"
              + "|HeldUntil|BuiltTags|Arguments(\\..*)?|Labels\\.skep\\.compose\\.mounts");

  private static final Pattern PREFIX =
      Pattern.compile("^\\.(Spec\\.)?(TaskTemplate\\.)?(ContainerSpec\\.)?");

  private SafeDifference() {}

  /// One line for each field, for people.
  static List<String> of(Value before, Value after) {
    var lines = new ArrayList<String>();
    compare("", before, after, lines);
    return lines;
  }

  private static void compare(String path, Value before, Value after, List<String> lines) {
    var name =
        PREFIX
            .matcher(path)
            .replaceFirst("")
            .replace("Mode.Replicated.Replicas", "Replicas")
            .replace("EndpointSpec.Ports", "Ports");
    if (before.equals(after)
        || (isAbsent(before) && isAbsent(after))
        || DERIVED.matcher(name).matches()) {
      return;
    }
    if (hasFields(before, after, name)) {
      var names = new TreeSet<>(before.fields().keySet());
      names.addAll(after.fields().keySet());
      if (isAbsent(before) || isAbsent(after)) {
        names.removeIf(each -> isUnset(before.get(each), name) && isUnset(after.get(each), name));
      }
      names.forEach(each -> compare(path + "." + each, before.get(each), after.get(each), lines));
    } else if (isListOfObjects(before) || isListOfObjects(after)) {
      IntStream.range(0, Math.max(before.items().size(), after.items().size()))
          .forEach(i -> compare(path + "." + (i + 1), item(before, i), item(after, i), lines));
    } else if (name.endsWith("SkepVersionID")) {
      // The secret or config itself has the line for its data.
      if (name.contains(".")) {
        lines.add(name.replace(".SkepVersionID", ": other data"));
      }
    } else if (isShown(before, name) && isShown(after, name)) {
      var old = shown(before, name);
      var now = shown(after, name);
      lines.add(old.equals(now) ? name + " changed" : name + ": " + old + " -> " + now);
    } else {
      lines.add(name + (isAbsent(before) ? " added" : isAbsent(after) ? " removed" : " changed"));
    }
  }

  /// A mount, port, file or network that was added or removed is one line.
  private static boolean hasFields(Value before, Value after, String name) {
    boolean isOld = before instanceof Value.Fields;
    boolean isNew = after instanceof Value.Fields;
    return (isOld && isNew)
        || ((isOld || isNew) && !name.matches("(Mounts|Ports|Secrets|Configs|Networks)\\..+"));
  }

  private static boolean isListOfObjects(Value value) {
    return !value.items().isEmpty() && value.items().getFirst() instanceof Value.Fields;
  }

  private static Value item(Value list, int index) {
    return index < list.items().size() ? list.items().get(index) : Value.nothing();
  }

  private static boolean isAbsent(Value value) {
    return !value.isPresent() || (value instanceof Value.Items && !value.isTrue());
  }

  /// Records write 0 and false for fields that nobody has set, and skep's own settings also write
  /// empty texts. Elsewhere an empty text is a value, for example of a label.
  private static boolean isUnset(Value value, String parent) {
    boolean hasDefault =
        value instanceof Value.Num || value instanceof Value.Bool || parent.matches("Skep\\w+");
    return isAbsent(value) || (hasDefault && !value.isTrue());
  }

  private static boolean isShown(Value value, String name) {
    return switch (value) {
      case Value.Nothing _, Value.Num _, Value.Bool _ -> true;
      case Value.Text _, Value.Items _ -> PUBLIC.matcher(name).matches();
      case Value.Fields _ -> false;
    };
  }

  private static String shown(Value value, String name) {
    if (value instanceof Value.Num && DURATION.matcher(name).matches()) {
      return GoDuration.format(Duration.ofNanos(value.number()));
    }
    var text = value instanceof Value.Items ? String.join(", ", value.texts()) : value.text();
    // A hash of project files would let a guessed password be verified.
    text = ProjectMount.TREE_ID.matcher(text).replaceAll("project files");
    return text.isEmpty() ? "none" : shortImage(text);
  }

  /// With 12 digits of a digest.
  static String shortImage(String image) {
    return image.replaceFirst("(@sha256:\\p{XDigit}{12})\\p{XDigit}+", "$1");
  }
}
