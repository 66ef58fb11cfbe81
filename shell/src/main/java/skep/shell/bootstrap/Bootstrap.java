package skep.shell.bootstrap;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.plan.BootstrapPlan;
import skep.bootstrap.plan.EncryptionPlan;
import skep.bootstrap.plan.FirewallPlan;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.LeftBehind;
import skep.bootstrap.plan.Preflight;
import skep.bootstrap.plan.Preflight.HostProblem;
import skep.bootstrap.plan.Preflight.PortTry;
import skep.bootstrap.run.ReleaseFiles;
import skep.bootstrap.ssh.SshConfig;
import skep.bootstrap.ssh.SshConnector;
import skep.common.Exit;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.model.Node.NodeRole;
import skep.shell.bootstrap.HostRoster.HostSource;
import skep.shell.bootstrap.HostRoster.MatchedHost;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.context.AskedSecrets;
import skep.shell.context.Contexts;
import skep.shell.context.DaemonApi;
import skep.shell.swarm.EncryptFlag;
import skep.text.Value;

/// One call of a bootstrap command: the hosts it is about, what was found there, and the operator
/// who is shown it and asked.
final class Bootstrap implements AutoCloseable {
  private static final Duration CLOUD_INIT_LIMIT = Duration.ofMinutes(5);

  /// Logins to a host that reboots stay below the rate of `ufw limit`.
  private static final Duration CLOUD_INIT_POLL = Duration.ofSeconds(10);

  private final CommandContext context;
  private final Arguments arguments;
  private Inventory inventory;

  /// Names of the hosts that may be changed.
  private Set<String> chosen;

  private final HostProbe probe;
  private final HostSource source;
  private final SwarmHosts swarmHosts;
  private final ReleaseFiles files;
  private final ProgramJar jar;
  private List<HostReport> sights = List.of();
  private List<PortTry> tries = List.of();
  private List<HostProblem> faults = List.of();
  private Duration took = Duration.ZERO;
  private boolean hasAgreed;

  /// Whether the command refuses a swarm that recoveries have split.
  private boolean needsOneSide = true;

  private Optional<SwarmMembership> keptSide = Optional.empty();

  /// Whether the inventory is final: the swarm was asked, or the command has chosen its hosts.
  private boolean isMerged;

  private Bootstrap(
      CommandContext context,
      Arguments arguments,
      Inventory inventory,
      HostSource source,
      HostProbe probe,
      ProgramJar jar) {
    this.context = context;
    this.arguments = arguments;
    this.inventory = inventory;
    this.chosen = names(inventory);
    this.source = source;
    this.swarmHosts = new SwarmHosts(context, probe, source);
    this.probe = probe;
    this.jar = jar;
    this.files = releaseFiles(context, arguments, jar);
  }

  private static Set<String> names(Inventory inventory) {
    return inventory.hosts().stream().map(HostEntry::name).collect(Collectors.toSet());
  }

  /// For a command that reports on or resets hosts: those that it names, else the whole swarm.
  static Bootstrap ofNamed(CommandContext context, Arguments arguments) {
    var source =
        HostsOptions.source(arguments) == HostSource.SAVED ? HostSource.SAVED : HostSource.EXACT;
    var bootstrap = of(context, arguments, HostsOptions.inventory(context, arguments), source);
    bootstrap.needsOneSide = false;
    return bootstrap;
  }

  /// @param inventory has no hosts if only the swarm knows them
  static Bootstrap of(
      CommandContext context, Arguments arguments, Inventory inventory, HostSource source) {
    HostsOptions.requireKeyFile(context, arguments);
    var secrets = new AskedSecrets(context::console, HostsOptions.password(context, arguments));
    var connector =
        connector(context, inventory.cluster(), configured(context, arguments, inventory), secrets);
    var probe = new HostProbe(inventory, connector, secrets, new SwarmOverSsh());
    return new Bootstrap(
        context, arguments, inventory, source, probe, ProgramJar.of(arguments.text("--jar")));
  }

