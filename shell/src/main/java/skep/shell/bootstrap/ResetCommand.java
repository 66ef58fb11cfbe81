package skep.shell.bootstrap;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.run.UndoRunner;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.NodeData;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.context.Contexts;
import skep.text.Failures;

/// `skep bootstrap reset`: takes back what bootstrap has done on hosts, and only that.
final class ResetCommand {
  private final CommandContext context;
  private final Arguments arguments;
  private final Bootstrap bootstrap;

  private ResetCommand(CommandContext context, Arguments arguments, Bootstrap bootstrap) {
    this.context = context;
    this.arguments = arguments;
    this.bootstrap = bootstrap;
  }

  static Exit run(CommandContext context, Arguments arguments) {
    try (var bootstrap = Bootstrap.ofNamed(context, arguments)) {
      return new ResetCommand(context, arguments, bootstrap).run();
    }
  }

  private Exit run() {
    bootstrap.see();
    var chosen = chosen();
    confirm(chosen);
    for (var host : chosen) {
      requireRoot(bootstrap.shown(host.name()), () -> connection(host));
    }
    if (chosen.size() < bootstrap.inventory().hosts().size()) {
      bootstrap.recordPending(chosen.stream().map(HostEntry::name).collect(Collectors.toSet()));
    }
    var lines = bootstrap.lines();
    var undoing = new UndoRunner(new SwarmOverSsh(), lines);
    var failures = new TreeMap<String, HostException>();
    for (var host : chosen) {
      var shown = bootstrap.shown(host.name());
      try (var _ = lines.open()) {
        if (undoing.undo(host.name(), connection(host), staying(host, chosen))) {
          lines.finish(host.name(), "reset");
        } else {
          context.line(shown + "  nothing of skep's is there");
        }
      } catch (HostException e) {
        failures.put(host.name(), e);
        context.warn(shown + "  FAILED: " + e.text());
      }
    }
    if (failures.isEmpty() && chosen.size() == bootstrap.inventory().hosts().size()) {
      forgetContext();
    }
    if (failures.isEmpty()) {
      context.line("reset " + PlanText.names(bootstrap, chosen));
      if (chosen.size() < bootstrap.inventory().hosts().size()) {
        context.warn(
            "note: the next `bootstrap apply` installs skep there again; to delete a host from the swarm's list:"
                + " skep bootstrap rm "
                + bootstrap.shown(chosen.getFirst().name()));
      }
      return Exit.OK;
    }
    throw new UserError(
        failures.size() < chosen.size() ? Exit.PARTLY_FAILED : Exit.FAILED,
        failures.size() + " of " + chosen.size() + " hosts were not reset",
        "fix it, then reset again");
  }

  /// @throws HostException if the login has failed
  private RemoteHost connection(HostEntry host) throws HostException {
    var trouble = bootstrap.sight(host).trouble();
    if (trouble.isPresent() && !bootstrap.probe().hosts().containsKey(host.name())) {
      throw new HostException(trouble.get().reason(), trouble.get().text(), trouble.get().fix());
    }
    return bootstrap.probe().host(host.name());
  }

  interface HostLogin {
    RemoteHost connection() throws HostException;
  }

  /// Refuses the whole reset if a host denies the login or root access. An unreachable host fails
  /// only when its turn comes, so that a swarm with a dead host can still be reset.
  static void requireRoot(String name, HostLogin login) {
    try {
      var _ = login.connection().run(Script.asRoot("true"));
    } catch (HostException e) {
      if (e.reason() == Reason.AUTHENTICATION || e.reason() == Reason.FAILED) {
        var fix = e.hint().isEmpty() ? "log in as root" : e.hint();
        throw new UserError(
            Exit.FAILED,
            "cannot become root on %s, so nothing was changed: %s; %s"
                .formatted(name, e.text(), fix),
            "");
      }
    }
  }

  /// Workers first, and the first manager last: the others hand over to it.
  private List<HostEntry> chosen() {
    var names =
        arguments.texts("--host").stream()
            .map(word -> HostNames.find(bootstrap, word).name())
            .toList();
    var hosts = new ArrayList<HostEntry>();
    for (var role : List.of(Role.WORKER, Role.MANAGER)) {
      var some = new ArrayList<HostEntry>();
      for (var host : bootstrap.inventory().hosts()) {
        if (host.role() == role && (names.isEmpty() || names.contains(host.name()))) {
          some.addFirst(host);
        }
      }
      hosts.addAll(some);
    }
    return hosts;
  }

  /// Managers whose turn has not come, or never comes.
  private List<RemoteHost> staying(HostEntry leaving, List<HostEntry> chosen) {
    int turn = chosen.indexOf(leaving);
    var staying = new ArrayList<RemoteHost>();
    for (var host : bootstrap.inventory().managers()) {
      boolean isMember =
          bootstrap.sight(host).member().filter(SwarmMembership::isManager).isPresent();
      if (isMember && !host.equals(leaving) && !chosen.subList(0, turn).contains(host)) {
        staying.add(bootstrap.probe().host(host.name()));
      }
    }
    return staying;
  }

  private void confirm(List<HostEntry> chosen) {
    var cluster = bootstrap.inventory().cluster();
    context.line(
        "Resets %s: leaves the swarm, stops its containers, removes skep and its state"
            .formatted(PlanText.names(bootstrap, chosen)));
    warnOfData(chosen);
    if (arguments.text("--confirm").equals(cluster)) {
      return;
    }
    var keyboard = context.console().keyboard();
    context.console().out().flush();
    if (arguments.has("--confirm") || !keyboard.isAttended()) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "this has to be confirmed; nothing was changed",
          "use --confirm " + cluster);
    }
    if (!keyboard
        .line("Type the name of the swarm (%s) to go on: ".formatted(cluster))
        .equals(cluster)) {
      throw new UserError(Exit.NEEDS_CONFIRMATION, "not confirmed; nothing was changed", "");
    }
  }

  private void warnOfData(List<HostEntry> chosen) {
    var manager =
        bootstrap.inventory().hosts().stream()
            .filter(host ->
                bootstrap.sight(host).member().filter(SwarmMembership::isManager).isPresent())
            .findFirst();
    boolean isWholeSwarm = chosen.size() == bootstrap.inventory().hosts().size();
    for (var host : chosen) {
      var membership = bootstrap.sight(host).member();
      if (manager.isPresent() && membership.isPresent()) {
        if (!isWholeSwarm) {
          HostData.requireRemovable(
              context, bootstrap.probe().host(manager.get().name()), membership.get().node());
        }
        HostData.warn(
            context,
            bootstrap.probe().host(manager.get().name()),
            membership.get().node(),
            bootstrap.shown(host.name()),
            isWholeSwarm ? HostData::keptVolumes : NodeData::removalEffects);
      } else if (membership.isPresent()) {
        context.warn(
            "warning: no manager can list the volumes on %s; they stay on the host"
                .formatted(bootstrap.shown(host.name())));
      }
    }
  }

  /// The context stays if it has a manager that was not reset, as after `reset USER@HOST`.
  private void forgetContext() {
    var inventory = bootstrap.inventory();
    var addresses = inventory.hosts().stream().map(HostEntry::address).toList();
    try {
      var contexts = Contexts.of(context);
      if (contexts.read(inventory.cluster()).stream()
          .flatMap(saved -> saved.managers().stream())
          .allMatch(way -> addresses.contains(way.host()))) {
        contexts.remove(inventory.cluster());
      }
    } catch (IOException e) {
      context.warn("warning: the context is still there: " + Failures.message(e));
    }
  }
}
