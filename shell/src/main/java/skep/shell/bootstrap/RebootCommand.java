package skep.shell.bootstrap;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.base.BootId;
import skep.bootstrap.host.HostBoot;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.RebootNeed;
import skep.bootstrap.plan.HostReport;
import skep.common.Api;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.health.problems.ReportedProblems;
import skep.model.SkepVersion;
import skep.shell.bootstrap.HostRoster.HostSource;
import skep.shell.bootstrap.RebootPlan.RebootHost;
import skep.shell.bootstrap.RebootPlan.Turn;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.format.TextTable;
import skep.shell.ingress.RouteNames;
import skep.shell.rehearse.RehearseCommand;
import skep.shell.waits.ClusterWaits;
import skep.text.JsonText;
import skep.text.Value;

/// `skep bootstrap reboot`: gathers the facts for a [RebootPlan], shows the plan, asks, and gives a
/// [RebootRunner] its hosts over SSH.
record RebootCommand(CommandContext context, Arguments arguments, Bootstrap bootstrap)
    implements RebootRunner.Hosts {
  private static final Duration TIMEOUT = Duration.ofMinutes(15);

  static Exit run(CommandContext context, Arguments arguments) {
    var timeout = arguments.duration("--timeout").orElse(TIMEOUT);
    var balancerWait = arguments.duration("--balancer-wait");
    if (balancerWait
        .filter(it -> it.isNegative() || it.compareTo(BalancerWait.LONGEST) > 0)
        .isPresent()) {
      throw UserError.usage(
          "--balancer-wait must be between 0s and %dm".formatted(BalancerWait.LONGEST.toMinutes()),
          "give the time in which your balancer notices a change, such as 90s");
    }
    var inventory = HostsOptions.withFlags(KnownSwarms.of(context).target(arguments), arguments);
    try (var bootstrap = Bootstrap.of(context, arguments, inventory, HostSource.SAVED);
        var _ = new SavedSwarm(context, bootstrap).lock()) {
      bootstrap.seeConfirmed();
      bootstrap.managers().forEach(RebootCommand::requireSupported);
      var command = new RebootCommand(context, arguments, bootstrap);
      var plan = command.plan(balancerWait);
      command.show(plan);
      boolean isRun = !plan.turns().isEmpty() && !arguments.isOn("--dry-run");
      if (isRun) {
        Bootstrap.requireYes(bootstrap.mayChange("Go on? [y/N] "));
        var runner = new RebootRunner(command, context.pacer(), timeout, command::say);
        try (var _ = context.pacer().onInterrupt(() -> context.warn("hint:  " + runner.resume()))) {
          runner.run(plan);
        } catch (InterruptedException _) {
          throw UserError.interrupted("interrupted", runner.resume());
        }
      }
      command.printJson(plan, isRun);
      return Exit.OK;
    } catch (HostException e) {
      throw Bootstrap.failed(e);
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED,
          "cannot lock the swarm: " + FileTrouble.reason(e),
          "check ~/.local/state/skep");
    }
  }

  /// Bootstrap's own connections accept a daemon of any release, so that `apply` can upgrade it.
  private static void requireSupported(HostReport manager) {
    if (manager
        .member()
        .flatMap(member -> SkepVersion.parse(member.version()))
        .filter(version -> version.isOlderThan(SkepVersion.OLDEST))
        .isPresent()) {
      throw new UserError(
          Exit.CONFLICT,
          "the manager %s runs a skep before %s, which skep %s cannot reboot; nothing was changed"
              .formatted(manager.shownName(), SkepVersion.OLDEST, SkepVersion.CURRENT),
          "upgrade first: skep bootstrap apply");
    }
  }

  private RebootPlan plan(Optional<Duration> balancerWait) throws HostException {
    var named = arguments.positionals().stream().map(word -> HostNames.find(bootstrap, word));
    var hosts = arguments.positionals().isEmpty() ? bootstrap.sights() : named.distinct().toList();
    var api = managerBesides("");
    var nodes = api.get(NodesApi.list());
    var listed = bootstrap.sights().stream().map(this::nodeId).toList();
    nodes.stream()
        .filter(node -> arguments.positionals().isEmpty() && !listed.contains(node.id()))
        .forEach(node ->
            context.warn(
                "note: the node %s is left out; to include it: skep bootstrap add USER@HOST"
                    .formatted(node.name())));
    return RebootPlan.of(
            hosts.stream().map(this::candidate).toList(),
            nodes,
            api.get(ManagersApi.swarm()).spec().encryption().autoLockManagers(),
            new RebootCosts(
                    RehearseCommand.copy(api), api.get(TasksApi.list()), RouteNames.of(api, nodes))
                ::of,
            balancerWait)
        .checkLinks(ReportedProblems.brokenLinks(api.get(ManagersApi.status())), nodes);
  }

  private String nodeId(HostReport host) {
    return HostNames.identity(bootstrap, host).nodeId();
  }

  private RebootHost candidate(HostReport host) {
    var trouble = host.trouble().map(HostReport.Trouble::text);
    if (trouble.isEmpty() && host.facts().filter(HostFacts::isComplete).isPresent()) {
      try {
        var boot = new HostBoot(bootstrap.connection(host));
        var id = boot.id();
        var need = arguments.isOn("--if-required") ? boot.need() : RebootNeed.REQUIRED;
        var obstacle = obstacle(host.facts().orElseThrow(), id);
        return new RebootHost(host.name(), host.shownName(), nodeId(host), id, need, obstacle);
      } catch (HostException e) {
        trouble = Optional.of(e.text());
      }
    }
    var obstacle = Optional.of(trouble.orElse("the login cannot become root"));
    return new RebootHost(
        host.name(), host.shownName(), nodeId(host), "", RebootNeed.REQUIRED, obstacle);
  }

  private static Optional<String> obstacle(HostFacts facts, String bootId) {
    if (BootId.ofThisHost().equals(Optional.of(bootId))) {
      return Optional.of("this command runs on it, and would end with it");
    }
    if (facts.docker().isDisabled()) {
      return Optional.of("nothing starts Docker at boot (`skep bootstrap apply` enables it)");
    }
    var start = facts.skep().file(facts.platform().isSystemd() ? "enabled" : "initscript");
    return start.isEmpty() || facts.platform().init().equals("none")
        ? Optional.of("nothing starts its daemon at boot")
        : Optional.empty();
  }

  private void show(RebootPlan plan) {
    plan.notes().forEach(note -> context.warn("note: " + note));
    if (plan.turns().isEmpty()) {
      say("0 reboots");
      return;
    }
    var table = new TextTable();
    for (var turn : plan.turns()) {
      var costs = turn.costs().isEmpty() ? List.of("all services keep running") : turn.costs();
      table.row(
          "  " + turn.host().shownName(),
          turn.reboots()
              ? String.join("; ", costs)
              : "is not rebooted, and only returns to service");
      if (turn.reboots()) {
        table.row("", turn.balancerWait().text());
      }
    }
    say("Reboots these hosts, one at a time. Meanwhile:\n" + table.toString().stripTrailing());
  }

  private void say(String text) {
    if (!bootstrap.isJson()) {
      context.line(text);
      context.console().out().flush();
    }
  }

  private void printJson(RebootPlan plan, boolean isRun) {
    if (bootstrap.isJson()) {
      var hosts = Value.list(plan.turns(), RebootCommand::json);
      boolean hasRebooted = isRun && plan.turns().stream().anyMatch(Turn::reboots);
      context.line(
          JsonText.write(
              Value.noFields().with("Hosts", hosts).with("Rebooted", Value.of(hasRebooted))));
    }
  }

  private static Value json(Turn turn) {
    return Value.noFields()
        .with("Host", turn.host().name())
        .with("NodeID", turn.host().nodeId())
        .with("Reboots", Value.of(turn.reboots()))
        .with("BalancerWaitSeconds", Value.of(turn.balancerWait().length().toSeconds()))
        .with("Costs", Value.ofTexts(turn.costs()));
  }

  @Override
  public Api manager(RebootHost host) throws HostException {
    return managerBesides(host.name());
  }

  private Api managerBesides(String name) throws HostException {
    var manager =
        bootstrap.managers().stream()
            .min(Comparator.comparing(one -> one.name().equals(name)))
            .orElseThrow(() ->
                new UserError(
                    Exit.UNREACHABLE,
                    "no manager answers; nothing was changed",
                    "see skep bootstrap status"));
    return HostStore.on(bootstrap.probe().connected(manager.name())).api();
  }

  @Override
  public void reboot(RebootHost host) throws HostException {
    try {
      new HostBoot(bootstrap.probe().connected(host.name())).reboot(host.bootId());
    } catch (HostException e) {
      var text = "cannot reboot %s: %s".formatted(host.shownName(), e.text());
      throw new HostException(e.reason(), text, "fix that");
    }
  }

  @Override
  public boolean ignoresClusters() {
    return arguments.isOn(ClusterWaits.FLAG.name());
  }

  @Override
  public String bootId(RebootHost host) throws HostException {
    bootstrap.probe().disconnect(host.name());
    return new HostBoot(bootstrap.probe().connected(host.name())).id();
  }
}
