package skep.shell.bootstrap;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.run.UndoRunner;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.health.Quorum;
import skep.shell.bootstrap.HostRoster.HostSource;
import skep.shell.bootstrap.SwarmOverSsh.NodeRow;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.volume.Evacuation;
import skep.text.JsonText;
import skep.text.Value;

/// `skep bootstrap rm`: drains a host, removes its node, uninstalls skep and forgets the host. The
/// lists of hosts change last, so the same command completes an interrupted run.
final class RemoveCommand {
  private final CommandContext context;
  private final Arguments arguments;
  private final Bootstrap bootstrap;
  private final HostReport host;
  private final List<HostReport> others;
  private final SwarmOverSsh swarm = new SwarmOverSsh();

  private RemoveCommand(CommandContext context, Arguments arguments, Bootstrap bootstrap) {
    this.context = context;
    this.arguments = arguments;
    this.bootstrap = bootstrap;
    this.host = HostNames.find(bootstrap, arguments.positional(0));
    this.others = bootstrap.sights().stream().filter(other -> !other.equals(host)).toList();
  }

  static Exit run(CommandContext context, Arguments arguments) {
    var inventory = HostsOptions.withFlags(KnownSwarms.of(context).target(arguments), arguments);
    try (var bootstrap = Bootstrap.of(context, arguments, inventory, HostSource.SAVED);
        var _ = new SavedSwarm(context, bootstrap).lock()) {
      bootstrap.swarmHosts().keepRemoved(arguments.positional(0));
      bootstrap.seeConfirmed();
      return new RemoveCommand(context, arguments, bootstrap).run();
    } catch (HostException e) {
      throw Bootstrap.failed(e);
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED,
          "cannot update the saved inventory and context: " + FileTrouble.reason(e),
          "check ~/.config/skep and ~/.local/state/skep, then run the same command again");
    }
  }

  private static boolean isManager(HostReport report) {
    return report.member().filter(SwarmMembership::isManager).isPresent();
  }

  private Exit run() throws HostException, IOException {
    var manager = manager();
    boolean hasLeft = host.facts().filter(HostFacts::isComplete).isPresent() && !host.isInSwarm();
    var found =
        RemovalRules.nodeOf(
            HostNames.identity(bootstrap, host),
            HostNames.others(bootstrap, host),
            swarm.nodes(manager),
            arguments.text("--node"));
    var node =
        found.filter(it ->
            arguments.has("--node") || RemovalRules.removesNode(host.shownName(), hasLeft, it));
    if (found.isPresent() && node.isEmpty()) {
      say(
          "note: the node %s stays, because it is not down, and seems to run on another host at %s"
              .formatted(found.get().hostname(), found.get().address()));
    }
    var obstacle = obstacle(manager, node.isPresent());
    requireForceIfUnreachable(node, obstacle);
    node.ifPresent(it -> HostData.requireRemovable(context, manager, it.id()));
    showPlan(manager, node, obstacle);
    if (arguments.isOn("--dry-run")) {
      printJson(node, false, false);
      return Exit.OK;
    }
    Bootstrap.requireYes(bootstrap.mayChange("Remove " + host.shownName() + "? [y/N] "));
    bootstrap.record();
    node.flatMap(one -> evacuation(manager, one)).ifPresent(Evacuation::run);
    var lines = bootstrap.lines();
    boolean isUninstalled;
    try (var _ = lines.open()) {
      if (node.isPresent()) {
        removeNode(manager, node.get(), lines);
      }
      isUninstalled =
          obstacle.isEmpty()
              && new UndoRunner(swarm, lines)
                  .undo(host.name(), bootstrap.connection(host), List.of());
    }
    new SavedSwarm(context, bootstrap).shrinkTo(remaining());
    bootstrap.swarmHosts().forget(bootstrap.inventory(), bootstrap.sights(), host.name());
    say(
        "removed "
            + host.shownName()
            + "; delete it from your own inventory file too, if you have one");
    printNotes(swarm.nodes(manager));
    printJson(node, true, isUninstalled);
    return Exit.OK;
  }

  /// A manager that stays and can change the swarm.
  private RemoteHost manager() throws HostException {
    var managers = others.stream().filter(RemoveCommand::isManager).toList();
    for (var manager : managers) {
      if (swarm.health(bootstrap.connection(manager)).isWritable()) {
        return bootstrap.connection(manager);
      }
    }
    if (!managers.isEmpty()) {
      throw new UserError(
          Exit.NO_LEADER,
          "the managers have no quorum; nothing was changed",
          "bring one back; see skep swarm status for other ways out");
    }
    if (others.stream().anyMatch(other -> other.entry().role() == Role.MANAGER)) {
      throw new UserError(
          Exit.UNREACHABLE,
          "none of the managers that would remain can be reached; nothing was changed",
          "see skep bootstrap status");
    }
    throw new UserError(
        Exit.CONFLICT,
        host.shownName() + " is the last manager; nothing was changed",
        "first promote another node (skep node promote), or delete the whole swarm with its services and secrets:"
            + " skep bootstrap reset");
  }

  /// Why skep cannot be uninstalled from the host; empty if it can.
  private Optional<String> obstacle(RemoteHost manager, boolean hasNode) throws HostException {
    if (host.trouble().isPresent()) {
      return host.trouble().map(HostReport.Trouble::text);
    }
    if (host.facts().filter(HostFacts::isComplete).isEmpty()) {
      return Optional.of("the login cannot become root");
    }
    var membership = host.member().filter(_ -> !hasNode);
    if (membership.isPresent()
        && !membership.get().swarm().equals(swarm.membership(manager).swarm())) {
      // Workers do not report their swarm, but one that was removed from it reports an error.
      if (!membership.get().swarm().isEmpty() || membership.get().error().isEmpty()) {
        return Optional.of("it belongs to another swarm");
      }
    }
    return Optional.empty();
  }

  private void requireForceIfUnreachable(Optional<NodeRow> node, Optional<String> obstacle) {
    if (obstacle.isPresent()
        && node.filter(NodeRow::isReady).isPresent()
        && !arguments.isOn("--force")) {
      throw new UserError(
          Exit.CONFLICT,
          "%s is a ready node, but skep cannot be uninstalled there: %s; nothing was changed"
              .formatted(host.shownName(), obstacle.get()),
          "fix that, or use --force to remove the node at %s and leave skep installed"
              .formatted(node.get().address()));
    }
  }

  private void showPlan(RemoteHost manager, Optional<NodeRow> node, Optional<String> obstacle)
      throws HostException {
    var demotion = "";
    if (node.filter(NodeRow::isManager).isPresent()) {
      var health = swarm.health(manager);
      // With one voter, which stays, an earlier run has already taken this node's vote.
      if (health.voters() > 1) {
        var quorum = new Quorum(health.voters(), health.reachable());
        demotion =
            ": " + RemovalRules.demotion(host.shownName(), quorum, node.get().isReady()).effect();
      }
    }
    say(
        "Removes %s from the swarm %s:"
            .formatted(HostNames.text(host), bootstrap.inventory().cluster()));
    if (node.isPresent()) {
      var action = node.get().isReady() ? "drains and removes the" : "removes the down";
      say("  " + action + " node " + node.get().hostname() + demotion);
    }
    say(
        obstacle
            .map(why -> "  changes nothing on the host: " + why)
            .orElse("  undoes what bootstrap did on the host; its volumes stay there"));
    say("  deletes it from the swarm's hosts, the saved inventory and the context");
    if (node.isPresent()) {
      var evacuation = evacuation(manager, node.get());
      evacuation.ifPresent(moves ->
          moves.plan().forEach(move -> say("  but first moves " + Evacuation.describe(move))));
      HostData.warn(
          context,
          manager,
          node.get().id(),
          host.shownName(),
          data -> evacuation.map(moves -> moves.remaining(data)).orElse(data).removalEffects());
    }
  }

  private Optional<Evacuation> evacuation(RemoteHost manager, NodeRow node) {
    return arguments.isOn("--move-volumes")
        ? Optional.of(HostData.evacuation(context, manager, node.id(), ""))
        : Optional.empty();
  }

  private void removeNode(RemoteHost manager, NodeRow node, RunLines lines) throws HostException {

    if (node.isReady()) {
      lines.step(host.name(), "node.drain", "drain the node", "begin", "");
      swarm.drain(manager, node.id());
      lines.step(host.name(), "node.drain", "drain the node", "done", "");
    }
    lines.step(host.name(), "node.remove", "remove the node", "begin", "");
    if (node.isReady() && host.member().isPresent()) {
      swarm.leave(bootstrap.connection(host), List.of(manager));
    } else {
      swarm.remove(manager, node);
    }
    lines.step(host.name(), "node.remove", "remove the node", "done", "");
  }

  private Inventory remaining() {
    return bootstrap.inventory().withHosts(others.stream().map(HostReport::entry).toList());
  }

  private void printNotes(List<NodeRow> nodes) {
    if (host.trouble().isPresent()) {
      say(
          "note: to delete skep, its tasks and its state when the host is back: skep bootstrap reset USER@HOST");
    }
    RemovalRules.evenManagers(nodes).ifPresent(this::say);
  }

  private void say(String text) {
    if (!bootstrap.isJson()) {
      context.line(text);
      context.console().out().flush();
    }
  }

  private void printJson(Optional<NodeRow> node, boolean isRemoved, boolean isUninstalled) {
    if (bootstrap.isJson()) {
      context.line(
          JsonText.write(
              Value.noFields()
                  .with("Host", host.name())
                  .with("NodeID", node.map(NodeRow::id).orElse(""))
                  .with("Removed", Value.of(isRemoved))
                  .with("Uninstalled", Value.of(isUninstalled))));
    }
  }
}
