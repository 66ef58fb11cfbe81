package skep.shell.swarm;

import static skep.shell.command.Command.Option.value;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.base.ProcessDirectory;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.model.Limits;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.backup.BackupException;
import skep.protocol.backup.BackupFile;
import skep.protocol.backup.BackupSecret;
import skep.protocol.model.Backup;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.HumanTime;
import skep.shell.volume.BackupFlags;
import skep.spec.BackupOptions;
import skep.text.ByteSize;

/// `skep swarm backup` and `skep swarm restore`. Sealing and opening is done here, so that the
/// daemon never has the passphrase and nothing secret is on a command line.
public final class BackupCommands {
  private static final Option PASSPHRASE_FILE =
      value("--passphrase-file", "FILE", "Take the passphrase from the first line of a file");
  private static final Option KEY_FILE =
      value("--key-file", "FILE", "Use the content of a file (32 bytes or more) as the key");
  private static final Duration FRESH = Duration.ofSeconds(5);
  private static final long FILE_BYTES_MAX = Limits.restoreBytesMax(Long.MAX_VALUE);

  private static final List<String> PLAN_FLAGS =
      Stream.concat(
              BackupOptions.REPOSITORY_NAMES.stream(), Stream.of("schedule", "timezone", "keep"))
          .toList();

