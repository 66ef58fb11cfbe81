package skep.shell.bootstrap;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.base.ProgressWait;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.plan.Addressing;
import skep.bootstrap.plan.BootstrapPlan;
import skep.bootstrap.plan.Deletions;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.Work;
import skep.bootstrap.run.Bootstrapper;
import skep.bootstrap.run.Journal;
import skep.bootstrap.run.RunContext;
import skep.bootstrap.run.SwarmAdmin;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.Wait;
import skep.shell.bootstrap.HostRoster.HostSource;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.text.Failures;
import skep.text.JsonText;

/// `skep bootstrap apply`: inspects, shows the plan, asks once, applies and verifies from outside.
final class ApplyCommand {
  private static final Duration WELL_LIMIT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(250);

  private final CommandContext context;
  private final Bootstrap bootstrap;
  private final SavedSwarm saved;

  /// Name of the host that the operator has asked to replace; empty: none.
  private final String replaced;

  /// The same, unless that host takes its own place.
  private final String leaving;

  private boolean hasStarted;

  ApplyCommand(CommandContext context, Bootstrap bootstrap) {
    this(context, bootstrap, "", "");
  }

  ApplyCommand(CommandContext context, Bootstrap bootstrap, String replaced, String leaving) {
    this.replaced = replaced;
    this.leaving = leaving;
    this.context = context;
    this.bootstrap = bootstrap;
    this.saved = new SavedSwarm(context, bootstrap);
  }

  static Exit run(CommandContext context, Arguments arguments) {
    var inventory = KnownSwarms.of(context).wanted(context, arguments);
    return run(context, arguments, inventory, HostsOptions.source(arguments));
  }

  static Exit run(
      CommandContext context, Arguments arguments, Inventory inventory, HostSource source) {
    try (var bootstrap = Bootstrap.of(context, arguments, inventory, source)) {
      return new ApplyCommand(context, bootstrap).run(arguments.isOn("--dry-run"));
    }
  }

  Exit run(boolean isDry) {
    var start = context.pacer().now();
    bootstrap.inspect();
    bootstrap.show();
    if (bootstrap.isBlocked()) {
      throw blocked();
    }
    var plan = plan();
    try {
      keptVolumes().check();
    } catch (HostException e) {
      throw Bootstrap.failed(e);
    }
    SideChoice.warning(bootstrap.sights()).ifPresent(context::warn);
    var former = FormerNodes.of(bootstrap, replaced);
    former.warnOfData(context);
    if (isDry) {
      PlanText.print(context.console(), bootstrap, plan, former, leaving);
      return Exit.OK;
    }
    if (!plan.isRequired() && !bootstrap.canConfirm()) {
      for (var step : plan.steps()) {
        context.warn("note: use --yes to " + step.title() + " on " + bootstrap.shown(step.host()));
      }
      plan = new BootstrapPlan(List.of());
    }
    boolean isNewKey = !HostProbe.newKeys(bootstrap.sights()).isEmpty();
    if (!plan.isEmpty() || !former.isEmpty() || isNewKey) {
      say(PlanText.summary(plan, bootstrap, former, leaving));
      if (context.console().isForPerson()) {
        PlanText.effects(plan, bootstrap).forEach(this::say);
      }
      Bootstrap.requireYes(bootstrap.mayChange("Go on? [y/N] "));
      // what an ordinary login could not see may change the picture
      bootstrap.complete();
      if (bootstrap.isBlocked()) {
        bootstrap.showFaults();
        throw blocked();
      }
      plan = plan();
      var agreed = former.ids();
      former = FormerNodes.of(bootstrap, replaced);
      if (!agreed.containsAll(former.ids())) {
        former.warnOfData(context);
        say(PlanText.summary(plan, bootstrap, former, leaving));
        Bootstrap.requireYes(bootstrap.isAgreed("Go on? [y/N] "));
      }
    }
    plan = withRuntimes(plan);
    bootstrap.recordBegin();
    if (!former.isEmpty() || !replaced.isEmpty()) {
      // The old node's role is about to be lost, and the swarm may have failed to store it.
      saved.save(bootstrap.inventory());
    }
    former.remove(context);
    int removals = former.all().size();
    if (plan.isEmpty()) {
      var health = verified();
      bootstrap.recordEnd();
      saved.refresh(bootstrap.inventory());
      say(removals + " changes   " + health.text() + " · " + since(start));
      tell(health, removals, start, Duration.ZERO);
      return ended();
    }
    return carryOut(plan, start);
  }