  /// @param file an SSH configuration in place of the user's
  static SshConnector connector(
      CommandContext context, String swarm, Optional<Path> file, AskedSecrets secrets) {
    var places = places(context);
    var config =
        SshConfig.ofSystem(places.home(), file, context.environment().getOrDefault("PATH", ""))
            .remembering(new Contexts(places).openSshLogins(swarm));
    return new SshConnector(config, secrets, context.environment());
  }

  /// A missing file is refused here: without it every host would look dead.
  private static Optional<Path> configured(
      CommandContext context, Arguments arguments, Inventory inventory) {
    var variable = context.console().environment().getOrDefault("SKEP_SSH_CONFIG", "");
    var named =
        arguments.has("--ssh-config") || variable.isEmpty()
            ? SshConfigFile.of(context, arguments, inventory)
            : variable;
    var file = Optional.of(named).filter(path -> !path.isEmpty()).map(Path::of);
    if (file.isPresent() && !named.equals("none") && !Files.isReadable(file.get())) {
      throw UserError.usage(
          "cannot read the SSH configuration " + named,
          "name another file with --ssh-config, or use --ssh-config '' for ~/.ssh/config");
    }
    return file;
  }

  private static UserDirectories places(CommandContext context) {
    return UserDirectories.of(context.console().environment());
  }

  private static ReleaseFiles releaseFiles(
      CommandContext context, Arguments arguments, ProgramJar jar) {
    try {
      var cache = places(context).cache().resolve("runtimes");
      var version = arguments.text("--jar").isEmpty() ? context.version() : jar.version();
      var files = new ReleaseFiles(version, jar.path(), cache, context.console().environment());
      for (var file : arguments.texts("--runtime")) {
        files.addRuntime(Path.of(file));
      }
      return files;
    } catch (HostException e) {
      jar.close();
      throw failed(e);
    }
  }

  static UserError failed(HostException e) {
    return new UserError(
        switch (e.reason()) {
          case UNREACHABLE -> Exit.UNREACHABLE;
          case TIMED_OUT -> Exit.TIMED_OUT;
          case KEY_CHANGED, KEY_UNKNOWN, KEY_UNCONFIRMED, AUTHENTICATION, FAILED -> Exit.FAILED;
        },
        e.text(),
        e.hint());
  }

  Inventory inventory() {
    return inventory;
  }

  HostProbe probe() {
    return probe;
  }

  HostReport sight(HostEntry host) {
    return sights.stream()
        .filter(sight -> sight.name().equals(host.name()))
        .findFirst()
        .orElseThrow();
  }

  List<HostReport> sights() {
    return sights;
  }

  /// The hosts whose daemons say that they are managers.
  List<HostReport> managers() {
    return sights.stream()
        .filter(sight -> sight.member().filter(SwarmMembership::isManager).isPresent())
        .toList();
  }

  RemoteHost connection(HostReport host) {
    return probe.host(host.name());
  }

  /// Whether the run may change the host.
  boolean isChosen(HostReport host) {
    return chosen.contains(host.name());
  }

  private void keep(List<HostReport> reports) {
    if (needsOneSide && keptSide.isEmpty()) {
      keptSide = SideChoice.kept(HostNames.named(this, reports), arguments.text("--keep"));
    }
    sights = HostNames.named(this, LeftBehind.marked(reports, keptSide));
    requirePinnedSwarm();
  }

  /// These commands have logins of their own, which the pin of a shell's connection does not guard.
  private void requirePinnedSwarm() {
    if (context.api() instanceof DaemonApi api && api.place().equals(inventory.cluster())) {
      var pinned = api.pin().id();
      var found = managers().stream().map(host -> host.member().orElseThrow().swarm()).toList();
      if (!pinned.isEmpty() && !found.isEmpty() && !found.contains(pinned)) {
        throw new UserError(
            Exit.CONFLICT,
            "nothing was changed on the hosts of " + inventory.cluster(),
            api.pin().refusal());
      }
    }
  }

