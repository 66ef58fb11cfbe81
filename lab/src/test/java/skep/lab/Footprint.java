package skep.lab;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// CPU time and memory of skep's processes on three hosts at one moment.
record Footprint(List<Usage> processes) {
  private static final double TICKS_PER_SECOND = 100;

  /// Prints for each process its role, its CPU ticks with those of its ended children, and its PSS.
  private static final String SCRIPT =
      """
      for role in daemon __proxy __resolver; do
        for pid in $(pgrep -f "[s]kep.Main $role"); do
          awk -v role="${role#__}" 'NR == 1 { ticks = $14 + $15 + $16 + $17 } /^Pss:/ { print role, ticks, $2 }' \\
            /proc/$pid/stat /proc/$pid/smaps_rollup || true
        done
      done
      """;

  record Usage(int host, String role, double cpuSeconds, double pssMegabytes) {}

  static Footprint of(Skep skep) {
    var processes = new ArrayList<Usage>();
    for (int host = 1; host <= 3; host++) {
      for (var line : skep.shell(host, SCRIPT).ok().lines().toList()) {
        var words = line.split(" ", -1);
        processes.add(
            new Usage(
                host,
                words[0],
                Long.parseLong(words[1]) / TICKS_PER_SECOND,
                Long.parseLong(words[2]) / 1024.0));
      }
    }
    return new Footprint(processes);
  }

  /// Of all hosts since their processes started.
  double cpuSeconds() {
    return processes.stream().mapToDouble(Usage::cpuSeconds).sum();
  }

  double cpuSeconds(int host) {
    return on(host).stream().mapToDouble(Usage::cpuSeconds).sum();
  }

  double pssMegabytes(int host) {
    return on(host).stream().mapToDouble(Usage::pssMegabytes).sum();
  }

  /// Such as `daemon 95, proxy 40, resolver 22`.
  String pssByRole(int host) {
    return on(host).stream()
        .map(usage -> String.format(Locale.ROOT, "%s %.0f", usage.role(), usage.pssMegabytes()))
        .collect(Collectors.joining(", "));
  }

  private List<Usage> on(int host) {
    return processes.stream().filter(usage -> usage.host() == host).toList();
  }
}