  private KeptVolumes keptVolumes() {
    return new KeptVolumes(bootstrap.sights(), bootstrap::connection);
  }

  /// Without what the hosts that are away make dangerous.
  private BootstrapPlan plan() {
    var plan = bootstrap.plan();
    boolean isFounding = plan.steps().stream().anyMatch(step -> step.work() instanceof Work.Found);
    var away = bootstrap.away();
    if (away.isEmpty()) {
      if (isFounding && bootstrap.swarmHosts().hasSwarm()) {
        throw new UserError(
            Exit.CONFLICT,
            "the swarm %s runs, but none of these hosts is in it; nothing was changed"
                .formatted(bootstrap.inventory().cluster()),
            "first name one of its managers: skep bootstrap add --role manager USER@HOST");
      }
      return plan;
    }
    var names = away.stream().map(HostReport::shownName).collect(Collectors.joining(" "));
    if (isFounding && KnownSwarms.of(context).isKnown(bootstrap.inventory().cluster())) {
      throw new UserError(
          Exit.CONFLICT,
          "no host that answers is in the swarm %s, but %s may be; nothing was changed"
              .formatted(bootstrap.inventory().cluster(), names),
          "bring it back first, or delete this machine's context of that swarm: skep context rm "
              + bootstrap.inventory().cluster());
    }
    requireQuorum(names);
    var managers = bootstrap.inventory().managers().stream().map(HostEntry::name).toList();
    long answering =
        managers.size() - away.stream().filter(host -> managers.contains(host.name())).count();
    if (answering == managers.size() || answering - 1 > managers.size() / 2) {
      return plan;
    }
    var safe = plan.withoutRolls(Set.copyOf(managers));
    if (safe.steps().size() < plan.steps().size()) {
      context.warn(
          "note: no manager is restarted into another version while %s is away: the quorum needs each of them"
              .formatted(names));
    }
    return safe;
  }

  /// Nothing can be added to a swarm that cannot be changed.
  private void requireQuorum(String away) {
    for (var sight : bootstrap.sights()) {
      boolean isManager = sight.membership().filter(SwarmMembership::isManager).isPresent();
      if (isManager) {
        try {
          if (!new SwarmOverSsh().health(bootstrap.probe().host(sight.name())).isWritable()) {
            throw new UserError(
                Exit.NO_LEADER,
                "the managers have no quorum without " + away + "; nothing was changed",
                "bring one back; see skep swarm status for other ways out");
          }
          return;
        } catch (HostException _) {
          // the next one may answer
        }
      }
    }
  }

  /// The hosts that are away, but for a replaced one, which is no longer in the swarm.
  private List<HostReport> leftOut() {
    return bootstrap.away().stream().filter(host -> !host.name().equals(leaving)).toList();
  }

  /// The hosts that were away make it a partial success.
  private Exit ended() {
    var away = leftOut();
    for (var sight : away) {
      context.warn(
          "error: %s was left out: %s"
              .formatted(
                  sight.shownName(), sight.trouble().map(HostReport.Trouble::text).orElse("")));
    }
    if (away.isEmpty()) {
      return Exit.OK;
    }
    context.warn(
        "hint:  the other hosts are done; when it is back: skep bootstrap apply; if it never comes back: skep bootstrap replace %1$s USER@HOST, or skep bootstrap rm %1$s%2$s"
            .formatted(away.getFirst().shownName(), Deletions.NODE));
    return Exit.PARTLY_FAILED;
  }

  /// To people.
  private void say(String text) {
    if (!bootstrap.isJson()) {
      context.line(text);
    }
  }

