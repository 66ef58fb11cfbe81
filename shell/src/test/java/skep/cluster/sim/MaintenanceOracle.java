package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.cluster.sim.UserCommand.Kind;
import skep.cluster.sim.UserInvariants.Check;
import skep.cluster.sim.UserScript.Situation;
import skep.model.Maintenance.MaintenanceSpec;

/// Compares the table that each node serves with the last `maintenance` command that was written,
/// whatever has been deployed, rolled back or removed since.
final class MaintenanceOracle {
  /// Longer than a table takes to reach a healthy node.
  private static final Duration DELIVERY = Duration.ofSeconds(5);

  private final SimScheduler world;
  private final UserInvariants invariants;
  private final UserScript script;
  private final List<UserCommand> commands = new ArrayList<>();

  MaintenanceOracle(SimScheduler world, UserInvariants invariants, UserScript script) {
    this.world = world;
    this.invariants = invariants;
    this.script = script;
  }

  void began(UserCommand command) {
    if (command.kind == Kind.MAINTENANCE) {
      commands.add(command);
    }
  }

  void ended(UserCommand command, int exit) {
    if (command.kind == Kind.UP && exit == 0 && expected().isPresent()) {
      script.saw(Situation.UP_DURING_MAINTENANCE);
    }
    if (command.kind != Kind.MAINTENANCE) {
      return;
    }
    if (command.hasChangedSomething) {
      invariants.fail(Check.MAINTENANCE, "%s has changed a service", command);
    }
    if (exit == 0 && !command.hasWritten()) {
      invariants.fail(Check.MAINTENANCE, "%s exits with 0 without a write", command);
    }
    if (exit == 0 && last().equals(Optional.of(command)) && invariants.isCalmSince(world.now())) {
      checkNodes();
    }
  }

  void checkRegularly() {
    var since = last().flatMap(command -> command.wroteAt).orElse(Instant.EPOCH);
    if (since.plus(DELIVERY).isBefore(world.now()) && invariants.isCalmSince(world.now())) {
      checkNodes();
    }
  }

  private Optional<UserCommand> last() {
    return commands.stream()
        .filter(UserCommand::hasWritten)
        .max(Comparator.comparing(command -> command.wroteAt.orElseThrow()));
  }

  /// The message, which is the last word of `maintenance on`.
  private Optional<String> expected() {
    return last().filter(it -> it.has("on")).map(it -> it.line.replaceFirst(".* ", ""));
  }

  private void checkNodes() {
    for (var host : invariants.members()) {
      for (var route : host.ingress().table().httpRoutes()) {
        var served = route.maintenance().map(MaintenanceSpec::message);
        if (!served.equals(expected())) {
          invariants.fail(
              Check.MAINTENANCE,
              "%s serves %s with %s after %s",
              host.name,
              route.match(),
              served,
              last());
        }
      }
    }
  }
}
