package skep.shell.bootstrap;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.StringJoiner;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.plan.BootstrapPlan;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;
import skep.bootstrap.plan.BootstrapPlan.Stage;
import skep.bootstrap.plan.FirewallPlan;
import skep.bootstrap.plan.Preflight;
import skep.bootstrap.plan.Runtimes;
import skep.bootstrap.plan.Work;
import skep.shell.format.TextTable;
import skep.shell.terminal.Console;
import skep.text.JsonText;
import skep.text.Value;

/// A plan, as people and as programs read it.
final class PlanText {
  private PlanText() {}

  /// One line: what is done where, and the result. A change of the swarm's encryption follows it.
  ///
  /// @param leaving name of a host that is replaced by another; empty: none
  static String summary(
      BootstrapPlan plan, Bootstrap bootstrap, FormerNodes former, String leaving) {
    var all = bootstrap.inventory();
    var inventory =
        all.withHosts(all.hosts().stream().filter(host -> !host.name().equals(leaving)).toList());
    var parts = new StringJoiner(" · ", "Plan: ", "");
    former.all().stream()
        .filter(one -> !one.host().name().equals(leaving))
        .forEach(one -> parts.add("first remove the old node of " + one.host().shownName()));
    add(parts, bootstrap, plan, "docker.install", "install Docker on ");
    add(parts, bootstrap, plan, "docker.enable", "let Docker start at boot on ");
    add(parts, bootstrap, plan, "programs.install", "install missing programs on ");
    add(parts, bootstrap, plan, "guard.install", "install nftables on ");
    add(parts, bootstrap, plan, "wireguard.*", "install WireGuard on ");
    add(parts, bootstrap, plan, BootstrapPlan.OPTIONAL_PROGRAMS, "install rsync or restic on ");
    var downloading =
        plan.steps().stream()
            .filter(step ->
                step.work() instanceof Work.Bring bring
                    && bring.cargo().id().startsWith(Runtimes.Source.TEMURIN.id("")))
            .map(BootstrapStep::host)
            .toList();
    if (!downloading.isEmpty()) {
      parts.add("download Temurin for " + bootstrap.shown(downloading.stream()));
    }
    var touched =
        plan.steps().stream()
            .filter(step -> step.id().equals("version.bring"))
            .map(BootstrapStep::host)
            .toList();
    if (!touched.isEmpty()) {
      parts.add("skep on " + touched.size());
    }
    add(parts, bootstrap, plan, FirewallPlan.ALLOW, "keep ports open in the firewall of ");
    add(parts, bootstrap, plan, BootstrapPlan.REJOIN, "bring back ");
    add(parts, bootstrap, plan, "version.roll", "restart ");
    if (!leaving.isEmpty()) {
      parts.add("remove " + bootstrap.shown(leaving));
    }
    parts.add(
        "managers "
            + names(bootstrap, inventory.managers())
            + " (tolerates "
            + Preflight.tolerance(inventory)
            + ")");
    if (!inventory.workers().isEmpty()) {
      parts.add("workers " + names(bootstrap, inventory.workers()));
    }
    return parts + bootstrap.encryption().announcement(plan).map(text -> "\n" + text).orElse("");
  }

  /// What the plan installs and changes, in plain words, one line for each kind of change.
  static List<String> effects(BootstrapPlan plan, Bootstrap bootstrap) {
    var hosts = new LinkedHashMap<String, List<String>>();
    for (var step : plan.steps()) {
      hosts.computeIfAbsent(effect(step), _ -> new ArrayList<>()).add(step.host());
    }
    var byHosts = new LinkedHashMap<String, List<String>>();
    hosts.forEach((text, names) ->
        byHosts
            .computeIfAbsent(bootstrap.shown(names.stream().distinct()), _ -> new ArrayList<>())
            .add("  - " + text));
    var lines = new ArrayList<String>();
    byHosts.forEach((names, texts) -> {
      lines.add("On " + names + ":");
      lines.addAll(texts);
    });
    return lines;
  }

  private static String effect(BootstrapStep step) {
    return switch (step.id()) {
      case "docker.install" -> "install Docker from the distribution's packages";
      case "runtime.bring" -> "copy a Java runtime to /opt/skep";
      case "version.bring", "version.activate" -> "copy skep to /opt/skep";
      case "launcher.install" -> "install the command /usr/local/bin/skep";
      case "docker.context" -> "add a Docker context named skep";
      case "service.install", "service.start" ->
          "run the skep daemon as root, now and at every boot, with its data in /var/lib/skep";
      case "version.roll" -> "restart the skep daemon; containers keep running";
      case "node.label" -> "label the node";
      default -> step.title();
    };
  }

  /// @param ids a regular expression for the ids of steps
  private static void add(
      StringJoiner parts, Bootstrap bootstrap, BootstrapPlan plan, String ids, String text) {
    var hosts =
        plan.steps().stream()
            .filter(step -> step.id().matches(ids))
            .map(BootstrapStep::host)
            .toList();
    if (!hosts.isEmpty()) {
      parts.add(text + bootstrap.shown(hosts.stream()));
    }
  }

  static String names(Bootstrap bootstrap, List<HostEntry> hosts) {
    return bootstrap.shown(hosts.stream().map(HostEntry::name));
  }

  /// To programs with what was found on the hosts.
  static void print(
      Console console,
      Bootstrap bootstrap,
      BootstrapPlan plan,
      FormerNodes former,
      String leaving) {
    if (bootstrap.isJson()) {
      var all =
          bootstrap
              .json()
              .with("Stages", json(plan))
              .withFilled(
                  "Encryption", Value.of(bootstrap.encryption().announcement(plan).orElse("")));
      console.line(JsonText.write(all.withFilled("RemovedNodes", Value.ofTexts(former.ids()))));
    } else {
      console.out().print(of(plan, bootstrap, former, leaving));
    }
  }

  static Value json(BootstrapPlan plan) {
    return Value.list(plan.stages(), PlanText::json);
  }

  private static Value json(Stage stage) {
    return Value.noFields()
        .with("Title", stage.title())
        .with("Parallel", stage.isParallel())
        .with(
            "Steps",
            Value.list(
                stage.steps(),
                step ->
                    Value.noFields()
                        .with("Host", step.host())
                        .with("Step", step.id())
                        .with("Title", step.title())
                        .with("Cause", step.cause())));
  }

  /// Every step with its cause.
  static String of(BootstrapPlan plan, Bootstrap bootstrap, FormerNodes former, String leaving) {
    if (plan.isEmpty() && former.isEmpty()) {
      return "0 changes\n";
    }
    var out = new StringBuilder(summary(plan, bootstrap, former, leaving)).append('\n');
    for (var stage : plan.stages()) {
      out.append(stage.title())
          .append(stage.isParallel() ? " (all at once)" : " (one at a time)")
          .append('\n');
      var lines = new TextTable();
      for (var step : stage.steps()) {
        lines.row("  " + bootstrap.shown(step.host()), step.title(), step.cause());
      }
      out.append(lines);
    }
    return out.toString();
  }
}
