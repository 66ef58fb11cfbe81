package skep.shell.rehearse;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import skep.base.text.ClosestWord;
import skep.common.Api;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.UserError;
import skep.core.rehearse.Outage;
import skep.core.rehearse.RehearsalText;
import skep.core.rehearse.Rehearser;
import skep.core.rehearse.StateCopy;
import skep.core.store.ClusterState;
import skep.health.problems.ReportedProblems;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.SkepVersion;
import skep.protocol.model.RehearsalReport;
import skep.protocol.model.RehearsalReport.FailureVerdict;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.ingress.RouteNames;
import skep.shell.output.OutputFlags;
import skep.text.JsonText;

/// `skep rehearse`. It is not marked as a reading command, because a daemon would then run the
/// passes.
public final class RehearseCommand {
  private static final List<String> SCOPES = List.of("hosts", "pairs", "labels");
  private static final int MANY_NODES = 40;
  private static final int WIDTH_MIN = 60;

  /// Fits the dashboard's output view in 80 columns.
  private static final int WIDTH_WITHOUT_TERMINAL = 76;

  private RehearseCommand() {}

  public static Command command() {
    return Command.of("rehearse", "Show what the failure of hosts would cost; changes nothing")
        .takes(Positionals.any("[NODE...|KEY=VALUE]"))
        .flags(
            Option.flag("--drain", "", "Rehearse a drain of the named nodes, not their failure"),
            Option.many(
                "--fail-on",
                "Exit with 1 if a failure costs: quorum, down, short, volume, data, image or any"),
            Option.value("--format", "string", "Format output: json, yaml or 'TEMPLATE'"),
            Option.many("--only", "Rehearse only these failures: hosts, pairs or labels"))
        .examples(
            "skep rehearse",
            "skep rehearse n4 n5",
            "skep rehearse rack=r1",
            "skep rehearse --only hosts --fail-on quorum,down")
        .changes(Command.Effect.NEVER)
        .runs(RehearseCommand::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var conditions =
        choices(arguments, "--fail-on", Stream.of(FailOn.values()).map(FailOn::word).toList());
    var scopes = choices(arguments, "--only", SCOPES);
    boolean isNamed = !arguments.positionals().isEmpty();
    if (isNamed && !scopes.isEmpty()) {
      throw UserError.usage("--only does not go with named nodes", "leave out one of the two");
    }
    if (!isNamed && arguments.isOn("--drain")) {
      throw UserError.usage("--drain needs the nodes to drain", "skep rehearse --drain NODE");
    }
    var copy = copy(context.api());
    if (copy.header().managerLevel() != Feature.LEVEL) {
      context.warn(
          "warning: the leader runs skep %s and this is skep %s, whose scheduler may decide otherwise"
              .formatted(SkepVersion.ofLevel(copy.header().managerLevel()), SkepVersion.CURRENT));
    }
    boolean hasPairs = !isNamed && (scopes.isEmpty() || scopes.contains("pairs"));
    if (hasPairs && copy.state().nodes().size() > MANY_NODES && context.console().isTerminal()) {
      context.warn("rehearsing all pairs, which takes a while; `--only hosts` is quicker");
    }
    var rehearser = new Rehearser(copy);
    var report =
        isNamed
            ? rehearser.report(named(context, copy.state(), arguments))
            : all(rehearser, copy.state(), scopes.isEmpty() ? SCOPES : scopes);
    print(context, arguments.text("--format"), copy.state(), report);
    if (!arguments.isOn("--drain")) {
      warnOfNames(context, copy.state(), report);
    }
    failOn(conditions, report);
    return Exit.OK;
  }

  /// The values of a flag that may be repeated, or have commas.
  private static List<String> choices(Arguments arguments, String flag, List<String> valid) {
    var given =
        arguments.texts(flag).stream().flatMap(text -> Stream.of(text.split(",", -1))).toList();
    for (var word : given) {
      if (!valid.contains(word)) {
        throw UserError.usage(
            "invalid value \"%s\" for %s".formatted(word, flag),
            "valid values: " + String.join(", ", valid));
      }
    }
    return given;
  }

  /// The state that a rehearsal begins with.
  public static StateCopy copy(Api api) {
    var json = api.get(ManagersApi.rehearsalState());
    var problems =
        api.get(ManagersApi.status()).problems().stream().map(ReportedProblems::toProblem).toList();
    try {
      return StateCopy.read(json.getBytes(UTF_8)).withProblems(problems);
    } catch (IllegalArgumentException e) {
      throw new UserError(
          Exit.FAILED,
          "cannot read the swarm's state: " + e.getMessage(),
          "use the version of skep that the managers have");
    }
  }

  private static Outage named(CommandContext context, ClusterState state, Arguments arguments) {
    var words = arguments.positionals();
    var nodes = new ArrayList<Node>();
    for (var word : words) {
      nodes.addAll(
          word.contains("=") ? labelled(state, word) : List.of(node(context, state, word)));
    }
    var label = words.size() == 1 && words.getFirst().contains("=") ? words.getFirst() : "";
    return new Outage(nodes, label, arguments.isOn("--drain"));
  }

  /// The API resolves the name, so that it means the same node as in every other command.
  private static Node node(CommandContext context, ClusterState state, String name) {
    return state
        .node(name)
        .or(() -> state.node(context.get(NodesApi.get(name)).id()))
        .orElseThrow(
            () -> new UserError(Exit.CONFLICT, "node " + name + " has just joined", "try again"));
  }

  private static List<Node> labelled(ClusterState state, String label) {
    var byLabel = Outage.byLabel(state.nodes().values());
    var nodes = byLabel.get(label.replaceFirst("^node\\.labels\\.", ""));
    if (nodes == null) {
      throw new UserError(
          Exit.NOT_FOUND,
          "no node has the label " + label,
          ClosestWord.of(label, List.copyOf(byLabel.keySet()))
              .map("did you mean %s?"::formatted)
              .orElse("set it with `skep node update --label-add KEY=VALUE NODE`"));
    }
    return nodes;
  }

  private static RehearsalReport all(Rehearser rehearser, ClusterState state, List<String> scopes) {
    return rehearser.report(
        verdicts(rehearser, scopes.contains("hosts") ? Outage.hosts(state) : List.of()),
        verdicts(rehearser, scopes.contains("pairs") ? Outage.pairs(state) : List.of()),
        verdicts(rehearser, scopes.contains("labels") ? Outage.labels(state) : List.of()));
  }

  private static List<FailureVerdict> verdicts(Rehearser rehearser, List<Outage> outages) {
    var calls =
        outages.stream()
            .<Callable<FailureVerdict>>map(outage -> () -> rehearser.verdict(outage))
            .toList();
    try (var threads = Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors())) {
      var verdicts = new ArrayList<FailureVerdict>();
      for (var done : threads.invokeAll(calls)) {
        verdicts.add(done.get());
      }
      return verdicts;
    } catch (InterruptedException e) {
      throw UserError.interrupted("interrupted", "nothing was changed");
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
  }

  private static void print(
      CommandContext context, String format, ClusterState state, RehearsalReport report) {
    if (List.of("", "table", "wide").contains(format)) {
      int columns = context.console().width();
      int width = columns == 0 ? WIDTH_WITHOUT_TERMINAL : Math.max(WIDTH_MIN, columns);
      context.console().out().print(RehearsalText.of(report, state, width));
    } else {
      var document = JsonText.read(ModelJson.write(report));
      context.console().data(OutputFlags.document(format, RehearsalReport.class, document));
    }
  }

  /// DNS is outside the swarm's state, so it is in no verdict.
  private static void warnOfNames(
      CommandContext context, ClusterState state, RehearsalReport report) {
    context.console().out().flush();
    var failing = report.verdicts().flatMap(verdict -> verdict.nodes().stream()).toList();
    var found =
        RouteNames.of(context.api(), List.copyOf(state.nodes().values())).stream()
            .filter(one -> failing.contains(one.node()))
            .toList();
    found.forEach(one -> context.warn((one.isCertain() ? "warning: " : "note: ") + one.text()));
    if (found.stream().anyMatch(RouteNames.SingleNode::isCertain)) {
      context.warn("hint:  " + RouteNames.FIX);
    }
  }

  private static void failOn(List<String> conditions, RehearsalReport report) {
    for (var condition : FailOn.values()) {
      var failed =
          report
              .verdicts()
              .filter(
                  verdict -> conditions.contains(condition.word()) && condition.isMetBy(verdict))
              .toList();
      if (!failed.isEmpty()) {
        throw new UserError(
            Exit.FAILED,
            "--fail-on %s is met by %d of %d rehearsals"
                .formatted(condition.word(), failed.size(), report.verdicts().count()),
            report.named().isPresent()
                ? ""
                : "see the first with `skep rehearse %s`"
                    .formatted(String.join(" ", failed.getFirst().nodes())));
      }
    }
  }
}
