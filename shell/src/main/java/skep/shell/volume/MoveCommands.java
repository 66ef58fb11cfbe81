package skep.shell.volume;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import skep.common.ApiWrite;
import skep.common.Exit;
import skep.common.MovesApi;
import skep.common.UserError;
import skep.health.DivergedText;
import skep.health.StandbyText;
import skep.model.ModelJson;
import skep.model.VolumeMove;
import skep.project.volume.HomeFence;
import skep.project.volume.MoveWait;
import skep.project.volume.VolumeClient;
import skep.protocol.VolumeChanges.InstallOrder;
import skep.protocol.VolumeChanges.MoveOrder;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;

/// `skep volume mv` and `skep volume promote`. Both only begin a move and watch it.
final class MoveCommands {
  private static final Option DETACH = flag("--detach", "-d", "Exit at once; the work goes on");
  private static final Option FORMAT = value("--format", "string", "Print the result as json");
  private static final Option FROM =
      value("--from", "string", "Node of the old home, if the volume has several");
  private static final Option TIMEOUT =
      value(
          "--timeout",
          "duration",
          "Longest wait; then exit code 5, the work goes on (default 24h)");

  private MoveCommands() {}

  static Command mv() {
    return Command.of("volume mv", "Move a volume and its services to another node")
        .takes(new Positionals("VOLUME [NODE]", 1, 2, false))
        .flags(flag("--cancel", "", "Give up the running move"), DETACH, FORMAT, FROM, TIMEOUT)
        .examples("skep volume mv pgdata n3", "skep volume mv --cancel pgdata")
        .dryRun()
        .changesProject()
        .runs(MoveCommands::runMove);
  }

  static Command promote() {
    return Command.of("volume promote", "Continue from a volume's standby copy; asks first")
        .takes(Positionals.one("VOLUME"))
        .flags(
            Confirmation.confirm("volume"),
            value(
                "--copy",
                "string",
                "Go back to an old copy, by the id that `volume old-copies` lists"),
            DETACH,
            FORMAT,
            FROM,
            TIMEOUT,
            Confirmation.YES_EXCEPT_DATA)
        .examples("skep volume promote pgdata")
        .dryRun()
        .changesProject()
        .runs(MoveCommands::runPromote);
  }

  private static Exit runMove(CommandContext context, Arguments arguments) {
    check(arguments);
    var client = new VolumeClient(context);
    var volume = client.get(arguments.positional(0));
    var name = volume.name();
    boolean hasNode = arguments.positionals().size() > 1;
    if (arguments.isOn("--cancel")) {
      if (hasNode) {
        throw UserError.usage(
            "--cancel takes no node", "run `skep volume mv --cancel " + name + "`");
      }
      var move = context.send(MovesApi.cancel(name));
      return print(
          context,
          arguments,
          move,
          "the %s of %s is cancelled".formatted(move.cause().wire(), move.name()));
    }
    var node = hasNode ? client.node(arguments.positional(1)).id() : "";
    // The first command may have lost its terminal, and its move has ended since.
    var done =
        volume
            .move()
            .filter(move ->
                move.phase() == VolumeMove.MovePhase.DONE && move.target().nodeId().equals(node))
            .filter(_ ->
                volume.copies(CopyRole.HOME).stream().allMatch(home -> home.nodeId().equals(node)));
    if (done.isPresent() && !arguments.isOn("--dry-run")) {
      return finish(context, arguments, done.get());
    }
    var order = new MoveOrder(node, arguments.text("--from"), List.of());
    return finish(context, arguments, context.send(MovesApi.move(name, order)));
  }

  private static Exit runPromote(CommandContext context, Arguments arguments) {
    check(arguments);
    var volume = new VolumeClient(context).get(arguments.positional(0));
    if (arguments.has("--copy")) {
      return goBack(context, arguments, volume);
    }
    var order = new MoveOrder("", arguments.text("--from"), List.of());
    var promotion = MovesApi.promote(volume.name(), order);
    if (StandbyText.runningMove(volume).isPresent()) {
      return finish(context, arguments, context.send(promotion));
    }
    // A refusal comes before the question.
    var plan = context.get(MovesApi.planPromotion(volume.name(), order));
    warnOfLoss(context, volume, plan);
    var fence =
        new HomeFence(
            context, plan.volumes().keySet(), (_, home) -> home.nodeId().equals(plan.sourceId()));
    return confirmAndSwitch(context, arguments, volume, fence, promotion);
  }

