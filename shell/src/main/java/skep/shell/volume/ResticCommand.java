package skep.shell.volume;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.common.BackupsApi;
import skep.common.Exit;
import skep.common.StaleReads;
import skep.common.TakenTerminal;
import skep.common.UserError;
import skep.common.Wait;
import skep.health.SafeText;
import skep.model.VolumeBackup.BackupRun;
import skep.project.volume.BackupClient;
import skep.protocol.TransferRequest;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.BackupRequest;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;

/// `skep volume restic`. The leader stores the command as a backup run, so that it never overlaps
/// with the volume's backups. The volume's node then runs restic, and sends only restic's output to
/// this client.
final class ResticCommand {
  private static final int INPUT_BYTES_MAX = 16_000;

  private static final Duration END_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL = Duration.ofMillis(100);

  private ResticCommand() {}

  static Command command() {
    return Command.of("volume restic", "Run restic with a volume's repository, on its node")
        .takes(new Positionals("VOLUME COMMAND [ARG...]", 2, Integer.MAX_VALUE, true))
        .flags(BackupFlags.with())
        .examples(
            "skep volume restic media ls 1a2b3c4d", "skep volume restic data check --read-data")
        .changesProject()
        .runs(ResticCommand::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var options = VolumeRestore.repository(arguments);
    var named = new BackupClient(context, arguments.positional(0));
    var client = options.isEmpty() ? named.planOwner() : named;
    var words = arguments.positionals().stream().skip(1).dropWhile("--"::equals).toList();
    var input = input(context, words);
    var asked = new BackupRequest(options, "", Optional.empty(), words, new TreeMap<>());
    var id = context.send(BackupsApi.restic(client.volume(), asked)).runId();
    Supplier<Optional<BackupRun>> run =
        () -> StaleReads.refused(client::stored).run().filter(it -> it.id().equals(id));
    try {
      var node =
          run.get().orElseThrow(() -> new IOException("its run has ended")).source().nodeId();
      var request = new TransferRequest(node, VolumeBackups.RESTIC, Map.of(VolumeBackups.RUN, id));
      var code = relay(context, request, input);
      // Wait until the leader has recorded the end of the run, so that the next command can start
      // one.
      var _ =
          new Wait(context.pacer(), END_TIMEOUT, POLL)
              .until(context, "", () -> run.get().isEmpty(), () -> Exit.OK);
      if (!code.equals("0")) {
        throw new UserError(Exit.FAILED, "restic exited with code " + code, "");
      }
      return Exit.OK;
    } catch (IOException e) {
      throw BackupClient.failed("cannot run restic", e, "");
    }
  }

  /// Returns restic's standard input. Only `key add` needs any: the new key's password.
  private static String input(CommandContext context, List<String> words) {
    if (!words.containsAll(List.of("key", "add")) || words.contains("--help")) {
      return "";
    }
    var keyboard = context.console().keyboard();
    if (keyboard.isAttended()) {
      return new String(keyboard.secret("New password: "));
    }
    try {
      return new String(
              TakenTerminal.stdin(context.environment()).readNBytes(INPUT_BYTES_MAX), UTF_8)
          .strip();
    } catch (IOException e) {
      throw UserError.unreadable("stdin", e, "");
    }
  }

  /// Returns restic's exit code.
  private static String relay(CommandContext context, TransferRequest request, String input)
      throws IOException {
    var out = context.console().out();
    try (var stream = context.api().transfer(request)) {
      stream.writeText(input + "\n");
      var in = new DataInputStream(stream.in());
      var decoder = UTF_8.newDecoder().onMalformedInput(CodingErrorAction.REPLACE);
      // A chunk can end within a character, whose first bytes then wait for the next chunk.
      var pending = ByteBuffer.allocate(0);
      for (boolean isLast = false; !isLast; ) {
        int length = in.readInt();
        isLast = length <= 0;
        var bytes = in.readNBytes(Math.max(0, length));
        if (context.console().isTerminal()) {
          pending = ByteBuffer.allocate(pending.remaining() + bytes.length).put(pending).put(bytes);
          var text = CharBuffer.allocate(pending.capacity());
          decoder.decode(pending.flip(), text, isLast);
          // File names and contents may contain escape sequences.
          bytes = SafeText.of(text.flip().toString()).getBytes(UTF_8);
        }
        out.writeBytes(bytes);
        if (out.checkError()) {
          // This may cut `check` or `prune` short, so the exit code must not be 0.
          throw new UserError(
              Exit.FAILED,
              "stdout did not take all of restic's output, so its result is unknown",
              "write the output to a file that has room, and read it from there");
        }
      }
      var code = stream.readText();
      stream.readText().lines().map(SafeText::line).forEach(context::warn);
      return code;
    }
  }
}