  /// The name that people see for a host of the inventory.
  String shown(String name) {
    return HostReport.shownName(sights, name);
  }

  /// The same for several, separated by spaces.
  String shown(Stream<String> names) {
    return names.map(this::shown).collect(Collectors.joining(" "));
  }

  /// For the progress of changes.
  RunLines lines() {
    var detail =
        isJson()
            ? RunLines.Detail.JSON
            : arguments.isOn("--verbose") ? RunLines.Detail.STEPS : RunLines.Detail.HOSTS;
    return new RunLines(context.console(), context.pacer(), detail, this::shown);
  }

  ReleaseFiles files() {
    return files;
  }

  /// Inspects all hosts, and asks first if a login takes a password and the key is new.
  void inspect() {
    var start = context.pacer().now();
    try {
      keep(probe.inspect());
      merge();
      confirmKeys();
      awaitCloudInit();
      var withManagers = LeftBehind.withFormerManagers(inventory, sights, chosen);
      if (!withManagers.equals(inventory)) {
        use(withManagers, chosen);
      }
      keep(probe.addressed(sights));
      tries = probe.ports(sights);
    } catch (HostException e) {
      throw failed(e);
    }
    judge(start);
  }

  /// A first boot may still install Docker, change the firewall or reboot. Members are past that,
  /// so a cloud-init that never ends does not delay their upgrades.
  private void awaitCloudInit() throws HostException {
    Predicate<HostReport> isBusy =
        host -> host.facts().filter(it -> it.runsCloudInit() && !it.isMember()).isPresent();
    var names = changing(isBusy);
    if (!names.isEmpty()) {
      context.warn(
          "waiting up to %d minutes for cloud-init to finish on %s"
              .formatted(CLOUD_INIT_LIMIT.toMinutes(), shown(names.stream().sorted())));
    }
    var isAwaited = isBusy.or(HostReport::isAway).and(host -> names.contains(host.name()));
    var deadline = context.pacer().now().plus(CLOUD_INIT_LIMIT);
    while (sights.stream().anyMatch(isAwaited) && context.pacer().now().isBefore(deadline)) {
      try {
        context.pacer().pause(CLOUD_INIT_POLL);
      } catch (InterruptedException _) {
        throw UserError.interrupted("interrupted", "");
      }
      away().stream().filter(isAwaited).forEach(host -> probe.disconnect(host.name()));
      keep(probe.again(sights, isAwaited));
    }
  }

  /// Brings the inventory up to date as soon as a manager can be asked.
  private void merge() throws HostException {
    var merged = isMerged ? Optional.<Inventory>empty() : swarmHosts.merged(inventory, sights);
    if (merged.isPresent()) {
      SideChoice.requireNodes(sights, swarmHosts::hasNode);
      var changing = new HashSet<>(names(merged.get()));
      if (source == HostSource.FILE) {
        changing.retainAll(names(inventory));
      }
      use(merged.get(), changing);
    }
  }

  private void use(Inventory other, Set<String> changing) throws HostException {
    isMerged = true;
    inventory = other;
    chosen = changing;
    keep(probe.use(other, sights));
  }

  /// Continues with more hosts.
  ///
  /// @param changing names of the hosts that may be changed; the others are only inspected
  void choose(Inventory wanted, Set<String> changing) {
    try {
      use(wanted, changing);
    } catch (HostException e) {
      throw failed(e);
    }
  }

  SwarmHosts swarmHosts() {
    return swarmHosts;
  }

  /// Stores the hosts as they are.
  void record() {
    swarmHosts.record(inventory, sights, Set.of(), Set.of()).ifPresent(swarmHosts::warn);
  }

  /// Stores hosts as not set up, so that the next `apply` installs them although their nodes are
  /// gone.
  void recordPending(Set<String> names) {
    var _ = swarmHosts.record(inventory, sights, names, Set.of());
  }

  /// Stores the hosts before a run, so that any administrator can finish it.
  void recordBegin() {
    recordPending(changing(sight -> sight.facts().filter(facts -> !facts.isMember()).isPresent()));
  }