  private BackupCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of(
                "swarm backup",
                "Write the whole state of the swarm to a sealed file or a repository")
            .takes(new Positionals("[FILE|-]", 0, 1, false))
            .flags(
                BackupFlags.with(
                    KEY_FILE,
                    PASSPHRASE_FILE,
                    value(
                        "--keep",
                        "RULES",
                        "Scheduled backups to keep, such as daily=7 (default: all)"),
                    Option.flag(
                        "--resume-retention",
                        "",
                        "Accept that the state has shrunk, and let --keep remove snapshots again"),
                    value(
                        "--schedule", "CRON", "Back up at these times, and not now; off ends that"),
                    value("--timezone", "string", "Time zone of the schedule (default UTC)")))
            .examples(
                "skep swarm backup swarm.backup",
                "skep swarm backup --key-file backup.key swarm.backup",
                "skep swarm backup --repo /mnt/backups --password-secret pw --schedule @daily")
            .runs(BackupCommands::runBackup),
        Command.of(
                "swarm restore",
                "Bring a swarm back on this host from a backup, with this host as its only manager")
            .takes(new Positionals("[FILE]", 0, 1, false))
            .flags(
                value(
                    "--advertise-addr",
                    "string",
                    "Advertised address (format: <ip|interface>[:port])"),
                KEY_FILE,
                value(
                    "--listen-addr",
                    "node-addr",
                    "Listen address (format: <ip|interface>[:port], default 0.0.0.0:2377)"),
                SwarmCommands.NO_SERVICE,
                PASSPHRASE_FILE,
                value(
                    "--repo",
                    "string",
                    "restic repository, in place of FILE; the passphrase is its password"),
                value("--snapshot", "ID", "Snapshot of the repository (default: the newest)"))
            .examples("skep swarm restore swarm.backup", "skep swarm restore --repo /mnt/backups")
            .dryRun()
            .runs(BackupCommands::runRestore));
  }

  private static Exit runBackup(CommandContext context, Arguments arguments) {
    if (arguments.positionals().isEmpty()) {
      BackupFlags.refuse(arguments, List.of("key-file", "passphrase-file"), "without a FILE");
      if (arguments.isOn("--resume-retention")) {
        BackupFlags.refuse(arguments, PLAN_FLAGS, "with --resume-retention");
        return new RepositoryPlan(context).resumeRetention();
      }
      return new RepositoryPlan(context).run(BackupFlags.given(arguments, PLAN_FLAGS));
    }
    BackupFlags.refuse(arguments, PLAN_FLAGS, "with a FILE");
    BackupFlags.refuse(arguments, List.of("resume-retention"), "with a FILE");
    var target = arguments.positional(0);
    boolean isStream = target.equals("-");
    if (isStream && context.console().isTerminal()) {
      throw UserError.usage(
          "a backup cannot be written to a terminal", "name a file, or send it to a pipe");
    }
    if (!isStream && Files.exists(Path.of(target))) {
      throw exists(target);
    }
    var secret = secret(context, arguments, true);
    var backup = context.get(ManagersApi.backup());
    var sealed = BackupFile.seal(backup, secret, new SecureRandom());
    if (isStream) {
      context.console().out().writeBytes(sealed);
    } else {
      write(Path.of(target), sealed);
      context.line(
          "Backup of swarm %s at revision %d, epoch %d, in %s (%s)."
              .formatted(
                  backup.clusterName(),
                  backup.revision(),
                  backup.epoch().number(),
                  target,
                  ByteSize.format(sealed.length)));
    }
    warnOfAge(context, backup);
    // The host of the restore is unknown, so the smallest limit counts.
    BackupFile.sizeWarning(backup, 0).ifPresent(text -> context.warn("WARNING: " + text));
    return Exit.OK;
  }

  private static void warnOfAge(CommandContext context, Backup backup) {
    var age = Duration.between(backup.asOf(), backup.takenAt());
    if (!backup.isLinearizable() && age.compareTo(FRESH) > 0) {
      context.warn(
          "WARNING: %s has no leader or is behind: its data was last known to be up to date %s ago, at %s."
                  .formatted(backup.source(), HumanTime.of(age), backup.asOf())
              + " Later changes are not in this backup.");
    }
  }

  private static void write(Path file, byte[] bytes) {
    FileAttribute<?> ownerOnly =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    try (var channel =
        Files.newByteChannel(
            file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), ownerOnly)) {
      try (var out = Channels.newOutputStream(channel)) {
        out.write(bytes);
        AtomicFile.sync(file);
        AtomicFile.sync(ProcessDirectory.absolute(file).resolveSibling("."));
      } catch (IOException e) {
        // a part of a backup is none, and would be in the way of the next one
        Files.deleteIfExists(file);
        throw e;
      }
    } catch (FileAlreadyExistsException e) {
      throw exists(file.toString());
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "cannot write %s: %s".formatted(file, FileTrouble.reason(e)), "");
    }
  }

  private static UserError exists(String file) {
    return new UserError(
        Exit.CONFLICT, file + " exists already", "name another file, or move that one away");
  }

  private static Exit runRestore(CommandContext context, Arguments arguments) {
    var backup =
        arguments.has("--repo") ? fromRepository(context, arguments) : fromFile(context, arguments);
    var starter = SwarmCommands.starter(context, arguments);
    var listen = arguments.text("--listen-addr");
    var request =
        new RestoreRequest(
            listen.isEmpty() ? "0.0.0.0:2377" : listen, arguments.text("--advertise-addr"), backup);
    var restored = starter.enterSwarm(() -> context.send(ManagersApi.restore(request)));
    context.line(
        """
        Swarm %s restored to revision %d of %s: it goes on in epoch %d with this node (%s) as its only manager.

        Its other nodes are Down until they come back. Next: bring them back with their volumes, from a \
        machine that reaches all hosts over SSH, this one too:

            skep bootstrap apply

        'skep node rm' removes the nodes that are gone for good.\
        """
            .formatted(
                backup.clusterName(),
                backup.revision(),
                backup.takenAt(),
                restored.epoch().number(),
                restored.id()));
    starter.startAtBoot(true);
    return Exit.OK;
  }

  private static Backup fromFile(CommandContext context, Arguments arguments) {
    if (arguments.positionals().isEmpty()) {
      throw UserError.usage("which backup?", "name a FILE, or a repository with --repo");
    }
    BackupFlags.refuse(arguments, List.of("snapshot"), "with a FILE");
    var file = arguments.positional(0);
    return opened(file, read(file), secret(context, arguments, false));
  }

  private static Backup fromRepository(CommandContext context, Arguments arguments) {
    if (!arguments.positionals().isEmpty() || arguments.has("--key-file")) {
      throw UserError.usage("--repo cannot be used with a FILE or --key-file", "");
    }
    // As restic does, and unlike for a file, all lines count.
    var password =
        arguments.has("--passphrase-file")
            ? new String(read(arguments.text("--passphrase-file")), StandardCharsets.UTF_8)
            : new String(asked(context, false));
    if (password.isBlank() || password.contains("\0")) {
      throw UserError.usage("the repository's password is empty or not a text", "");
    }
    var restic = new LocalRestic(context, arguments.text("--repo"), password);
    var bytes = restic.read(arguments.text("--snapshot"));
    return opened("the snapshot", bytes, BackupSecret.ofRepository(password));
  }

  private static Backup opened(String file, byte[] bytes, BackupSecret secret) {
    try {
      return BackupFile.open(bytes, secret);
    } catch (BackupException e) {
      throw new UserError(
          Exit.FAILED, "%s cannot be restored: %s".formatted(file, e.getMessage()), "");
    }
  }

  /// @param isNew whether a mistyped passphrase would lock the file for ever
  private static BackupSecret secret(CommandContext context, Arguments arguments, boolean isNew) {
    if (arguments.has("--passphrase-file") && arguments.has("--key-file")) {
      throw UserError.usage("--passphrase-file and --key-file exclude each other", "");
    }
    try {
      if (arguments.has("--key-file")) {
        return BackupSecret.keyFile(read(arguments.text("--key-file")));
      }
      if (arguments.has("--passphrase-file")) {
        return BackupSecret.passphrase(firstLine(read(arguments.text("--passphrase-file"))));
      }
      return BackupSecret.passphrase(asked(context, isNew));
    } catch (IllegalArgumentException e) {
      throw UserError.usage(String.valueOf(e.getMessage()), "");
    }
  }

  private static char[] firstLine(byte[] content) {
    return new String(content, StandardCharsets.UTF_8).lines().findFirst().orElse("").toCharArray();
  }

  private static char[] asked(CommandContext context, boolean isNew) {
    var keyboard = context.console().keyboard();
    if (!keyboard.isAttended()) {
      throw UserError.usage(
          "a passphrase is needed, and there is no terminal to ask on",
          "use --passphrase-file FILE or --key-file FILE");
    }
    context.console().out().flush();
    var typed = keyboard.secret("Passphrase: ");
    if (isNew && !Arrays.equals(typed, keyboard.secret("Again: "))) {
      throw UserError.usage("the two passphrases differ", "");
    }
    return typed;
  }

  private static byte[] read(String file) {
    try {
      if (Files.size(Path.of(file)) > FILE_BYTES_MAX) {
        throw new UserError(Exit.FAILED, file + " is too long", "");
      }
      return Files.readAllBytes(Path.of(file));
    } catch (NoSuchFileException e) {
      throw new UserError(Exit.NOT_FOUND, "there is no file " + file, "");
    } catch (IOException e) {
      throw UserError.unreadable(file, e, "");
    }
  }
}
