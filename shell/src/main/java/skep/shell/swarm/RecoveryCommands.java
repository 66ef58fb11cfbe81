package skep.shell.swarm;

import static skep.shell.command.Command.Option.value;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import skep.client.SwarmStatus;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.health.Problem;
import skep.protocol.ManagerReport.PeerReport;
import skep.protocol.ManagerReport.Survey;
import skep.protocol.SwarmRequests.LeaderTransferred;
import skep.protocol.SwarmRequests.Recovered;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.format.TextTable;
import skep.shell.format.TextTable.Lines;

/// `skep swarm recover` and `skep swarm transfer-leader`: what can be done about a group of
/// managers.
public final class RecoveryCommands {
  private static final Duration NEW_LEADER_LIMIT = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private RecoveryCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of(
                "swarm recover",
                "Continue with this manager alone after most managers are lost for good")
            .flags(
                SwarmCommands.ADVERTISE,
                Confirmation.CONFIRM,
                value(
                    "--from",
                    "NODE",
                    "Manager whose state to keep (self: this one, even if another has newer data)"),
                Confirmation.YES)
            .examples("skep swarm recover", "skep swarm recover --from self --confirm default")
            .dryRun()
            .changes(Command.Effect.WITHOUT_DRY_RUN)
            .runs(RecoveryCommands::runRecover),
        Command.of("swarm transfer-leader", "Hand the leadership of the swarm to another manager")
            .takes(Positionals.any("[NODE]"))
            .examples("skep swarm transfer-leader", "skep swarm transfer-leader docker-node02")
            .dryRun()
            .runs(RecoveryCommands::runTransferLeader));
  }

  private static Exit runRecover(CommandContext context, Arguments arguments) {
    var survey = context.get(ManagersApi.survey());
    context.console().out().print(table(survey));
    refuse(survey, arguments.text("--from"));
    var address = arguments.parsed("--advertise-addr", text -> text);
    var self = survey.row(survey.self()).orElseThrow();
    context.line("");
    context.console().out().print(effects(survey, self));
    // The prompt and the dashboard call a swarm by the name of its context.
    var title = context.api().title();
    Confirmation.severe(
        context,
        arguments,
        "swarm",
        title.isEmpty() ? survey.clusterName() : title,
        survey.clusterName());
    var recovered = context.send(ManagersApi.recover(address, arguments.has("--from")));
    context.console().out().print(outcome(survey, self, recovered));
    return Exit.OK;
  }

  /// Runs `force`, the request of `swarm init --force-new-cluster`, and warns of the changes and
  /// managers that were lost.
  static String forced(CommandContext context, Supplier<String> force) {
    var survey = context.get(ManagersApi.survey());
    var response = force.get();
    if (!others(survey).isEmpty()) {
      context.warn("warning: " + loss(survey));
      context.warn(
          "warning: these are no longer managers: %s; `%s` brings them back"
              .formatted(names(others(survey)), Problem.repairOfHosts()));
    }
    return response;
  }

  private static String table(Survey survey) {
    var lines = new TextTable("MANAGER  ADDRESS  STATUS  EPOCH  TERM  LAST ENTRY");
    for (var row : survey.managers()) {
      var name = row.name() + (row.id().equals(survey.self()) ? " *" : "");
      lines.row(
          row.report()
              .map(report ->
                  List.of(
                      name, row.addr(), report.role(), epoch(report), term(report), end(report)))
              .orElse(List.of(name, row.addr(), "no answer", "-", "-", "-")));
    }
    return lines.toString();
  }

  private static String epoch(PeerReport report) {
    return String.valueOf(report.epoch().number());
  }

  private static String term(PeerReport report) {
    return String.valueOf(report.term());
  }

  /// Term and index, as raft compares logs.
  private static String end(PeerReport report) {
    return report.lastTerm() + ":" + report.lastIndex();
  }

  private static void refuse(Survey survey, String from) {
    if (survey.hasQuorum()) {
      throw new UserError(
          Exit.CONFLICT,
          "this swarm has its majority of managers, there is nothing to recover: %s answer"
              .formatted(
                  names(
                      survey.managers().stream().filter(row -> row.report().isPresent()).toList())),
          "see 'skep swarm status'");
    }
    var chosen = from.isEmpty() ? survey.best() : named(survey, from).id();
    if (!chosen.equals(survey.self())) {
      var row = survey.row(chosen).orElseThrow();
      throw new UserError(
          Exit.CONFLICT,
          from.isEmpty()
              ? "%s (%s) has newer data than this manager".formatted(row.name(), row.addr())
              : "%s (%s) is not this manager".formatted(row.name(), row.addr()),
          from.isEmpty()
              ? "run 'skep swarm recover' there; if it cannot be used: skep swarm recover --from"
                  + " self"
              : "run 'skep swarm recover' there");
    }
  }

  private static Survey.Row named(Survey survey, String name) {
    return survey.managers().stream()
        .filter(row ->
            row.id().equals(name)
                || row.hostname().equals(name)
                || (name.equals("self") && row.id().equals(survey.self())))
        .findFirst()
        .orElseThrow(
            () -> new UserError(Exit.NOT_FOUND, "no manager of this swarm is named " + name, ""));
  }

  private static String names(List<Survey.Row> rows) {
    return rows.stream().map(Survey.Row::name).collect(Collectors.joining(", "));
  }

  private static String effects(Survey survey, Survey.Row self) {
    var lines = new Lines();
    lines.add("The swarm goes on with " + self.name() + " as its only manager, in a new epoch:");
    lines.add("- services, tokens and certificates stay, running containers are not touched;");
    lines.add("- a copy of what this manager has now is kept on this host;");
    var others = others(survey);
    if (!others.isEmpty()) {
      lines.add("- these are no longer managers, even if they come back: " + names(others) + ";");
    }
    return lines.add("- " + loss(survey) + ".").toString();
  }

  private static String loss(Survey survey) {
    var lost = "changes that this manager never received are lost; ";
    if (!survey.best().equals(survey.self())) {
      return lost + survey.row(survey.best()).orElseThrow().name() + " has a newer log";
    }
    return survey.silent().isEmpty()
        ? "nothing is lost that any answering manager has"
        : lost + "these may have had some: " + names(survey.silent());
  }

  private static List<Survey.Row> others(Survey survey) {
    return survey.managers().stream().filter(row -> !row.id().equals(survey.self())).toList();
  }

  private static String outcome(Survey survey, Survey.Row self, Recovered recovered) {
    var lines = new Lines();
    lines.add("");
    lines.add(
        "The swarm goes on in epoch %d with %s as its only manager."
            .formatted(recovered.epoch().number(), self.name()));
    lines.add("The previous data of this manager is kept in " + recovered.kept());
    var others = others(survey);
    if (!others.isEmpty()) {
      lines.add("");
      lines.add(
          "Next: start %s if you can. This command then brings each host back, with its volumes:"
              .formatted(names(others)));
      lines.add("");
      lines.add("    " + Problem.repairOfHosts());
      lines.add("");
      lines.add(
          "Without SSH, run `skep swarm leave --force` on such a host, and let it join again.");
      lines.add("Remove a host only if it is gone for good, because that gives up its volumes.");
      lines.add("");
      for (var other : others) {
        lines.add(other.name() + ":");
        lines.add("    skep node rm --force " + other.nodeId());
      }
      lines.add("");
    }
    return lines.toString();
  }

  private static Exit runTransferLeader(CommandContext context, Arguments arguments) {
    if (arguments.positionals().size() > 1) {
      throw UserError.usage("\"skep swarm transfer-leader\" takes one node at most", "");
    }

    var begun = context.pacer().now();
    var response =
        context.send(ManagersApi.transferLeader(arguments.positionals().stream().findFirst()));
    if (response.from().equals(response.to())) {
      var names = names(status(context), response);
      context.line(names.to() + " leads already.");
      return Exit.OK;
    }
    var after = awaitLeader(context, response);
    var names = names(after, response);
    if (!arguments.positionals().isEmpty() && !after.leader().equals(Optional.of(response.to()))) {
      throw new UserError(
          Exit.CONFLICT,
          "%s has won the election in place of %s".formatted(names.to(), arguments.positional(0)),
          "run the command again");
    }
    var took = Duration.between(begun, context.pacer().now());
    context.line(
        String.format(
            Locale.ROOT,
            "%s leads now, before it was %s (%.1f s).",
            names.to(),
            names.from(),
            took.toMillis() / 1000.0));
    return Exit.OK;
  }

  private static SwarmStatus awaitLeader(CommandContext context, LeaderTransferred asked) {
    try {
      return new Wait(context.pacer(), NEW_LEADER_LIMIT, POLL_INTERVAL)
          .found(
              () ->
                  Optional.of(status(context))
                      .filter(SwarmStatus::writable)
                      .filter(
                          now -> now.leader().filter(id -> !id.equals(asked.from())).isPresent()),
              () -> {
                throw new UserError(
                    Exit.TIMED_OUT,
                    "no new leader was seen within " + NEW_LEADER_LIMIT.toSeconds() + " s",
                    "see 'skep node ls'");
              });
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "");
    }
  }

  private static SwarmStatus status(CommandContext context) {
    return context.get(ManagersApi.status());
  }

  /// Who leads, by name, and who did.
  private static Names names(SwarmStatus status, LeaderTransferred response) {
    return new Names(
        name(status, response.from()), name(status, status.leader().orElse(response.to())));
  }

  private record Names(String from, String to) {}

  private static String name(SwarmStatus status, String id) {
    return status.managers().stream()
        .filter(manager -> manager.id().equals(id) && !manager.hostname().isEmpty())
        .map(SwarmStatus.Manager::hostname)
        .findFirst()
        .orElse(id);
  }
}