  /// Stores the hosts after a run that succeeded.
  void recordEnd() {
    swarmHosts.record(inventory, sights, Set.of(), changing(_ -> true)).ifPresent(swarmHosts::warn);
  }

  private Set<String> changing(Predicate<HostReport> test) {
    return sights.stream()
        .filter(sight -> chosen.contains(sight.name()) && !sight.isAway() && test.test(sight))
        .map(HostReport::name)
        .collect(Collectors.toSet());
  }

  /// Confirming the key of a jump host can reveal the new key of the host behind it.
  private void confirmKeys() throws HostException {
    var asked = new HashSet<String>();
    while (sights.stream().anyMatch(Bootstrap::isUnconfirmed)
        && asked.add(unconfirmed())
        && isAgreed(unconfirmed())) {
      probe.trustNew();
      keep(probe.completed(sights));
      probe.storeKeys();
      merge();
    }
  }

  /// Like {@link #see}, for commands that go on to act as root: new keys must be confirmed first.
  void seeConfirmed() throws HostException {
    keep(probe.inspect());
    merge();
    var keys = String.join("  ", HostProbe.newKeys(sights));
    if (!keys.isEmpty()) {
      if (!isAgreed("New host keys: " + keys + "\nAre they theirs? [y/N] ")) {
        throw new UserError(
            Exit.NEEDS_CONFIRMATION,
            "new host keys were not confirmed: " + keys + "; nothing was changed",
            "check them, then use --yes");
      }
      probe.trustNew();
      keep(probe.completed(sights));
      merge();
    }
    confirmKeys();
  }

  /// Inspects all hosts without trying their ports.
  void see() {
    try {
      keep(probe.inspect());
      merge();
    } catch (HostException e) {
      throw failed(e);
    }
  }

  /// Completes the partial inspections, now that the operator has confirmed.
  void complete() {
    var start = context.pacer().now();
    try {
      if (!HostProbe.newKeys(sights).isEmpty()) {
        probe.trustNew();
      }
      long members = members();
      keep(probe.completed(sights));
      boolean wasMerged = isMerged;
      merge();
      if (members() != members || isMerged != wasMerged) { // Their addresses were not known before.
        keep(probe.addressed(sights));
        tries = probe.ports(sights);
      }
    } catch (HostException e) {
      throw failed(e);
    }
    judge(start);
  }

  private long members() {
    return sights.stream()
        .flatMap(sight -> sight.facts().stream())
        .filter(HostFacts::isMember)
        .count();
  }

  private void judge(Instant start) {
    sights.stream().filter(sight -> chosen.contains(sight.name())).forEach(files::findDownload);
    boolean isEvenAllowed =
        !arguments.command().options().contains(HostsOptions.EVEN) || hasAllManagers();

    faults =
        new ArrayList<>(
            Preflight.faults(
                inventory,
                sights,
                relevantTries(),
                files.release(),
                isEvenAllowed || arguments.isOn("--allow-even"),
                chosen));
    faults.addAll(firewalls().notes());
    faults.addAll(encryption().problems());
    took = Duration.between(start, context.pacer().now());
  }

  /// Whether the run adds no manager, and so is not the cause of an even number.
  private boolean hasAllManagers() {
    return inventory.managers().stream()
        .allMatch(host ->
            swarmHosts
                .of(host.name())
                .flatMap(MatchedHost::node)
                .filter(node -> node.spec().role() == NodeRole.MANAGER)
                .isPresent());
  }

  private static boolean isUnconfirmed(HostReport sight) {
    return sight
        .trouble()
        .filter(trouble -> trouble.reason() == HostException.Reason.KEY_UNCONFIRMED)
        .isPresent();
  }

