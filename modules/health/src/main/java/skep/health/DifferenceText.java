package skep.health;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.health.FieldWords.ValueForm;
import skep.spec.ProjectMount;

/// A difference in the words of a Compose file, the same in every interface.
///
/// Leaders name what differs by its path in the API. Their lines are translated when they are
/// shown, so those of earlier releases read the same, programs keep the paths, and a value that the
/// leader has hidden cannot appear. A line that is about no field is kept as it is.
public final class DifferenceText {
  /// A path within a mount, port, file or network. Its key may have dots, so the fields are listed.
  private static final Pattern PART =
      Pattern.compile(
          "(?s)(?:EndpointSpec\\.)?(Mount|Port|Secret|Config|Network)s\\.(.+?)(?:\\.((?:Type|Source"
              + "|Target|ReadOnly|(?:Volume|Bind|Tmpfs|Image)Options|File|(?:Secret|Config)(?:ID|Name)"
              + "|Skep(?:VersionID|Ingress|HostIPs|IPv[46]Address|Local)|Aliases|DriverOpts|Name"
              + "|Protocol|TargetPort|PublishedPort|PublishMode)(?:\\..*)?))?");

  /// What leaders say of a secret or config that has a new version.
  private static final String OTHER_DATA = "other data";

  private static final Pattern ORDER = Pattern.compile("(?s)order ((start|stop)-first: .*)");

  /// Fields that can change while tasks keep running. A leader that plans no order for them has
  /// found no task to replace; for any other field it has only found none that runs.
  private static final Pattern WITHOUT_RESTART =
      Pattern.compile(
          "(?s)(Labels|Mode|UpdateConfig|RollbackConfig|EndpointSpec|SkepDependsOn|Placement)\\b.*"
              + "|Mounts\\.\\S*\\.VolumeOptions(\\.Labels\\.skep\\.standby"
              + "|: (none -> )?\\{\"Labels\":\\{\"skep\\.standby\":[^,]*$).*");

  /// Leaders cut long values, so a digest may be incomplete.
  private static final String DIGEST = "@sha256:\\p{XDigit}*(?:\\.\\.\\.)?";

  private DifferenceText() {}

  /// A translated line for a screen. A digest stays only if nothing else tells the two sides apart.
  public static String withoutDigests(String line) {
    var text = line.replaceAll(" (\\S+)" + DIGEST + " -> \\1" + DIGEST, " $1 (another build)");
    var bare = text.replaceAll(DIGEST, "");
    return bare.matches("(?s).* (\\S+) -> \\1(,.*)?") ? text : bare;
  }

  /// The lines about one object: `image web:1 -> web:2`, `environment TOKEN changed`.
  public static List<String> of(List<String> lines) {
    return translated(lines, false);
  }

  /// The same without values, for a narrow column.
  public static List<String> brief(List<String> lines) {
    return translated(lines, true);
  }

  /// The same for lines that are joined by semicolons.
  public static String ofJoined(String lines) {
    return String.join("; ", of(List.of(lines.split("; ", -1))));
  }

  /// The lines of a stack's revision, which begin with the name of their service.
  ///
  /// @param translation [#of] or [#brief]
  public static List<String> ofStack(List<String> lines, UnaryOperator<List<String>> translation) {
    var services = new LinkedHashMap<String, List<String>>();
    for (var line : lines) {
      int colon = line.indexOf(": ");
      int end = colon < 0 ? 0 : colon + 2;
      services
          .computeIfAbsent(line.substring(0, end), _ -> new ArrayList<>())
          .add(line.substring(end));
    }
    var texts = new ArrayList<String>();
    services.forEach((name, own) -> translation.apply(own).forEach(text -> texts.add(name + text)));
    return texts;
  }

  /// The lines about a service in a plan, with what becomes of its tasks.
  ///
  /// @param hasOrder whether the leader names an order whenever it replaces a task of this service
  public static List<String> ofPlan(String service, List<String> lines, boolean hasOrder) {
    var texts = new ArrayList<String>();
    for (var text : of(lines)) {
      var order = ORDER.matcher(text);
      if (order.matches()) {
        var effect = order.group(2).equals("stop") ? "restarts" : "gets a rolling update";
        texts.add("%s %s (%s)".formatted(service, effect, order.group(1)));
      } else {
        texts.add(text);
      }
    }
    if (hasOrder
        && !lines.isEmpty()
        && lines.stream().allMatch(WITHOUT_RESTART.asMatchPredicate())) {
      texts.add("no restart");
    }
    return texts;
  }

