package skep.shell.node;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.health.NodeData;
import skep.health.VolumeText;
import skep.model.Node.Availability;
import skep.model.VolumeMove;
import skep.project.volume.VolumeClient;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.command.ConsoleInterface;
import skep.shell.command.Failure;
import skep.shell.names.ForEachName;
import skep.shell.volume.Evacuation;
import skep.shell.waits.ClusterWaits;
import skep.text.Failures;
import skep.text.GoDuration;
import skep.text.Value;

/// The commands of `skep node` that Docker has no words for.
public final class NodeTools {
  private static final Duration DEADLINE = Duration.ofMinutes(5);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private NodeTools() {}

  public static List<Command> all() {
    return List.of(
        availability(
            "activate", "active", "Let one or more nodes run tasks again", "skep node activate n1"),
        Command.of("node drain", "Move the tasks of one or more nodes to others")
            .takes(Positionals.some("NODE [NODE...]"))
            .flags(
                value(
                    "--deadline",
                    "duration",
                    "Longest wait; then exit code 5, the work goes on (default 5m0s)"),
                ClusterWaits.FLAG,
                Evacuation.FLAG,
                flag(
                    "--wait",
                    "",
                    "Wait until the tasks run elsewhere; refuses if a volume holds one there"),
                Confirmation.YES)
            .examples("skep node drain n1 --wait", "skep node drain n1 n2 --move-volumes --wait")
            .dryRunEach()
            .runs(NodeTools::runDrain),
        Command.of("node label", "Show, set or remove the labels of a node")
            .takes(Positionals.some("NODE [KEY=VALUE|KEY-...]"))
            .flags(Confirmation.YES)
            .examples("skep node label n1 disk=ssd zone-", "skep node label n1")
            .dryRun()
            .runs(NodeTools::runLabel),
        availability(
            "pause", "pause", "Give one or more nodes no new tasks", "skep node pause n1 n2"),
        Command.of("node wait", "Wait until one or more nodes are ready, down or empty")
            .takes(Positionals.some("NODE [NODE...]"))
            .flags(
                value("--for", "string", "What to wait for: ready, down or empty (default ready)"),
                value("--timeout", "duration", "Longest wait; then exit code 5 (default 2m0s)"))
            .examples("skep node wait n1 n2", "skep node wait n3 --for empty --timeout 10m")
            .changes(Command.Effect.NEVER)
            .runs(NodeTools::runWait));
  }

  private static Command availability(String verb, String wanted, String summary, String example) {
    return Command.of("node " + verb, summary)
        .takes(Positionals.some("NODE [NODE...]"))
        .examples(example)
        .dryRunEach()
        .runs((context, arguments) ->
            ForEachName.run(
                context.console(),
                arguments.positionals(),
                name -> {
                  setAvailability(context, name, wanted);
                  context.line(name);
                }));
  }

  private static Exit runDrain(CommandContext context, Arguments arguments) {
    if (arguments.has("--deadline") && !arguments.isOn("--wait")) {
      throw UserError.usage("--deadline needs --wait", "add --wait, or leave it out");
    }
    var drained = new LinkedHashMap<String, String>();
    var held = new ArrayList<String>();
    var interrupted = new ArrayList<String>();
    var progress = new DrainProgress(context);
    var exit =
        ForEachName.run(
            context.console(),
            arguments.positionals(),
            name -> {
              var node = NodeCommands.fetch(context, name);
              var jobs = NodeCommands.warnOfJobs(context, node);
              if (arguments.isOn("--move-volumes") && !moveVolumes(context, arguments, name)) {
                return;
              }
              var data = afterOffer(context, arguments, name);
              if (arguments.isOn("--wait")) {
                refuseHeldTasks(withoutMembers(data));
              }
              new VolumeClient(context).warn(data.drainEffects());
              if (asks(context, arguments, data)) {
                Confirmation.ask(
                    context,
                    "Drain %s anyway, and stop %s?"
                        .formatted(name, String.join(", ", data.heldTasks())),
                    "`%s` keeps them running".formatted(VolumeText.moveCommand(name)));
              }
              drained.put(name, setAvailability(context, name, "drain"));
              held.addAll(data.heldTasks());
              interrupted.addAll(jobs);
              progress.follow(data.tasks(), node.spec().availability() == Availability.DRAIN);
              context.line(name);
            });
    if (drained.isEmpty()) {
      return exit;
    }
    var ofJobs = interrupted.isEmpty() ? "" : "; interrupted: " + String.join(", ", interrupted);
    var members = ClusterWaits.ofNodes(context.api(), drained.values());
    members.ignoreIfAsked(arguments);
    if (!arguments.isOn("--wait")) {
      members
          .held()
          .ifPresent(
              it -> context.warn("warning: %s; %s".formatted(it.text(), it.hint(arguments))));
      var verb = held.isEmpty() ? "move" : "stop or move";
      context.warn(
          "The tasks %s in the background; `skep node wait %s --for empty` waits for them%s."
              .formatted(verb, String.join(" ", drained.keySet()), ofJobs));
      return exit;
    }
    var deadline = arguments.duration("--deadline").orElse(DEADLINE);
    var waited =
        new DrainWait(context, drained, progress)
            .run(deadline, ofJobs, late -> members.explained(late, arguments));
    return waited == Exit.OK ? exit : waited;
  }