  /// To programs: what was found and what came of it.
  private void tell(
      SwarmAdmin.Health health, int changes, java.time.Instant start, Duration uploading) {
    if (bootstrap.isJson()) {
      var took = Duration.between(start, context.pacer().now());
      context.line(
          JsonText.write(
              bootstrap
                  .json()
                  .with("Changes", changes)
                  .with("Ms", took.toMillis())
                  .with("MsWithoutUploads", took.minus(uploading).toMillis())
                  .with("Swarm", HostsStatus.json(health))));
    }
  }

  private UserError blocked() {
    if (bootstrap.isJson()) {
      context.line(JsonText.write(bootstrap.json()));
    }
    return hasStarted
        ? new UserError(
            Exit.PARTLY_FAILED,
            "not finished; what was reached is safe",
            "fix the problems above, then run it again")
        : new UserError(Exit.CONFLICT, "nothing was changed: fix the problems above first", "");
  }

  private Exit carryOut(BootstrapPlan plan, java.time.Instant start) {
    var lines = bootstrap.lines();
    try (var _ = saved.lock()) {
      var directory = saved.beginRun(bootstrap.inventory(), start);
      if (!KnownSwarms.of(context).isKnown(bootstrap.inventory().cluster())) {
        saved.save(bootstrap.inventory());
      }
      var journal =
          new Journal(
              directory.resolve("journal.jsonl"),
              directory.getFileName().toString(),
              InstantSource.system());
      keptVolumes().confirm();
      var result = execute(plan, journal, lines);
      if (!result.failures().isEmpty()) {
        return failed(result, lines, directory);
      }
      var health = verified();
      bootstrap.recordEnd();
      saved.keep(bootstrap.inventory());
      say(
          "%s · %d changes · %s (%s without uploads) · log %s"
              .formatted(
                  health.text(),
                  result.changeCount(),
                  since(start),
                  RunLines.seconds(
                      Duration.between(start, context.pacer().now()).minus(lines.uploading())),
                  directory));
      if (plan.steps().stream().anyMatch(step -> step.work() instanceof Work.Found)) {
        say("Next: `skep up` in a Compose project's directory, or `skep service create`");
      }
      tell(health, result.changeCount(), start, lines.uploading());
      return ended();
    } catch (IOException e) {
      throw new UserError(Exit.FAILED, "cannot write a journal: " + Failures.message(e), "");
    } catch (HostException e) {
      throw Bootstrap.failed(e);
    }
  }

  /// Makes or downloads the plan's runtimes. The plan changes if jlink fails.
  private BootstrapPlan withRuntimes(BootstrapPlan plan) {
    var lines = bootstrap.lines();
    try {
      return bootstrap.files().prepare(plan, lines::say) ? plan : withRuntimes(replanned());
    } catch (HostException e) {
      throw Bootstrap.failed(e);
    }
  }

  private BootstrapPlan replanned() {
    bootstrap.inspect();
    if (bootstrap.isBlocked()) {
      bootstrap.showFaults();
      throw blocked();
    }
    return plan();
  }

  /// Runs the plan, and continues with the next runtime on hosts where one did not start.
  private Bootstrapper.Result execute(BootstrapPlan plan, Journal journal, RunLines lines)
      throws HostException {
    hasStarted = true;
    Bootstrapper.Result result;
    try (var _ = lines.open()) {
      for (var host : bootstrap.sights()) {
        long steps = plan.steps().stream().filter(step -> step.host().equals(host.name())).count();
        if (steps > 0) {
          lines.expect(host.name(), steps, role(host));
        }
      }
      result = new Bootstrapper(context(journal, lines)).run(plan, owner());
    }
    if (!bootstrap.files().rejectFailed(bootstrap.sights(), result.failures())) {
      return result;
    }
    lines.say(
        "trying another Java runtime for " + bootstrap.shown(result.failures().keySet().stream()));
    var rest = execute(withRuntimes(replanned()), journal, lines);
    var changes = new TreeMap<>(result.changes());
    rest.changes().forEach((host, count) -> changes.merge(host, count, Integer::sum));
    return new Bootstrapper.Result(changes, rest.failures(), rest.left());
  }

  /// A manager that the inventory lists as a worker is not demoted.
  private static String role(HostReport host) {
    return host.entry().role() == Inventory.Role.MANAGER
            || host.member().filter(SwarmMembership::isManager).isPresent()
        ? "manager"
        : "worker";
  }