  private static List<String> translated(List<String> lines, boolean isBrief) {
    // The key is a mount or another part, or is empty for the object's own fields.
    var parts = new LinkedHashMap<String, List<FieldChange>>();
    var texts = new ArrayList<String>();
    var remarks = new ArrayList<String>();
    for (var line : lines) {
      var parsed = FieldChange.parse(line);
      if (parsed.isEmpty()) {
        (parts.isEmpty() ? texts : remarks).add(line);
        continue;
      }
      var change = parsed.get();
      var part = PART.matcher(change.path());
      if (part.matches()) {
        parts
            .computeIfAbsent(partName(part.group(1), part.group(2)), _ -> new ArrayList<>())
            .add(change.at(part.group(3) == null ? "" : part.group(3)));
      } else {
        parts.computeIfAbsent("", _ -> new ArrayList<>()).add(change);
      }
    }
    parts.forEach((name, changes) ->
        texts.addAll(
            name.isEmpty() ? fields(changes, isBrief) : List.of(part(name, changes, isBrief))));
    texts.addAll(remarks);
    return texts;
  }

  private static String partName(String kind, String key) {
    return switch (kind) {
      case "Mount" -> "volume " + key;
      case "Port" -> "port " + key.replaceFirst("^0?->", "").replace("->", ":").replace("/tcp", "");
      default -> kind.toLowerCase(Locale.ROOT) + " " + key;
    };
  }

  /// `port 8080:80 added`, `volume /data: standby every 5m`.
  private static String part(String name, List<FieldChange> changes, boolean isBrief) {
    var whole =
        changes.stream()
            .filter(change -> change.path().isEmpty() && !change.after().equals(OTHER_DATA))
            .findFirst();
    if (whole.isPresent()) {
      var source = whole.get().object().get("Source").text();
      return name
          + " "
          + whole.get().verb().word()
          + (source.isEmpty() || isBrief ? "" : ": " + source);
    }
    var fields = changes.stream().map(DifferenceText::ofContent).toList();
    return name + ": " + String.join(", ", fields(fields, isBrief));
  }

  /// Gives new content the path of the field that stands for it. The directory of a project's files
  /// on the nodes is named by their hash.
  private static FieldChange ofContent(FieldChange change) {
    if (change.path().isEmpty()) {
      return change.at("SkepVersionID");
    }
    return change.path().equals("Source") && isTree(change.before()) && isTree(change.after())
        ? change.at("Labels.skep.files.tree")
        : change;
  }

  private static boolean isTree(String path) {
    return path.startsWith(ProjectMount.TREES) || path.startsWith(ProjectMount.SECRET_TREES);
  }

  /// Bookkeeping is named only if nothing else has changed.
  private static List<String> fields(List<FieldChange> changes, boolean isBrief) {
    var texts = new ArrayList<String>();
    var notes = new ArrayList<String>();
    var backup = new ArrayList<FieldChange>();
    for (var change :
        new EditedSettings(changes).edits().flatMap(DifferenceText::members).toList()) {
      var words = FieldWords.of(change.path());
      if (BackupDifference.option(change).isPresent()) {
        backup.add(change);
      } else {
        (words.form() == ValueForm.NOTE ? notes : texts)
            .add(isBrief && change.hasValues() ? words.words() : words.text(change));
      }
    }
    if (!backup.isEmpty()) {
      texts.add(isBrief ? "backup" : BackupDifference.text(backup));
    }
    // A label of a service and one of its containers have the same path.
    return (texts.isEmpty() ? notes : texts).stream().distinct().toList();
  }

  /// The value of a key is the user's text, even if it looks like JSON.
  private static Stream<FieldChange> members(FieldChange change) {
    return FieldWords.of(change.path()).isKeyed() ? Stream.of(change) : change.fields().stream();
  }
}
