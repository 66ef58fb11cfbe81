package skep.shell.volume;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.commons.io.IOUtils;
import skep.model.BackupResult;
import skep.model.ClusterObject;
import skep.model.ContainerSpec.Mount;
import skep.model.ServiceSpec;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;
import skep.spec.ProjectMount;
import skep.text.GoDuration;
import skep.text.JsonText;
import skep.text.Value;

/// Suggests backup settings for data that is too large for a frozen copy. The class is pure.
///
/// @param services those that mount the volumes of the failed backup
record MisfitAdvice(BackupResult failed, List<ServiceSpec> services) {
  private static final Duration PAUSE_MAX = Duration.ofMinutes(10);

  private static final String LONGER_PAUSE =
      "Or let the services stand still during each backup, with `max-pause: %1$s` there, or `skep backup --setup --max-pause %1$s`.\n";

  private static final Pattern UPLOADS = Pattern.compile("upload|media|photo|attachment");

  private static final Pattern DATABASE =
      Pattern.compile(
          "postg|sql|maria|mongo|redis|valkey|elastic|opensearch|clickhouse|etcd|rabbit|kafka|neo4j|prometheus|db\\b|database");

  /// @param isOfProject whether the backup plan comes from `x-skep-backup`, or will after the setup
  String text(boolean isOfProject) {
    var pause = Duration.ofSeconds(Math.ceilDiv(2 * failed.misfitMillis().orElseThrow(), 1000));
    var longer =
        Optional.of(pause)
            .filter(it -> it.isPositive() && it.compareTo(PAUSE_MAX) <= 0)
            .map(GoDuration::format);
    if (!isOfProject) {
      return "give the plan a dump with --command and --load-command"
          + longer.map(", or allow the freeze with --max-pause "::concat).orElse("");
    }
    var text =
        new StringBuilder(
            "add these lines to %s, then run `skep up` and `skep backup --verify`:\n"
                .formatted(ProjectBackup.KEY));
    text.append(lines(pause.isZero()).indent(2));
    longer.map(LONGER_PAUSE::formatted).ifPresent(text::append);
    if (pause.isPositive()) {
      var volume = failed.volumes().getFirst();
      text.append(
          "A standby copy freezes them too. If it fails, run `skep volume update --max-pause 1m %1$s`, or end it with `skep volume update --standby off %1$s`."
              .formatted(volume));
    }
    return text.toString().stripTrailing();
  }

  /// Returns the `dump` and `live` settings. Data that changes too much for a freeze is treated as
  /// a database, unless the name of its image, service, volume or path suggests uploads.
  private String lines(boolean lacksRoom) {
    var dumps = new TreeMap<String, String>();
    var live = new TreeSet<String>();
    var seen = new TreeSet<String>();
    for (var service : services) {
      var container = service.taskTemplate().containerSpec();
      for (var mount : container.mounts()) {
        var volume = mount.source().replace("{{.Task.Slot}}", "1");
        if (mount.readOnly() || !failed.volumes().contains(volume) || !seen.add(volume)) {
          continue;
        }
        var name = withoutStack(service, service.name());
        var key = key(service, name, mount);
        var kind = DumpKind.of(container.image(), mount.target());
        var words = String.join(" ", container.image(), name, key, mount.target());
        if ((lacksRoom || UPLOADS.matcher(words).find()) && !DATABASE.matcher(words).find()) {
          live.add(JsonText.write(Value.of(key)));
        } else if (kind != DumpKind.OTHER || !dumps.containsKey(name)) {
          dumps.put(
              name,
              "  %s:\n    volume: %s\n%s"
                  .formatted(name, JsonText.write(Value.of(key)), kind.lines().indent(4)));
        }
      }
    }
    return (dumps.isEmpty() ? "" : "dump:\n" + String.join("", dumps.values()))
        + (live.isEmpty()
            ? ""
            : "live: %s # only for files such as uploads, never for a database or SQLite"
                .formatted(live));
  }

  /// The kinds of database with their own dump settings. The manual shows and explains the same
  /// settings.
  private enum DumpKind {
    POSTGRESQL,
    MARIADB,
    OTHER;

    static DumpKind of(String image, String target) {
      if (target.startsWith("/var/lib/postgresql")) {
        return POSTGRESQL;
      }
      return target.startsWith("/var/lib/mysql") && !image.matches(".*(mysql|percona).*")
          ? MARIADB
          : OTHER;
    }

    String lines() {
      try {
        return IOUtils.resourceToString(
            "/skep/shell/volume/dump-%s.yaml".formatted(name().toLowerCase(Locale.ROOT)), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /// The volume as `x-skep-backup` names it.
  private static String key(ServiceSpec service, String name, Mount mount) {
    if (mount.source().equals(DataMounts.anonymousVolume(service.name(), mount.target()))) {
      return name + ":" + mount.target();
    }
    return ProjectMount.of(mount)
        .map(ProjectMount::path)
        .filter(path -> !path.isEmpty())
        .orElse(withoutStack(service, mount.source()));
  }

  private static String withoutStack(ServiceSpec service, String name) {
    var stack = service.labels().getOrDefault(ClusterObject.STACK_LABEL, "");
    return name.replaceFirst("^" + Pattern.quote(stack + "_"), "");
  }
}
