package skep.shell.bootstrap;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.TreeMap;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.Preflight.HostProblem;
import skep.bootstrap.plan.Preflight.PortTry;
import skep.shell.format.TextTable;
import skep.text.Value;

/// Findings on hosts, as a table and as JSON.
final class PreflightText {
  private static final long GIB = 1024L * 1024 * 1024;

  private PreflightText() {}

  /// @param columns of the terminal; 0: not known, or none
  static String table(List<HostReport> sights, List<PortTry> tries, int columns) {
    var lines =
        new TextTable("HOST  SSH  KEY  SUDO  OS/ARCH  DOCKER  CPU/RAM/DISK  CLOCK  SKEP  PORTS TO");
    sights.forEach(sight -> lines.row(line(sight, sights, tries)));
    return lines.fitted(columns);
  }

  private static List<String> line(HostReport sight, List<HostReport> all, List<PortTry> tries) {
    var cells = new ArrayList<String>();
    cells.add(sight.shownName());
    cells.add(sight.key().isEmpty() ? "X" : sight.connectMillis() + "ms");
    cells.add(sight.key().isEmpty() ? key(sight) : sight.key());
    if (sight.facts().isEmpty()) {
      cells.addAll(List.of("-", "-", "-", "-", "-", "-", "-"));
      return cells;
    }
    var facts = sight.facts().get();
    cells.add(sudo(facts));
    cells.add(facts.platform().os() + "/" + facts.platform().arch());
    cells.add(docker(facts));
    cells.add(
        "%d/%dG/%dG"
            .formatted(
                facts.resources().cpus(),
                (facts.resources().memory() + GIB / 2) / GIB,
                facts.resources().state() / GIB));
    cells.add(String.format(Locale.ROOT, "%+.1fs", (double) facts.clockOffset().toMillis() / 1000));
    cells.add(skep(facts));
    cells.add(ports(sight.name(), all, tries));
    return cells;
  }

  private static String key(HostReport sight) {
    return sight
        .trouble()
        .map(trouble ->
            switch (trouble.reason()) {
              case KEY_CHANGED -> "CHANGED";
              case KEY_UNKNOWN -> "unknown";
              case KEY_UNCONFIRMED -> "NEW";
              case UNREACHABLE, AUTHENTICATION, FAILED, TIMED_OUT -> "-";
            })
        .orElse("-");
  }

  private static String sudo(HostFacts facts) {
    return switch (facts.login().sudo()) {
      case IS_ROOT -> "root";
      case PASSWORDLESS -> "ok";
      case PASSWORD -> facts.isComplete() ? "password" : "ask";
      case NONE -> "X";
    };
  }

  private static String docker(HostFacts facts) {
    var docker = facts.docker();
    if (docker.isAnswering()) {
      return docker.version().split("\\+")[0];
    }
    if (!docker.isInstalled()) {
      return "none";
    }
    return facts.isComplete() ? "stopped" : "?";
  }

  private static String skep(HostFacts facts) {
    return facts
        .skep()
        .membership()
        .map(membership -> membership.isMember() ? role(membership) : "no swarm")
        .orElse(facts.skep().isRunning() ? "runs" : "-");
  }

  /// A manager that has to rejoin no longer counts as one, although it may still lead its side.
  private static String role(SwarmMembership member) {
    if (member.isManager()) {
      return "manager";
    }
    return member.standing().hasLog() && member.standing().lapse().isPresent()
        ? "old manager"
        : "worker";
  }

  /// `all ok`, or `web-2 ok web-3 X` for each host that it has to reach.
  private static String ports(String from, List<HostReport> all, List<PortTry> tries) {
    var good = new TreeMap<String, Boolean>();
    for (var one : tries) {
      if (one.from().equals(from)) {
        good.merge(HostReport.shownName(all, one.to()), one.isOpen(), Boolean::logicalAnd);
      }
    }
    if (good.size() == all.size() - 1 && good.size() > 1 && !good.containsValue(false)) {
      return "all ok";
    }
    var joined = new StringJoiner("  ");
    good.forEach((to, isGood) -> joined.add(to + (isGood ? " ok" : " X")));
    return good.isEmpty() ? "-" : joined.toString();
  }

  static String faults(List<HostProblem> faults, List<HostReport> hosts) {
    if (faults.isEmpty()) {
      return "";
    }
    long notes = faults.stream().filter(fault -> fault.grade() == HostProblem.Grade.NOTE).count();
    long away = faults.stream().filter(fault -> fault.grade() == HostProblem.Grade.AWAY).count();
    long problems = faults.stream().filter(HostProblem::isBlocking).count();
    long unchecked = faults.size() - problems - notes - away;
    var out = new StringBuilder();
    out.append(count(problems, "problem"));
    out.append(away == 0 ? "" : ", " + count(away, "host") + " away");
    out.append(unchecked == 0 ? "" : ", " + count(unchecked, "host") + " not fully checked");
    out.append(notes == 0 ? "" : ", " + count(notes, "note")).append('\n');
    for (var fault : faults) {
      var mark = fault.grade() == HostProblem.Grade.UNCHECKED ? " ? " : " X ";
      out.append(fault.grade() == HostProblem.Grade.NOTE ? " i " : mark)
          .append(fault.host().isEmpty() ? "" : HostReport.shownName(hosts, fault.host()) + " ")
          .append(fault.text())
          .append('\n');
      if (!fault.fix().isEmpty()) {
        out.append("     ").append(fault.fix()).append('\n');
      }
    }
    return out.toString();
  }

  private static String count(long number, String what) {
    return number + " " + what + (number == 1 ? "" : "s");
  }

  static Value json(List<HostReport> sights, List<PortTry> tries, List<HostProblem> faults) {
    return Value.noFields()
        .with("Hosts", Value.list(sights, PreflightText::json))
        .with(
            "Ports",
            Value.list(
                tries,
                one ->
                    Value.noFields()
                        .with("From", one.from())
                        .with("To", one.to())
                        .with("Port", one.port())
                        .with("Use", word(one.purpose()))
                        .with("Open", one.isOpen())))
        .with(
            "Faults",
            Value.list(
                faults,
                fault ->
                    Value.noFields()
                        .with("Host", fault.host())
                        .with("Blocking", fault.isBlocking())
                        .with("Text", fault.text())
                        .with("Fix", fault.fix())));
  }

  private static Value json(HostReport sight) {
    var row =
        Value.noFields()
            .with("Name", sight.name())
            .with("ShownName", sight.shownName())
            .with("Address", sight.entry().address())
            .with("Role", word(sight.entry().role()))
            .with("Key", sight.key().isEmpty() ? key(sight) : sight.key());
    if (sight.facts().isEmpty()) {
      return row;
    }
    var facts = sight.facts().get();
    return row.with("Os", facts.platform().os())
        .with("Arch", facts.platform().arch())
        .with("Docker", facts.docker().version())
        .with("Sudo", sudo(facts))
        .with("Cpus", facts.resources().cpus())
        .with("MemoryBytes", facts.resources().memory())
        .with("ClockOffsetMs", facts.clockOffset().toMillis())
        .with("Swarm", facts.skep().membership().map(SwarmMembership::swarm).orElse(""));
  }

  private static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
