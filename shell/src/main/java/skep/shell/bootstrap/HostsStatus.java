package skep.shell.bootstrap;

import java.util.List;
import java.util.Optional;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.ShownNames;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.run.Journal;
import skep.bootstrap.run.SwarmAdmin;
import skep.bootstrap.run.UndoRunner;
import skep.common.Exit;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.format.TextTable;
import skep.text.JsonText;
import skep.text.Value;

/// `skep bootstrap status`: what is on each host, and what the last run did there.
final class HostsStatus {
  private final CommandContext context;
  private final Bootstrap bootstrap;

  private HostsStatus(CommandContext context, Bootstrap bootstrap) {
    this.context = context;
    this.bootstrap = bootstrap;
  }

  static Exit run(CommandContext context, Arguments arguments) {
    try (var bootstrap = Bootstrap.ofNamed(context, arguments)) {
      return new HostsStatus(context, bootstrap).run();
    }
  }

  private Exit run() {
    bootstrap.see();
    var health = health();
    if (health.filter(SwarmAdmin.Health::isWritable).isPresent()) {
      bootstrap.record();
    }
    if (bootstrap.isJson()) {
      var hosts = Value.list(bootstrap.sights(), this::json);
      var document = Value.noFields().with("Hosts", hosts);
      context.line(
          JsonText.write(health.map(well -> document.with("Swarm", json(well))).orElse(document)));
    } else {
      var lines =
          new TextTable("HOST  SSH  DAEMON  VERSION  SWARM  INSTALLED  GIVEN AS  LAST STEP");
      bootstrap.sights().forEach(sight -> lines.row(line(sight)));
      context.console().out().print(lines);
      health.ifPresent(well -> context.line(well.text()));
    }
    long silent = bootstrap.sights().stream().filter(sight -> sight.facts().isEmpty()).count();
    bootstrap
        .sights()
        .forEach(sight ->
            sight
                .trouble()
                .ifPresent(trouble -> {
                  context.warn(" X " + sight.shownName() + " " + trouble.text());
                  context.warn("     " + trouble.fix());
                }));
    if (silent == bootstrap.sights().size()) {
      return Exit.UNREACHABLE;
    }
    if (silent > 0) {
      return Exit.PARTLY_FAILED;
    }
    return health.filter(well -> !well.isWritable()).isPresent() ? Exit.NO_LEADER : Exit.OK;
  }

  static Value json(SwarmAdmin.Health health) {
    return Value.noFields()
        .with("Voters", health.voters())
        .with("Reachable", health.reachable())
        .with("Managers", health.managers())
        .with("Tolerance", health.tolerance())
        .with("Writable", health.isWritable())
        .with("Nodes", health.nodes())
        .with("Ready", health.ready());
  }

  private Value json(HostReport sight) {
    var row =
        Value.noFields()
            .with("Name", sight.name())
            .with("Node", HostNames.nodeName(bootstrap, sight));
    if (sight.facts().isEmpty()) {
      return row.with("Trouble", sight.trouble().map(HostReport.Trouble::text).orElse(""));
    }
    var skep = sight.facts().get().skep();
    return row.with("Running", skep.isRunning())
        .with("Supervised", skep.file("supervised").equals("yes"))
        .with("Version", skep.membership().map(SwarmMembership::version).orElse(""))
        .with("Part", skep.membership().map(HostsStatus::place).orElse(""))
        .with("Installed", skep.file("current").replace("versions/", ""))
        .with("LastStep", lastStep(sight));
  }

  private List<String> line(HostReport sight) {
    var given = ShownNames.given(sight.entry());
    if (sight.facts().isEmpty()) {
      return List.of(sight.shownName(), "X", "-", "-", "-", "-", given, "-");
    }
    var skep = sight.facts().get().skep();
    var daemon =
        skep.isRunning() ? (skep.file("supervised").equals("yes") ? "runs" : "by hand") : "-";
    return List.of(
        sight.shownName(),
        sight.connectMillis() + "ms",
        daemon,
        skep.membership().map(SwarmMembership::version).orElse("-"),
        skep.membership().map(HostsStatus::place).orElse("-"),
        skep.file("current").isEmpty() ? "-" : skep.file("current").replace("versions/", ""),
        given,
        lastStep(sight));
  }

  private static String place(SwarmMembership membership) {
    if (!membership.isMember()) {
      return "none";
    }
    return (membership.isManager() ? "manager" : "worker")
        + (membership.state().equals("active") ? "" : " " + membership.state());
  }

  private String lastStep(HostReport sight) {
    try {
      var entries = UndoRunner.journal(bootstrap.probe().host(sight.name()));
      return entries.isEmpty() ? "-" : text(entries.getLast());
    } catch (HostException _) {
      return "?";
    }
  }

  private static String text(Journal.Entry entry) {
    return "%s %s %s".formatted(entry.step(), entry.state(), entry.time());
  }

  /// As the first host tells that sees more than itself: a worker may not.
  private Optional<SwarmAdmin.Health> health() {
    var door = new SwarmOverSsh();
    var ofOne = Optional.<SwarmAdmin.Health>empty();
    for (var sight : bootstrap.sights()) {
      if (sight.membership().isPresent()) {
        try {
          var health = door.health(bootstrap.probe().host(sight.name()));
          if (health.nodes() > 1) {
            return Optional.of(health);
          }
          ofOne = Optional.of(health);
        } catch (HostException _) {
          // the next one is asked
        }
      }
    }
    return ofOne;
  }
}
