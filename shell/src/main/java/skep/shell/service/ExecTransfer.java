package skep.shell.service;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.PrintStream;
import java.util.Map;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError.PassedOnExit;
import skep.common.UsersApi;
import skep.model.ModelJson;
import skep.protocol.ExecChannel;
import skep.protocol.ExecChannel.Packet;
import skep.protocol.ExecSpec;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferStream;
import skep.shell.command.CommandContext;
import skep.shell.service.ServiceExec.ExecInput;
import skep.shell.terminal.RawTerminal;
import skep.text.Failures;

/// A command's bytes over a transfer. Each method returns empty if the node does not take the
/// transfer or has not held the output; nothing has been started or printed then.
final class ExecTransfer {
  private ExecTransfer() {}

  /// Runs a command in the task's container.
  static Optional<Exit> exec(CommandContext context, TaskTarget task, ExecSpec spec) {
    return open(context, task, TaskTransfers.EXEC)
        .flatMap(
            stream -> join(context, stream, ModelJson.write(spec), spec.hasInput(), spec.isTty()));
  }

  /// Connects to the task's own process.
  static Optional<Exit> attach(
      CommandContext context, TaskTarget task, boolean hasInput, boolean isTty) {
    return open(context, task, TaskTransfers.OUTPUT)
        .flatMap(stream -> join(context, stream, "", hasInput, isTty));
  }

  /// @param opening what the node expects first; empty: nothing
  private static Optional<Exit> join(
      CommandContext context,
      TransferStream stream,
      String opening,
      boolean hasInput,
      boolean isTty) {
    var terminal =
        isTty && hasInput ? ExecInput.rawTerminal(context) : Optional.<RawTerminal>empty();
    var channel = new ExecChannel(stream);
    try (stream;
        var input =
            new ExecInput(
                context.console().keyboard().input(),
                (bytes, _, isEnd) ->
                    send(
                        channel,
                        new Packet(isEnd ? ExecChannel.INPUT_END : ExecChannel.INPUT, bytes)),
                size ->
                    send(
                        channel, Packet.ofNumbers(ExecChannel.RESIZE, size.rows(), size.columns())),
                isTty && hasInput,
                ExecChannel.PAYLOAD_BYTES_MAX,
                why -> {
                  context.warn(why);
                  stream.close();
                })) {
      if (!opening.isEmpty()) {
        stream.writeText(opening);
      }
      input.start(hasInput, isTty);
      return print(context, channel, input);
    } catch (IOException e) {
      return Optional.of(failed(context, e));
    } finally {
      terminal.ifPresent(RawTerminal::close);
    }
  }

  private static Optional<TransferStream> open(
      CommandContext context, TaskTarget task, String kind) {
    try {
      return Optional.of(task.open(context, kind, Map.of()));
    } catch (ApiException e) {
      if (e.kind().filter("FORBIDDEN"::equals).isPresent()) {
        throw e;
      }
      // The request through the leader either works, or reports the cause.
      return Optional.empty();
    }
  }

  private static boolean send(ExecChannel channel, Packet packet) {
    try {
      channel.send(packet);
      return true;
    } catch (IOException _) {
      return false; // the output reports it
    }
  }

  private static Optional<Exit> print(CommandContext context, ExecChannel channel, ExecInput input)
      throws IOException {
    var console = context.console();
    // An error means that the reader has gone, as with `| head`.
    while (!console.out().checkError()) {
      var packet = channel.read();
      switch (packet.type()) {
        case ExecChannel.STDOUT -> write(console.out(), packet);
        case ExecChannel.STDERR -> write(console.err(), packet);
        case ExecChannel.NOT_ATTACHED -> {
          return Optional.empty();
        }
        case ExecChannel.EXIT -> {
          if (packet.number(0) != 0) {
            throw new PassedOnExit(packet.number(0));
          }
          return Optional.of(Exit.OK);
        }
        default -> {} // of a later version
      }
    }
    return Optional.of(input.exitWithoutReader());
  }

  private static void write(PrintStream to, Packet packet) {
    to.write(packet.payload(), 0, packet.payload().length);
    to.flush();
  }

  private static Exit failed(CommandContext context, IOException e) {
    if (e instanceof InterruptedIOException) {
      return Exit.INTERRUPTED;
    }
    requireKey(context);
    throw ServiceExec.lost(Failures.message(e));
  }

  /// A revoked key ends a transfer like a broken connection.
  private static void requireKey(CommandContext context) {
    try {
      var _ = context.get(UsersApi.caller());
    } catch (ApiException e) {
      if (e.status() == 401) {
        throw e;
      }
    } catch (UnreachableException _) {
      // The lost connection is the cause.
    }
  }
}