  /// A cluster does without a member that stops for a drain.
  private static NodeData withoutMembers(NodeData data) {
    var volumes = data.volumes().stream().filter(volume -> volume.cluster().isEmpty()).toList();
    return new NodeData(data.nodeId(), data.node(), volumes, data.tasks());
  }

  /// Whether a person can be asked about the tasks that the drain would stop for their volumes.
  private static boolean asks(CommandContext context, Arguments arguments, NodeData data) {
    return !withoutMembers(data).heldTasks().isEmpty()
        && context.console().keyboard().isAttended()
        && !arguments.isOn("--yes")
        && !arguments.isOn("--dry-run");
  }

  /// Offers to move the volumes that hold tasks on the node, and returns the data that is left.
  private static NodeData afterOffer(CommandContext context, Arguments arguments, String name) {
    var data = NodeCommands.dataOn(context, NodeCommands.fetch(context, name));
    if (!asks(context, arguments, data)) {
      return data;
    }
    var evacuation = evacuation(context, arguments, name);
    List<VolumeMove> moves;
    try {
      moves = evacuation.plan();
    } catch (ApiException | UserError e) {
      var why =
          e instanceof ApiException refusal ? ApiException.reason(refusal) : Failures.message(e);
      context.warn("The volumes of %s cannot move: %s".formatted(name, why));
      return data;
    }
    var question =
        "%s would stop with the drain. First move %s?"
            .formatted(
                String.join(", ", data.heldTasks()),
                moves.stream().map(Evacuation::describe).collect(Collectors.joining(", and ")));
    if (moves.isEmpty() || !new ConsoleInterface(context.console()).confirms(question)) {
      return data;
    }
    evacuation.run();
    return NodeCommands.dataOn(context, NodeCommands.fetch(context, name));
  }

  private static Evacuation evacuation(CommandContext context, Arguments arguments, String name) {
    var leaving =
        arguments.positionals().stream()
            .map(each -> NodeCommands.fetch(context, each).id())
            .toList();
    return new Evacuation(context, NodeCommands.fetch(context, name).id(), "", leaving);
  }

  /// @return false after a dry run with moves, since a preview of the drain would not include them
  private static boolean moveVolumes(CommandContext context, Arguments arguments, String name) {
    var evacuation = evacuation(context, arguments, name);
    if (!arguments.isOn("--dry-run")) {
      evacuation.run();
      return true;
    }
    var moves = evacuation.plan();
    moves.forEach(move -> context.line("would move " + Evacuation.describe(move)));
    if (!moves.isEmpty()) {
      context.line("would then drain " + name);
    }
    return moves.isEmpty();
  }

