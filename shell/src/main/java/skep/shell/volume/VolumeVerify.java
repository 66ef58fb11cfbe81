package skep.shell.volume;

import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.BackupsApi;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.BackupText;
import skep.health.SafeText;
import skep.model.BackupPlan;
import skep.model.BackupVerification;
import skep.project.volume.BackupClient;
import skep.protocol.VolumeBackups.BackupRequest;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.spec.BackupOptions;

/// `skep volume verify`.
final class VolumeVerify {

  private VolumeVerify() {}

  static Command command() {
    return Command.of(
            "volume verify", "Restore the newest snapshot into scratch space and check it")
        .takes(Positionals.one("VOLUME"))
        .flags(
            BackupFlags.with(
                value(
                    "--command",
                    "string",
                    "Check the data with this shell command, in a container of the service's image"),
                value(
                    "--schedule",
                    "CRON",
                    "Verify at these times, in the time zone of the backups, and not now; off ends that"),
                value("--service", "string", "Whose data or image, if there are several"),
                value("--timeout", "duration", "Give up the command after this time (default 1h)")))
        .examples(
            "skep volume verify pgdata",
            "skep volume verify --command 'test -s /data/app.db' --schedule @weekly data")
        .changesProject()
        .runs(VolumeVerify::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var client = new BackupClient(context, arguments.positional(0));
    var options = new TreeMap<String, String>();
    BackupFlags.given(arguments, List.of("command", "schedule", "timeout"))
        .forEach((name, value) -> options.put("verify-" + name, value));
    BackupFlags.read(options, BackupOptions::verifyPlan);
    if (arguments.has("--schedule")) {
      return schedule(client, arguments, options);
    }
    options.putAll(VolumeRestore.repository(arguments));
    options.putAll(BackupFlags.given(arguments, List.of("service")));
    client.stored();
    verify(client, options);
    return Exit.OK;
  }

  /// Makes one verification, and prints its result.
  ///
  /// @param options in place of those of the volume's plan
  static void verify(BackupClient client, SortedMap<String, String> options) {
    var context = client.context();
    var owner = options.containsKey("repo") ? client : client.planOwner();
    var result =
        new BackupWait(owner, "verification")
            .run(
                BackupsApi.verify(owner.volume(), BackupRequest.of(options, "")),
                stored -> stored.verification().flatMap(BackupVerification::lastResult));
    if (!result.error().isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "the backup of volume %s failed verification: %s"
              .formatted(client.volume(), SafeText.line(result.error())),
          "");
    }
    context.line(
        "verified %s, taken %s"
            .formatted(
                BackupText.summary(result),
                BackupText.ago(result.takenAt().orElseThrow(), context.pacer().now())));
  }

  private static Exit schedule(
      BackupClient client, Arguments arguments, SortedMap<String, String> options) {
    var ofPlan = new ArrayList<>(BackupOptions.REPOSITORY_NAMES);
    ofPlan.add("service");
    BackupFlags.refuse(arguments, ofPlan, "with --schedule, which follows the backup plan");
    boolean isOff = arguments.text("--schedule").equals("off");
    if (isOff) {
      BackupFlags.refuse(arguments, List.of("command", "timeout"), "with --schedule off");
    }
    client.stored();
    var context = client.context();
    var owner = client.planOwner();
    var request = BackupRequest.of(isOff ? new TreeMap<>() : options, "");
    context.send(BackupsApi.planVerification(owner.volume(), request));
    var stored = owner.stored();
    var next = stored.verification().flatMap(BackupVerification::nextRun);
    var how = stored.plan().flatMap(BackupPlan::verify).map(plan -> BackupText.plan(plan, next));
    context.line(
        "the backups of %s are verified %s".formatted(owner.volume(), how.orElse("on request")));
    if (!isOff) {
      context.warn("Try it now with `skep volume verify %s`.".formatted(owner.volume()));
    }
    return Exit.OK;
  }
}
