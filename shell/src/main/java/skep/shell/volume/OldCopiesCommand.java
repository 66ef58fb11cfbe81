package skep.shell.volume;

import java.util.List;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.health.OldCopy;
import skep.health.ProblemKind;
import skep.health.Remedy;
import skep.health.SafeText;
import skep.health.problems.SwarmData;
import skep.project.volume.VolumeClient;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.text.ByteSize;

/// `skep volume old-copies`: lists every [OldCopy], with the commands that save, use and delete it.
final class OldCopiesCommand {
  private OldCopiesCommand() {}

  static Command command() {
    return Command.of(
            "volume old-copies",
            "List the old data that skep has kept, and how to save, use or delete it")
        .takes(Positionals.any("[VOLUME...]"))
        .flags(OutputFlags.FORMAT)
        .examples("skep volume old-copies", "skep volume old-copies pgdata")
        .reads()
        .runs(OldCopiesCommand::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var client = new VolumeClient(context);
    var names = arguments.positionals();
    var volumes =
        names.isEmpty() ? client.all() : names.stream().distinct().map(client::get).toList();
    var withCopies = volumes.stream().filter(it -> !OldCopy.of(it).isEmpty()).toList();
    var copies = new SwarmData(client.withSizes(withCopies), List.of(), List.of()).oldCopies();
    var now = context.pacer().now();
    OutputFlags.list(
        context,
        arguments,
        Listing.of(copies)
            .column("Volume", OldCopy::volume)
            .column("Copy", OldCopy::id)
            .column("Node", OldCopy::node)
            .column("Kind", copy -> copy.kind().word())
            .column("OnlyWrites", copy -> copy.mayHoldOnlyWrites() ? "possibly" : "no")
            .column("LastWrite", copy -> copy.lastWrite(now))
            .column("Size", copy -> copy.sizeBytes().map(ByteSize::format).orElse(""))
            .wide("Save", copy -> copy.save().command())
            .wide("Use", copy -> copy.use().map(Remedy::command).orElse(""))
            .wide("Delete", copy -> copy.delete().command())
            .bool("MayHoldOnlyWrites", OldCopy::mayHoldOnlyWrites)
            .bool("Reachable", OldCopy::isReachable)
            .time("LastWriteAt", OldCopy::asOf)
            .time("SetAsideAt", OldCopy::since)
            .bytes("SizeBytes", OldCopy::sizeBytes));
    if (!arguments.has("--format")) {
      for (var copy : copies) {
        context.line("");
        copy.description().forEach(line -> context.line(SafeText.line(line)));
      }
    }
    // The swarm cannot list the volumes of a host that has left it.
    context.get(ManagersApi.status()).problems().stream()
        .filter(problem -> ProblemKind.of(problem.kind()) == ProblemKind.WRITES_LEFT_BEHIND)
        .forEach(problem -> client.warn(List.of(problem.text() + "; see `skep doctor`")));
    return Exit.OK;
  }
}
