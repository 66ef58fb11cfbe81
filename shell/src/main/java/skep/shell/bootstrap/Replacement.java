package skep.shell.bootstrap;

import java.io.IOException;
import java.util.List;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.run.UndoRunner;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.NodeData;
import skep.shell.command.CommandContext;
import skep.text.Failures;

/// Puts a new host in the place of another one. The order keeps the managers' quorum: an old host
/// that lives stays until the new one has joined; a dead one is removed first, see [FormerNodes].
/// What is done already is left alone, so a run that was cut short is finished by the same line.
final class Replacement {
  private final CommandContext context;
  private final Bootstrap bootstrap;
  private final HostEntry old;
  private final HostEntry newcomer;
  private final boolean movesVolumes;
  private final SwarmOverSsh swarm = new SwarmOverSsh();

  /// @param newcomer the same host as `old` when that was reinstalled
  Replacement(
      CommandContext context,
      Bootstrap bootstrap,
      HostEntry old,
      HostEntry newcomer,
      boolean movesVolumes) {
    this.movesVolumes = movesVolumes;
    this.context = context;
    this.bootstrap = bootstrap;
    this.old = old;
    this.newcomer = newcomer;
  }

  Exit run(boolean isDry) {
    boolean isInPlace = old.name().equals(newcomer.name());
    if (isInPlace) {
      bootstrap.probe().expectKey(old.name(), ""); // a reinstalled host has a new one
      bootstrap.see();
    }
    boolean isResumed = isInPlace && HostNames.isPending(bootstrap, old.name());
    boolean isMember = bootstrap.sight(old).member().isPresent();
    // Earlier versions let a reinstalled host join beside its dead self.
    boolean hasTwin = isInPlace && isMember && !FormerNodes.of(bootstrap, old.name()).isEmpty();
    if (isInPlace && !isResumed && !hasTwin && bootstrap.sight(old).isInSwarm()) {
      throw new UserError(
          Exit.CONFLICT,
          shown(old) + " is a node of the swarm and was not reinstalled; nothing was changed",
          "if its daemon is off, or to finish its setup: skep bootstrap apply");
    }
    boolean hasLeft = !isInPlace && bootstrap.sight(newcomer).member().isPresent() && !hasNode();
    if (movesVolumes && !isMember && !hasLeft) {
      throw new UserError(
          Exit.CONFLICT,
          "the volumes of %s cannot be moved, because its daemon does not answer; nothing was changed"
              .formatted(shown(old)),
          "leave out --move-volumes; `skep doctor` shows how each of its volumes can go on");
    }
    if (isInPlace && isMember) {
      say("the replacement of %s is being finished".formatted(shown(old)));
    } else {
      var oldText = HostNames.text(bootstrap.sight(old));
      say(
          isMember
              ? "%s takes the place of %s, which is then drained and removed"
                  .formatted(shown(newcomer), oldText)
              : "%s is removed from the swarm, then %s joins".formatted(oldText, shown(newcomer)));
      bootstrap.sight(old).member().ifPresent(this::warnOfData);
    }
    var saved = new SavedSwarm(context, bootstrap);
    var apply = new ApplyCommand(context, bootstrap, old.name(), isInPlace ? "" : old.name());
    var exit = apply.run(isDry);
    if (isDry) {
      return exit;
    }
    if (!isInPlace) {
      retire(isMember && hasNode());
    }
    var remaining =
        bootstrap.inventory().hosts().stream()
            .filter(host -> isInPlace || !host.name().equals(old.name()))
            .toList();
    try {
      saved.shrinkTo(bootstrap.inventory().withHosts(remaining));
    } catch (IOException e) {
      context.warn("warning: inventory and context were not saved: " + Failures.message(e));
    }
    if (!isInPlace) {
      bootstrap.swarmHosts().forget(bootstrap.inventory(), bootstrap.sights(), old.name());
    }
    say(shown(newcomer) + " is in the place of " + (isInPlace ? "its old self" : shown(old)));
    offerEmptyMembers();
    return exit;
  }

  private void offerEmptyMembers() {
    try {
      var node = swarm.membership(bootstrap.probe().connected(newcomer.name())).node();
      var manager = managers().stream().findFirst().orElse(bootstrap.probe().host(newcomer.name()));
      new EmptyMembers(HostData.through(context, manager), bootstrap::isAgreed).offer(node);
    } catch (HostException | ApiException | UnreachableException e) {
      context.warn(
          "warning: no member of a cluster was started on %s (%s); see `skep status`"
              .formatted(shown(newcomer), Failures.message(e)));
    }
  }

  /// False if the swarm is known to have no node of the old host.
  private boolean hasNode() {
    return bootstrap.swarmHosts().of(old.name()).map(host -> host.node().isPresent()).orElse(true);
  }

  /// Unless volumes are moved, the new host gets none of the old one's data.
  private void warnOfData(SwarmMembership member) {
    var manager = managers().stream().findFirst().orElse(bootstrap.probe().host(old.name()));
    HostData.requireRemovable(context, manager, member.node());
    try {
      HostData.warn(context, manager, member.node(), shown(old), data -> effects(manager, data));
    } catch (UserError _) {
      // The removal meets the same obstacle, and reports it before it changes anything.
    }
  }

  private List<String> effects(RemoteHost manager, NodeData data) {
    if (!movesVolumes) {
      return data.removalEffects();
    }
    var rest = HostData.evacuation(context, manager, data.nodeId(), "").remaining(data);
    data.volumes().stream()
        .filter(volume -> !rest.volumes().contains(volume))
        .forEach(volume -> say("volume %s moves to %s".formatted(volume.name(), shown(newcomer))));
    return rest.removalEffects();
  }

  private String shown(HostEntry host) {
    return bootstrap.shown(host.name());
  }

  /// To people.
  private void say(String text) {
    if (!bootstrap.isJson()) {
      context.line(text);
    }
  }

  /// Managers that stay and answer.
  private List<RemoteHost> managers() {
    return bootstrap.managers().stream()
        .filter(sight -> !sight.name().equals(old.name()))
        .map(bootstrap::connection)
        .toList();
  }

  private RemoteHost manager() {
    return managers().stream()
        .findFirst()
        .orElseThrow(() ->
            new UserError(
                Exit.UNREACHABLE,
                "no manager answers but " + shown(old) + "; nothing was changed",
                "see skep bootstrap status"));
  }

  private void requireAgreement() {
    if (!bootstrap.mayChange("Take " + shown(old) + " out of the swarm? [y/N] ")) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "not confirmed; " + shown(old) + " stays",
          "use --yes to continue");
    }
  }

  /// Takes the old host out once the new one is there, and skep off it.
  private void retire(boolean isMember) {
    if (!bootstrap.probe().hosts().containsKey(old.name()) || bootstrap.sight(old).isAway()) {
      return;
    }
    requireAgreement();
    bootstrap.see(); // the new host may be a manager now
    try {
      var host = bootstrap.probe().host(old.name());
      var lines = bootstrap.lines();
      if (movesVolumes && isMember) {
        var target = swarm.membership(bootstrap.probe().host(newcomer.name())).node();
        HostData.evacuation(context, manager(), swarm.membership(host).node(), target).run();
      }
      if (isMember) {
        lines.say("draining " + shown(old));
        swarm.drain(manager(), swarm.membership(host).node());
        swarm.leave(host, managers());
      }
      try (var _ = lines.open()) {
        new UndoRunner(swarm, lines).undo(old.name(), host, managers());
      }
    } catch (HostException e) {
      throw Bootstrap.failed(e);
    }
  }
}