  private String owner() {
    return "%s, process %d, since %s"
        .formatted(
            System.getProperty("user.name", "?"),
            ProcessHandle.current().pid(),
            SavedSwarm.STAMP.format(context.pacer().now()));
  }

  private RunContext context(Journal journal, RunLines lines) {
    var addresses = new TreeMap<String, String>();
    var network = bootstrap.inventory().network();
    for (var sight : bootstrap.sights()) {
      sight
          .facts()
          .ifPresent(facts ->
              addresses.put(
                  sight.name(),
                  Addressing.of(sight.entry(), facts, network) + ":" + network.swarmPort()));
    }
    var hosts = new TreeMap<>(bootstrap.probe().hosts());
    bootstrap.away().forEach(away -> hosts.remove(away.name()));
    return new RunContext(
        hosts,
        bootstrap.away().size(),
        bootstrap.files().paths(),
        addresses,
        new SwarmOverSsh(),
        journal,
        lines);
  }

  private Exit failed(Bootstrapper.Result result, RunLines lines, Path directory) {
    context.console().out().flush();
    var states = new LinkedHashMap<String, String>();
    for (var host : bootstrap.inventory().hosts()) {
      states.put(host.name(), "done");
    }
    bootstrap.away().forEach(host -> states.put(host.name(), "left out: it is away"));
    result.left().forEach(step -> states.put(step.host(), "not finished"));
    result.failures().forEach((host, e) -> states.put(host, "FAILED: " + e.text()));
    states.keySet().removeIf(lines::hasResult);
    states.forEach((host, state) -> context.warn(bootstrap.shown(host) + "  " + state));
    result
        .failures()
        .forEach((host, e) -> {
          if (!e.hint().isEmpty()) {
            context.warn("hint for " + bootstrap.shown(host) + ":  " + e.hint());
          }
        });
    throw new UserError(
        Exit.PARTLY_FAILED,
        "%d of %d hosts failed; what was reached is safe, log %s"
            .formatted(result.failures().size(), bootstrap.inventory().hosts().size(), directory),
        bootstrap.isForAll()
            ? "fix it, then: skep bootstrap resume --swarm " + bootstrap.inventory().cluster()
            : "fix it, then type the same line again");
  }

  /// Every host's own daemon is asked, from here.
  private SwarmAdmin.Health verified() {
    var unwell = new TreeMap<String, String>();
    var progress = new ProgressWait(WELL_LIMIT, context.pacer()::now, context.pacer()::pause);
    try {
      return new Wait(context.pacer(), WELL_LIMIT, POLL)
          .extendedWhile(() -> progress.observe(unwell.toString()).hasTimeLeft())
          .found(
              () -> healthy(unwell),
              () -> {
                throw new UserError(
                    Exit.TIMED_OUT,
                    "not all hosts are healthy: " + unwell,
                    "see skep bootstrap status");
              });
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "skep bootstrap resume goes on");
    }
  }

  /// The swarm's health, from the host that sees most nodes: a worker may see only itself.
  ///
  /// @param unwell receives the problems, by host
  /// @return empty when there are problems
  private Optional<SwarmAdmin.Health> healthy(Map<String, String> unwell) {
    unwell.clear();
    var healths = new ArrayList<SwarmAdmin.Health>();
    for (var sight : bootstrap.sights()) {
      if (!sight.isAway() && bootstrap.probe().hosts().containsKey(sight.name())) {
        try {
          var health = new SwarmOverSsh().health(bootstrap.probe().host(sight.name()));
          healths.add(health);
          if (!health.isWholeBut(bootstrap.away().size())
              || health.managers() - health.reachable() > leftOut().size()) {
            unwell.put(sight.shownName(), health.text());
          }
        } catch (HostException e) {
          unwell.put(sight.shownName(), e.text());
        }
      }
    }
    return unwell.isEmpty()
        ? healths.stream().max(Comparator.comparingInt(SwarmAdmin.Health::nodes))
        : Optional.empty();
  }

  private String since(java.time.Instant start) {
    return RunLines.seconds(Duration.between(start, context.pacer().now()));
  }
}
