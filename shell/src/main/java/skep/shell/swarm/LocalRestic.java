package skep.shell.swarm;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.base.ProcessResult;
import skep.base.SshOutput;
import skep.base.Subprocess;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.SafeText;
import skep.model.VolumeBackup;
import skep.protocol.BackupSnapshotBuilder;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.shell.command.CommandContext;
import skep.shell.volume.SnapshotChoice;
import skep.text.JsonText;
import skep.text.Value;

/// Reads a backup of a swarm with this machine's restic, for a host that has no swarm and so no
/// secrets. The password reaches restic in its environment.
final class LocalRestic {
  private static final List<String> S3_KEYS = List.of("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY");
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final CommandContext context;
  private final String location;
  private final Map<String, String> environment = new TreeMap<>();

  LocalRestic(CommandContext context, String location, String password) {
    this.context = context;
    this.location = location;
    if (!location.matches("(/|s3:|sftp:).*")) {
      throw UserError.usage("--repo must be /DIRECTORY, s3:HOST/BUCKET or sftp:USER@HOST:PATH", "");
    }
    environment.putAll(context.console().environment());
    // Without keys, restic would look for credentials at the cloud's metadata address.
    if (location.startsWith("s3:")
        && S3_KEYS.stream().anyMatch(name -> environment.getOrDefault(name, "").isBlank())) {
      throw UserError.usage(
          "this repository needs the variables " + String.join(" and ", S3_KEYS), "");
    }
    environment.keySet().removeIf(name -> name.startsWith("RESTIC_"));
    environment.put("RESTIC_PASSWORD", password.strip());
  }

  /// @param wanted the beginning of a snapshot's ID; empty: the newest, if one swarm has made all
  byte[] read(String wanted) {
    var all =
        JsonText.read(run(restic("snapshots", "--json", "--tag=volume=" + VolumeBackup.OF_SWARM)))
            .items()
            .stream()
            .map(LocalRestic::snapshot)
            .sorted(Comparator.comparing(BackupSnapshot::takenAt))
            .toList();
    var choice =
        new SnapshotChoice(
            VolumeBackup.OF_SWARM, context.console(), LocalRestic::describe, _ -> Optional.empty());
    var id = choice.confirmed(chosen(all, wanted), all, !wanted.isEmpty()).id();
    try {
      // The file is sealed, and only its owner can read it.
      var file = Files.createTempFile("skep-", ".backup");
      try {
        run(restic("dump", "--quiet", id, "/dump").stdout(Redirect.to(file.toFile())));
        return Files.readAllBytes(file);
      } finally {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw UserError.unreadable("the temporary file", e, "");
    }
  }

  private static BackupSnapshot snapshot(Value listed) {
    return BackupSnapshotBuilder.builder()
        .id(listed.get("id").text())
        .takenAt(OffsetDateTime.parse(listed.get("time").text()).toInstant())
        .volumes(List.of(VolumeBackup.OF_SWARM))
        .isDump(true)
        .swarm(listed.get("hostname").text())
        .lastGood(
            BackupSnapshot.lastGoodOf(
                listed.get("tags").items().stream().map(Value::text).toList()))
        .build();
  }

  private static String describe(BackupSnapshot snapshot) {
    return SafeText.line("%s, made by swarm %s".formatted(snapshot.takenAt(), snapshot.swarm()));
  }

  private BackupSnapshot chosen(List<BackupSnapshot> all, String wanted) {
    var bySwarm = new TreeMap<String, BackupSnapshot>();
    all.stream()
        .filter(each -> each.id().startsWith(wanted))
        .forEach(each -> bySwarm.put(wanted.isEmpty() ? each.swarm() : each.id(), each));
    if (bySwarm.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "the repository has no %sbackup of a swarm".formatted(wanted.isEmpty() ? "" : "such "),
          "see `restic snapshots --tag volume=%s`".formatted(VolumeBackup.OF_SWARM));
    }
    if (bySwarm.size() > 1) {
      for (var each : bySwarm.values()) {
        context.warn(SafeText.line(BackupSnapshot.shortId(each.id())) + "  " + describe(each));
      }
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "each of these snapshots could be meant; nothing was changed",
          "name one with --snapshot ID");
    }
    return bySwarm.firstEntry().getValue();
  }

  private Subprocess restic(String... words) {
    var all = new ArrayList<>(List.of("restic", "--repo=" + location, "--no-lock", "--no-cache"));
    all.addAll(List.of(words));
    return Subprocess.of(all).onlyEnvironment(environment).timeout(TIMEOUT);
  }

  private static String run(Subprocess restic) {
    var result = restic.run();
    if (!result.isOk()) {
      var why =
          SshOutput.ofRestic(result.stderr()).findFirst().orElse("exit code " + result.code());
      throw new UserError(
          Exit.FAILED,
          "restic cannot read the repository: " + SafeText.line(why),
          result.ending() == ProcessResult.Ending.NOT_RUN ? "install restic on this machine" : "");
    }
    return result.stdout();
  }
}
