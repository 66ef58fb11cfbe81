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
import java.util.stream.Collectors;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.plan.BootstrapPlan;
import skep.bootstrap.plan.FirewallPlan;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.Preflight;
import skep.bootstrap.plan.Preflight.HostProblem;
import skep.bootstrap.plan.Preflight.PortTry;
import skep.bootstrap.run.ReleaseFiles;
import skep.bootstrap.ssh.SshConfig;
import skep.bootstrap.ssh.SshConnector;
import skep.shell.context.AskedSecrets;
import skep.shell.context.Contexts.UserDirectories;
import skep.shell.kit.Arguments;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Exit;
import skep.shell.kit.OutputFlags;
import skep.shell.kit.UserError;
import skep.text.Value;

/// One call of a bootstrap command: the hosts it is about, what was found there, and the operator
/// who is shown it and asked.
final class Bootstrap implements AutoCloseable {
  private final CommandContext context;
  private final Arguments arguments;
  private final Inventory inventory;

  /// Names of the hosts that may be changed.
  private final Set<String> chosen;

  private final HostProbe probe;
  private final ReleaseFiles files;
  private final ProgramJar jar;
  private List<HostReport> sights = List.of();
  private List<PortTry> tries = List.of();
  private List<HostProblem> faults = List.of();
  private Duration took = Duration.ZERO;
  private boolean hasAgreed;

  private Bootstrap(
      CommandContext context,
      Arguments arguments,
      Inventory inventory,
      Set<String> chosen,
      HostProbe probe,
      ProgramJar jar) {
    this.context = context;
    this.arguments = arguments;
    this.inventory = inventory;
    this.chosen = chosen;
    this.probe = probe;
    this.jar = jar;
    this.files = releaseFiles(context, arguments, jar);
  }

  static Bootstrap of(CommandContext context, Arguments arguments, Inventory inventory) {
    var all = inventory.hosts().stream().map(HostEntry::name).collect(Collectors.toSet());
    return of(context, arguments, inventory, all);
  }

  /// @param chosen names of the hosts that may be changed; the others are only inspected
  static Bootstrap of(
      CommandContext context, Arguments arguments, Inventory inventory, Set<String> chosen) {
    var secrets = new AskedSecrets(context.console(), HostsOptions.password(context, arguments));
    var places = places(context);
    var config =
        SshConfig.ofSystem(
            places.home(),
            configured(context, arguments, inventory),
            context.console().environment().getOrDefault("PATH", ""));
    var probe =
        new HostProbe(
            inventory,
            new SshConnector(config, secrets, context.console().environment()),
            secrets,
            new SwarmOverSsh());
    return new Bootstrap(
        context, arguments, inventory, chosen, probe, ProgramJar.of(arguments.text("--jar")));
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
      var files =
          new ReleaseFiles(context.version(), jar.path(), cache, context.console().environment());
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

  ReleaseFiles files() {
    return files;
  }

  /// Inspects all hosts, and asks first if a login takes a password and the key is new.
  void inspect() {
    var start = context.pacer().now();
    try {
      sights = probe.inspect();
      confirmKeys();
      sights = probe.addressed(sights);
      tries = probe.ports(sights);
    } catch (HostException e) {
      throw failed(e);
    }
    judge(start);
  }

  /// Confirming the key of a jump host can reveal the new key of the host behind it.
  private void confirmKeys() throws HostException {
    var asked = new HashSet<String>();
    while (sights.stream().anyMatch(Bootstrap::isUnconfirmed)
        && asked.add(unconfirmed())
        && isAgreed(unconfirmed())) {
      probe.trustNew();
      sights = probe.completed(sights);
      probe.storeKeys();
    }
  }

  /// Like {@link #see}, for commands that go on to act as root: new keys must be confirmed first.
  void seeConfirmed() throws HostException {
    sights = probe.inspect();
    var keys = String.join("  ", HostProbe.newKeys(sights));
    if (!keys.isEmpty()) {
      if (!isAgreed("New host keys: " + keys + "\nAre they theirs? [y/N] ")) {
        throw new UserError(
            Exit.NEEDS_CONFIRMATION,
            "new host keys were not confirmed: " + keys + "; nothing was changed",
            "check them, then use --yes");
      }
      probe.trustNew();
      sights = probe.completed(sights);
    }
    confirmKeys();
  }

  /// Inspects all hosts without trying their ports.
  void see() {
    try {
      sights = probe.inspect();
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
      sights = probe.completed(sights);
      if (members() != members) { // Their addresses were not known before.
        sights = probe.addressed(sights);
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
    boolean isEvenAllowed = !arguments.command().options().contains(HostsOptions.EVEN);
    var firewalls = firewalls();
    faults =
        new ArrayList<>(
            Preflight.faults(
                inventory,
                sights,
                firewalls.relevant(tries),
                files.release(),
                isEvenAllowed || arguments.isOn("--allow-even"),
                chosen));
    faults.addAll(firewalls.notes());
    took = Duration.between(start, context.pacer().now());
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
        .forEach(
            sight ->
                text.append("  ")
                    .append(sight.name())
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

  /// Whether the operator confirms. Without a terminal, only a flag can confirm.
  private boolean isAgreed(String question) {
    if (arguments.isOn("--yes")) {
      return true;
    }
    var keyboard = context.console().keyboard();
    if (!keyboard.isAttended()) {
      return false;
    }
    context.console().out().flush();
    var answer = keyboard.line(question).strip();
    return answer.equals("y") || answer.equals("yes");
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
        .print(
            PreflightText.table(
                sights, firewalls().relevant(tries), OutputFlags.width(context.console())));
    context.console().out().print(PreflightText.faults(faults));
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
    context.console().out().print(PreflightText.faults(faults));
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
    return firewalls().addedTo(BootstrapPlan.of(inventory, sights, files.release()).only(chosen));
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
