package skep.shell.volume;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.health.BackupText;
import skep.health.OldCopy;
import skep.health.SafeText;
import skep.health.StandbyText;
import skep.health.VolumeText;
import skep.model.ModelJson;
import skep.model.Volume;
import skep.project.volume.HomeFence;
import skep.project.volume.VolumeClient;
import skep.protocol.VolumeChanges.HomeChoice;
import skep.protocol.VolumeChanges.VolumeCreation;
import skep.protocol.VolumeChanges.VolumeUpdate;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.flags.Environment;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.text.JsonText;

/// `skep volume ...`: the named volumes of all nodes.
public final class VolumeCommands {
  private static final List<String> FILTERS =
      List.of("dangling", "driver", "label", "name", "node", "service");

  private VolumeCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("volume create", "Create a volume for services")
            .takes(Positionals.one("VOLUME"))
            .flags(
                value("--driver", "-d", "string", "Volume driver (default local)"),
                many("--label", "Set metadata on the volume"),
                value(
                    "--node", "string", "Home of the volume (default: where its first task runs)"),
                many("--opt", "-o", "Set driver options"),
                flag("--scratch", "", "The data may be lost: tasks run on any node"))
            .lacks(
                "--availability --group --limit-bytes --required-bytes --scope --secret --sharing"
                    + " --topology-preferred --topology-required --type")
            .examples("skep volume create --node n2 pgdata", "skep volume create --scratch cache")
            .dryRun()
            .runs(VolumeCommands::runCreate),
        Command.of("volume home", "Choose the node whose copy is a volume's data")
            .takes(new Positionals("VOLUME NODE", 2, 2, false))
            .flags(
                Confirmation.confirm("volume"),
                flag(
                    "--empty", "", "Start without the data on a node that has no copy; asks first"),
                value("--service", "string", "Whose home changes, if the volume has several"),
                Confirmation.YES_EXCEPT_DATA)
            .examples("skep volume home pgdata n2", "skep volume home pgdata n3 --empty")
            .dryRun()
            .changesProject()
            .runs(VolumeCommands::runHome),
        Command.of("volume inspect", "Display one or more volumes with their copies on all nodes")
            .takes(Positionals.some("VOLUME [VOLUME...]"))
            .flags(OutputFlags.INSPECT_FORMAT, OutputFlags.PRETTY)
            .examples("skep volume inspect --pretty pgdata")
            .reads()
            .runs(VolumeCommands::runInspect),
        Command.of("volume ls", "List the named volumes of all nodes")
            .flags(
                OutputFlags.FILTER,
                OutputFlags.FORMAT,
                flag("--quiet", "-q", "Only display volume names"))
            .lacks("--cluster!")
            .examples("skep volume ls", "skep volume ls --filter node=n2")
            .reads()
            .runs(VolumeCommands::runLs),
        MoveCommands.mv(),
        OldCopiesCommand.command(),
        MoveCommands.promote(),
        Command.of("volume prune", "Delete the copies that were set aside; asks first")
            .takes(Positionals.any("[VOLUME...]"))
            .flags(
                value(
                    "--copy",
                    "NODE|ID",
                    "Only this old copy of one volume; see `volume old-copies`"),
                flag("--diverged", "", "Also the diverged data of the named volumes"),
                flag("--force", "-f", "The same as --yes").situational(),
                Confirmation.YES)
            .lacks("--all! --filter")
            .examples("skep volume prune --dry-run", "skep volume prune pgdata")
            .dryRun()
            .runs(VolumeDeletion::prune),
        Command.of(
                "volume rm", "Delete one or more volumes and their data on all nodes; asks first")
            .takes(Positionals.some("VOLUME [VOLUME...]"))
            .flags(
                Confirmation.confirm("volume"),
                flag("--force", "-f", "Do not error if the volume does not exist").situational(),
                value(
                    "--node", "string", "Delete only this node's copy, which must not be the home"),
                Confirmation.YES)
            .examples("skep volume rm pgdata", "skep volume rm --node n3 --confirm pgdata pgdata")
            .dryRunEach()
            .runs(VolumeDeletion::remove),
        Command.of(
                "volume update",
                "Keep a standby copy of a volume, change its labels, or mark it as scratch")
            .takes(Positionals.one("VOLUME"))
            .flags(
                many("--label-add", "Add or update a label (key=value)"),
                many("--label-rm", "Remove a label"),
                value(
                    "--max-pause",
                    "duration",
                    "Longest freeze of its containers for a copy (default 5s)"),
                flag(
                    "--scratch",
                    "",
                    "The data may be lost: tasks run on any node; undo with =false"),
                value(
                    "--standby",
                    "interval",
                    "Keep a copy on another node, renewed this often; or off"))
            .lacks("--availability")
            .examples(
                "skep volume update --standby 5m pgdata",
                "skep volume update --scratch cache",
                "skep volume update --label-add backup=daily pgdata")
            .dryRun()
            .changesProject()
            .runs(VolumeCommands::runUpdate));
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var client = new VolumeClient(context);
    var volumes = context.get(VolumesApi.matching(OutputFlags.filters(arguments, FILTERS)));
    boolean isQuiet = arguments.isOn("--quiet");
    boolean isForPerson = OutputFlags.isScreen(context.console(), arguments);
    var listing =
        Listing.of(isQuiet ? volumes : client.withSizes(volumes))
            .column("Name", VolumeInfo::name)
            .column("Type", volume -> volume.type().wire())
            .column("Home", VolumeText::homes)
            .column("Size", VolumeText::size)
            .column("UsedBy", volume -> String.join(", ", volume.services()))
            .column("State", VolumeText::state)
            .column("OtherCopies", isForPerson ? VolumeText::shownCopies : VolumeText::otherCopies)
            .column("Standby", volume -> StandbyText.brief(volume, context.pacer().now()))
            .column("LastBackup", volume -> BackupText.last(volume, context.pacer().now()))
            .column("Verified", volume -> BackupText.verified(volume, context.pacer().now()))
            .wide("Driver", VolumeInfo::driver)
            .wide("Labels", volume -> VolumeText.pairs(volume.labels()))
            .wide("Problem", VolumeInfo::problem)
            .bytes("SizeBytes", VolumeText::sizeBytes)
            .time("StandbyAt", volume -> volume.standby().flatMap(it -> it.asOf()))
            .time(
                "LastBackupAt",
                volume -> volume.backup().flatMap(it -> it.last()).flatMap(it -> it.takenAt()))
            .time(
                "VerifiedAt",
                volume ->
                    volume.backup().flatMap(it -> it.verification()).flatMap(it -> it.passedAt()));
    OutputFlags.list(context, arguments, listing);
    if (!isQuiet && !arguments.has("--format")) {
      client.warn(volumes.stream().flatMap(volume -> VolumeText.warning(volume).stream()).toList());
      client.warn(
          volumes.stream()
              .filter(StandbyText::isFirstOfGroup)
              .flatMap(volume -> StandbyText.trouble(volume, context.pacer().now()).stream())
              .toList());
      var now = context.pacer().now();
      client.warn(
          volumes.stream()
              .flatMap(it -> BackupText.problems(it, now).stream())
              .map(problem ->
                  SafeText.line(problem.text()) + (problem.isError() ? "" : "; " + problem.fix()))
              .toList());
    }
    return Exit.OK;
  }

  private static Exit runInspect(CommandContext context, Arguments arguments) {
    return OutputFlags.inspect(
        context,
        arguments,
        VolumeInfo.class,
        name -> JsonText.read(ModelJson.write(new VolumeClient(context).getWithSizes(name))),
        document -> {
          var volume = ModelJson.read(VolumeInfo.class, JsonText.write(document));
          return VolumeText.description(
                  volume, new VolumeClient(context).advice(volume), context.pacer().now())
              .stream()
              .map(line -> SafeText.line(line) + "\n")
              .collect(Collectors.joining());
        });
  }

  private static Exit runCreate(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    var creation =
        new VolumeCreation(
            name,
            arguments.text("--driver"),
            new TreeMap<>(Environment.toMap(arguments.texts("--opt"))),
            labels(arguments, "--label"),
            arguments.text("--node"));
    context.send(VolumesApi.create(creation));
    context.line(name);
    return Exit.OK;
  }

  private static SortedMap<String, String> labels(Arguments arguments, String flag) {
    var labels = new TreeMap<>(Environment.toMap(arguments.texts(flag)));
    if (arguments.has("--scratch")) {
      labels.put(Volume.SCRATCH_LABEL, arguments.text("--scratch"));
    }
    return labels;
  }

  private static Exit runUpdate(CommandContext context, Arguments arguments) {
    var labels = labels(arguments, "--label-add");
    labels.putAll(StandbyFlags.labels(arguments));
    var update = new VolumeUpdate(labels, arguments.texts("--label-rm"));
    if (update.addLabels().isEmpty() && update.removeLabels().isEmpty()) {
      throw UserError.usage(
          "nothing to update", "use --standby, --scratch, --label-add or --label-rm");
    }
    var client = new VolumeClient(context);
    var volume = client.get(arguments.positional(0));
    var name = volume.name();
    for (var key : update.removeLabels()) {
      if (!volume.labels().containsKey(key)) {
        throw new UserError(
            Exit.FAILED,
            "volume %s has no label %s".formatted(name, key),
            "see `skep volume inspect %s`".formatted(name));
      }
    }
    context.send(VolumesApi.update(name, update));
    if (!volume.copies(CopyRole.HOME).isEmpty() && client.get(name).type() == VolumeType.SCRATCH) {
      client.warn(
          List.of(
              "volume %s has no home now: a task that moves starts without its data"
                  .formatted(name)));
    }
    StandbyFlags.report(context, arguments, name);
    context.line(name);
    return Exit.OK;
  }

  private static Exit runHome(CommandContext context, Arguments arguments) {
    var client = new VolumeClient(context);
    var volume = client.getWithSizes(arguments.positional(0));
    var name = volume.name();
    var node = client.node(arguments.positional(1));
    var copy = volume.copyOn(node.id()).filter(CopyInfo::exists);
    boolean hasEmptyCopy =
        copy.flatMap(CopyInfo::sizeBytes).filter(bytes -> bytes == 0).isPresent();
    boolean mayBeEmpty = arguments.isOn("--empty");
    if (mayBeEmpty && copy.isPresent() && !hasEmptyCopy) {
      throw new UserError(
          Exit.CONFLICT,
          "%s has a copy of volume %s, so it would not start empty; nothing was changed"
              .formatted(node.name(), name),
          "leave out --empty to continue from that copy, or choose another node");
    }
    var choice =
        VolumesApi.chooseHome(
            name, new HomeChoice(node.id(), arguments.text("--service"), mayBeEmpty));
    boolean isInUse =
        volume.problem().isEmpty() && copy.filter(own -> own.role() == CopyRole.HOME).isPresent();
    boolean startsEmpty = mayBeEmpty || (hasEmptyCopy && !isInUse);
    var left = new ArrayList<>(volume.copies(CopyRole.HOME));
    // A node that is away may have written since its last report.
    left.removeIf(home ->
        home.nodeId().equals(node.id())
            || (!home.exists() && OldCopy.isConnected(home.nodeState())));
    if (startsEmpty || !left.isEmpty()) {
      // A refusal comes before the question.
      context.send(choice.dryRun());
    }
    var now = context.pacer().now();
    if (startsEmpty) {
      var others = new ArrayList<String>();
      volume.copies().forEach(each -> others.add(VolumeText.copy(each, now)));
      volume
          .standby()
          .filter(standby -> mayBeEmpty && standby.asOf().isPresent())
          .ifPresent(standby ->
              others.add(
                  "%s: standby copy, %s old"
                      .formatted(
                          standby.node(), StandbyText.age(standby.asOf().orElseThrow(), now))));
      context.warn(
          "Volume %s starts EMPTY on %s.".formatted(name, node.name())
              + (others.isEmpty() ? "" : " Other copies are set aside, not deleted:"));
      others.forEach(each -> context.warn("    " + each));
    }
    for (var home : left) {
      context.warn(
          "LOST: the writes that only its home has (%s). That data is set aside.\nWhile %s is up, `skep volume mv %s %s` takes the data along."
              .formatted(VolumeText.copy(home, now), home.node(), name, node.name()));
    }
    var service = arguments.text("--service");
    var fence =
        new HomeFence(
            context,
            List.of(name),
            (known, home) -> !home.nodeId().equals(node.id()) && isGivenUp(known, home, service));
    if (startsEmpty || !left.isEmpty()) {
      fence.announce();
      Confirmation.byName(context, arguments, "volume", name);
    }
    fence.send(choice);
    context.line("%s has its home on %s".formatted(name, node.name()));
    client.reportOldCopies(List.of(name));
    return Exit.OK;
  }

  /// Returns whether no task stays at a home that `volume home` leaves. With several homes, or with
  /// `--service`, the other services keep their home, and must keep running there.
  private static boolean isGivenUp(VolumeInfo volume, CopyInfo home, String service) {
    return (service.isEmpty() && volume.copies(CopyRole.HOME).size() == 1)
        || home.tasks().stream()
            .allMatch(task -> task.replaceFirst("\\.\\d+$", "").equals(service));
  }
}