  private String unconfirmed() {
    var text = new StringBuilder("New host keys, to be confirmed before logging in:\n");
    sights.stream()
        .filter(Bootstrap::isUnconfirmed)
        .forEach(sight ->
            text.append("  ")
                .append(sight.shownName())
                .append("  ")
                .append(sight.trouble().map(HostReport.Trouble::text).orElse(""))
                .append('\n'));
    HostProbe.newKeys(sights).forEach(key -> text.append("  ").append(key).append('\n'));
    return text + "Are they theirs? [y/N] ";
  }

  /// Whether hosts may be changed; one yes counts for all that this call does.
  boolean mayChange(String question) {
    hasAgreed = hasAgreed || isAgreed(question);
    return hasAgreed;
  }

  static void requireYes(boolean isAgreed) {
    if (!isAgreed) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION, "not confirmed; nothing was changed", "use --yes to continue");
    }
  }

  /// Whether the operator confirms. Without a terminal, only a flag can confirm.
  boolean isAgreed(String question) {
    if (arguments.isOn("--yes")) {
      return true;
    }
    var keyboard = context.console().keyboard();
    if (!keyboard.isAttended()) {
      return false;
    }
    context.console().out().flush();
    return keyboard.confirms(question);
  }

  boolean canConfirm() {
    return arguments.isOn("--yes") || context.console().keyboard().isAttended();
  }

  boolean isBlocked() {
    return faults.stream().anyMatch(HostProblem::isBlocking);
  }

  /// The file given or remembered as ssh's configuration; empty: none.
  String sshConfig() {
    return SshConfigFile.of(context, arguments, inventory);
  }

  boolean isJson() {
    return arguments.text("--format").equals("json");
  }

  /// What was found, for programs.
  Value json() {
    return PreflightText.json(sights, tries, faults);
  }

  /// Shows the findings to people; programs get them once, at the end.
  void show() {
    if (isJson()) {
      return;
    }
    context.line(
        "Preflight  %d host%s  %s   (read-only, nothing changed yet)"
            .formatted(sights.size(), sights.size() == 1 ? "" : "s", RunLines.seconds(took)));
    context
        .console()
        .out()
        .print(PreflightText.table(sights, relevantTries(), context.console().width()));
    var legend = HostNames.legend(sights);
    if (!legend.isEmpty()) {
      context.line(legend);
    }
    context.console().out().print(PreflightText.faults(faults, sights));
    var keys = HostProbe.newKeys(sights);
    if (!keys.isEmpty() && !probe.isNewTrusted()) {
      context.line("New host keys: " + String.join("  ", keys) + "   (stored when you say yes)");
    }
    context.console().out().flush();
  }

  void showFaults() {
    if (isJson()) {
      return;
    }
    context.console().out().print(PreflightText.faults(faults, sights));
    context.console().out().flush();
  }

  /// Whether all hosts of the inventory may be changed.
  boolean isForAll() {
    return chosen.size() == inventory.hosts().size();
  }

  /// Whether something is wrong with a host, in the way of the others or not.
  boolean hasProblems() {
    return faults.stream().anyMatch(fault -> fault.grade() != HostProblem.Grade.NOTE);
  }

  /// The hosts that are left out, since nothing answers there.
  List<HostReport> away() {
    return sights.stream().filter(HostReport::isAway).toList();
  }

  BootstrapPlan plan() {
    var plan = BootstrapPlan.of(inventory, sights, files.release()).only(chosen);
    return firewalls().addedTo(encryption().addedTo(plan));
  }

  private List<PortTry> relevantTries() {
    return firewalls().relevant(encryption().relevant(tries));
  }

  EncryptionPlan encryption() {
    var flag = Optional.of(EncryptFlag.OPTION.name()).filter(arguments::has);
    return new EncryptionPlan(sights, chosen, flag.map(arguments::isOn));
  }

  private FirewallPlan firewalls() {
    var flag = Optional.of(HostsOptions.OPEN_FIREWALL.name()).filter(arguments::has);
    return FirewallPlan.of(sights, chosen, flag.map(arguments::isOn));
  }

  @Override
  public void close() {
    probe.close();
    jar.close();
  }
}