  private static Exit confirmAndSwitch(
      CommandContext context,
      Arguments arguments,
      VolumeInfo volume,
      HomeFence fence,
      ApiWrite<VolumeMove> request) {
    fence.announce();
    Confirmation.byName(context, arguments, "volume", volume.name());
    var begun = fence.send(request);
    return fence.await(() -> finish(context, arguments, begun));
  }

  private static void warnOfLoss(CommandContext context, VolumeInfo volume, VolumeMove plan) {
    if (volume.newerCopy().isPresent() && !StandbyText.isLost(volume)) {
      context.warn(DivergedText.wentBack(volume.name(), volume.newerCopy().get()));
      context.warn(
          "Volume %s continues from that copy. The data on %s is kept until you run `skep volume prune --diverged %s`."
              .formatted(
                  plan.name(), plan.sourceName(), String.join(" ", plan.volumes().keySet())));
      return;
    }
    var now = context.pacer().now();
    var asOf =
        volume
            .standby()
            .filter(standby -> standby.nodeId().equals(plan.target().nodeId()))
            .flatMap(standby -> standby.asOf());
    var when = asOf.map(at -> instant(at, now)).orElse("its last round");
    context.warn(
        "Volume %s continues from the standby copy on %s."
            .formatted(plan.name(), plan.target().nodeName()));
    context.warn("LOST: everything that was written after %s.".formatted(when));
    asOf.ifPresent(at -> MigrationWarnings.print(context, volume.services(), at));
    new VolumeClient(context).warnOfBetterRemedy(volume, "skep volume promote ");
    if (volume.state() != VolumeInfo.VolumeState.MISSING) {
      context.warn(
          "When %s returns, its data is kept as a diverged copy.".formatted(plan.sourceName()));
    }
  }

  private static String instant(Instant at, Instant now) {
    return "%s (%s ago)".formatted(at.truncatedTo(ChronoUnit.SECONDS), StandbyText.age(at, now));
  }

  private static Exit goBack(CommandContext context, Arguments arguments, VolumeInfo volume) {
    var id = arguments.text("--copy");
    var copy =
        volume.replaced().stream()
            .filter(each -> each.id().equals(id))
            .findFirst()
            .orElseThrow(() ->
                new UserError(
                    Exit.NOT_FOUND,
                    "volume %s has no old copy with the id \"%s\"".formatted(volume.name(), id),
                    "see `skep volume old-copies %s`".formatted(volume.name())));
    var order = new InstallOrder(copy.volumes(), copy.nodeId(), copy.id());
    var install = MovesApi.install(order, Optional.empty());
    context.send(install.dryRun());
    context.warn(
        "Volume %s goes back to the old copy on %s, which has no writes after %s. The current data is set aside, not deleted."
            .formatted(
                String.join(", ", copy.volumes()),
                copy.nodeName(),
                instant(copy.asOf().orElse(copy.updatedAt()), context.pacer().now())));
    MigrationWarnings.print(context, volume.services(), copy.asOf().orElse(copy.updatedAt()));
    return confirmAndSwitch(
        context, arguments, volume, HomeFence.ofInstall(context, copy.volumes()), install);
  }

  private static void check(Arguments arguments) {
    if (arguments.has("--format") && !arguments.text("--format").equals("json")) {
      throw UserError.usage(
          "unknown format \"%s\"".formatted(arguments.text("--format")), "use --format json");
    }
    var _ = arguments.duration("--timeout");
  }

  private static Exit finish(CommandContext context, Arguments arguments, VolumeMove begun) {
    var target = begun.target().nodeName();
    if (arguments.isOn("--detach")) {
      return print(
          context,
          arguments,
          begun,
          "%s goes to %s in the background".formatted(begun.name(), target));
    }
    var timeout = arguments.duration("--timeout").orElse(MoveWait.DEFAULT_TIMEOUT);
    var move = new MoveWait(context, timeout).follow(begun);
    print(context, arguments, move, "%s is on %s".formatted(move.name(), target));
    new VolumeClient(context).reportOldCopies(move.volumes().keySet());
    return Exit.OK;
  }

  private static Exit print(
      CommandContext context, Arguments arguments, VolumeMove move, String text) {
    context.line(arguments.has("--format") ? ModelJson.write(move) : text);
    return Exit.OK;
  }
}