  /// A drain that cannot finish is refused before it stops a database.
  private static void refuseHeldTasks(NodeData data) {
    if (!data.heldTasks().isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "%s cannot move: %s is the home of volume %s; the node was not changed"
              .formatted(
                  String.join(", ", data.heldTasks()),
                  data.node(),
                  String.join(", ", data.holdingVolumes())),
          ("add --move-volumes; or to stop these tasks until the node is active again: `skep node drain %1$s`, then"
                  + " `skep node wait %1$s --for empty`")
              .formatted(data.node()));
    }
  }

  /// @return the node's id
  private static String setAvailability(CommandContext context, String name, String wanted) {
    var node = NodeCommands.fetch(context, name);
    // An activation also makes the leader forget the node's faults.
    if (!node.spec().availability().wire().equals(wanted) || node.faults().isPresent()) {
      NodeCommands.update(context, name, false, spec -> spec.with("Availability", wanted));
    }
    return node.id();
  }

  private static Exit runLabel(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    var changes = arguments.positionals().subList(1, arguments.positionals().size());
    for (var change : changes) {
      if (change.indexOf('=') <= 0 && !(change.endsWith("-") && change.length() > 1)) {
        throw UserError.usage(
            "invalid label '" + change + "'", "write KEY=VALUE to set it and KEY- to remove it");
      }
    }
    if (!changes.isEmpty()) {
      UnaryOperator<Value> edit = spec -> spec.with("Labels", changed(spec.get("Labels"), changes));
      NodeCommands.change(context, arguments, name, edit);
    }
    NodeCommands.fetch(context, name)
        .spec()
        .labels()
        .forEach((key, text) -> context.line(key + "=" + text));
    return Exit.OK;
  }

  private static Value changed(Value before, List<String> changes) {
    var labels = new LinkedHashMap<>(before.fields());
    for (var change : changes) {
      int equals = change.indexOf('=');
      if (equals > 0) {
        labels.put(change.substring(0, equals), Value.of(change.substring(equals + 1)));
      } else {
        labels.remove(change.substring(0, change.length() - 1));
      }
    }
    return new Value.Fields(labels);
  }

  private static Exit runWait(CommandContext context, Arguments arguments) {
    var what = arguments.has("--for") ? arguments.text("--for") : "ready";
    if (!List.of("ready", "down", "empty").contains(what)) {
      throw UserError.usage(
          "nodes are not waited for until '" + what + "'", "use ready, down or empty");
    }
    var limit = arguments.duration("--timeout").orElse(TIMEOUT);
    var open = new ArrayList<>(arguments.positionals());
    var drains = new TreeMap<String, DrainProgress>();
    // This fails at once for an unknown name or an unreachable daemon.
    open.forEach(name -> NodeCommands.fetch(context, name));
    return new Wait(context.pacer(), limit, Duration.ofMillis(500))
        .until(
            context,
            "",
            () -> {
              open.removeIf(name -> isSo(context, name, what, drains));
              return open.isEmpty();
            },
            () -> {
              var late =
                  new UserError(
                      Exit.TIMED_OUT,
                      "not %s within %s: %s"
                          .formatted(
                              context.api().staleness().isPresent() ? "known to be " + what : what,
                              GoDuration.format(limit),
                              String.join(", ", open)),
                      "`skep node ls` shows how they are");
              if (!what.equals("empty")) {
                throw late;
              }
              var ids =
                  drains.keySet().stream()
                      .map(name -> NodeCommands.fetch(context, name).id())
                      .toList();
              throw ClusterWaits.ofNodes(context.api(), ids).explained(late, arguments);
            });
  }

  private static boolean isSo(
      CommandContext context, String name, String what, Map<String, DrainProgress> drains) {
    var node = NodeCommands.fetch(context, name);
    if (!what.equals("empty")) {
      return node.status().state().wire().equals(what);
    }
    var drain = drains.computeIfAbsent(name, _ -> new DrainProgress(context));
    drain.follow(context.get(TasksApi.ofNode(node.id())), true);
    if (!drain.remaining(Map.of(name, node.id())).isEmpty()) {
      return false;
    }
    new VolumeClient(context).warn(drain.warnings());
    new VolumeClient(context).warn(drain.failures());
    return true;
  }

  /// Waits for the end of a [DrainProgress], which it shows on stderr. Losing the leader meanwhile
  /// is waited for too.
  static final class DrainWait {
    private static final Duration POLL = Duration.ofMillis(250);

    private final CommandContext context;
    private final Map<String, String> nodes;
    private final DrainProgress progress;
    private String lastShown = "";

    /// @param nodes ids by the names the user gave
    DrainWait(CommandContext context, Map<String, String> nodes, DrainProgress progress) {
      this.context = context;
      this.nodes = nodes;
      this.progress = progress;
    }

    /// @param explained completes the error at the deadline
    /// @param ofJobs the end of the result's line, which names the interrupted jobs
    Exit run(Duration deadline, String ofJobs, UnaryOperator<UserError> explained) {
      var start = context.pacer().now();
      return new Wait(context.pacer(), deadline, POLL)
          .until(
              context,
              "The nodes go on draining in the background; see `skep node ps`.",
              () -> isDone(start, ofJobs),
              () -> {
                throw explained.apply(
                    new UserError(
                        Exit.TIMED_OUT,
                        "not drained within %s: %s%s"
                            .formatted(GoDuration.format(deadline), lastShown, ofJobs),
                        "it goes on in the background; `skep node activate` reverts it"));
              });
    }

    private boolean isDone(Instant start, String ofJobs) {
      var open = String.join("; ", remaining());
      if (open.isEmpty()) {
        report(start, ofJobs);
      } else if (!open.equals(lastShown)) {
        lastShown = open;
        context.warn(open);
      }
      return open.isEmpty();
    }

    /// Prints the result, or fails with the replicas that do not run elsewhere.
    private void report(Instant start, String ofJobs) {
      new VolumeClient(context).warn(progress.warnings());
      var took = Duration.ofSeconds(Duration.between(start, context.pacer().now()).toSeconds());
      var result = "%d tasks moved in %s".formatted(progress.moved(), GoDuration.format(took));
      if (!progress.failures().isEmpty()) {
        var lines = "\n  " + String.join("\n  ", progress.failures());
        var hint = "see `skep service why SERVICE`; `skep node activate` reverts the drain";
        throw new UserError(Exit.FAILED, "drain incomplete: " + result + ofJobs + lines, hint);
      }
      context.warn("drained: " + result + ofJobs);
    }

    /// What is left to wait for.
    private List<String> remaining() {
      try {
        return progress.remaining(nodes);
      } catch (ApiException e) {
        if (Failure.of(e).exit() == Exit.NO_LEADER) {
          return List.of("no leader answers");
        }
        throw e;
      } catch (UnreachableException _) {
        return List.of("no daemon answers");
      }
    }
  }
}
