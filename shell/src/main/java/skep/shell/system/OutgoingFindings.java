package skep.shell.system;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import skep.client.SwarmStatus;
import skep.protocol.OutgoingCheck;

/// Findings about the managers' connections to the CA and the webhook.
final class OutgoingFindings {
  private OutgoingFindings() {}

  static List<Finding> of(List<OutgoingCheck> checks) {
    return checks.stream()
        .map(OutgoingCheck::target)
        .distinct()
        .flatMap(target ->
            ofTarget(checks.stream().filter(check -> check.target().equals(target)).toList())
                .stream())
        .toList();
  }

  /// Notices that wait for their turn or for a retry.
  static Optional<Finding> waitingNotices(SwarmStatus status) {
    return status
        .health()
        .flatMap(SwarmStatus.ReportedHealth::waitingNotices)
        .filter(count -> count > 0)
        .map(count -> Finding.note(DoctorCheck.WEBHOOK, "notices on their way: " + count, ""));
  }

  /// At most one failure, however many managers have it.
  private static List<Finding> ofTarget(List<OutgoingCheck> checks) {
    var first = checks.getFirst();
    var check = first.target().equals(OutgoingCheck.ACME) ? DoctorCheck.ACME : DoctorCheck.WEBHOOK;
    var findings = new ArrayList<Finding>();
    var nodes = new LinkedHashMap<String, String>();
    for (var each : checks) {
      if (each.problem().isEmpty()) {
        continue;
      }
      if (each.tested()) {
        nodes.merge(each.problem(), each.node(), (names, name) -> names + ", " + name);
      } else {
        findings.add(
            Finding.unknown(check, "not tested on %s: %s".formatted(each.node(), each.problem())));
      }
    }
    if (!nodes.isEmpty()) {
      var causes =
          nodes.entrySet().stream()
              .map(cause -> " from %s: %s".formatted(cause.getValue(), cause.getKey()))
              .collect(joining(";"));
      var fix =
          "check the URL, and on %s the CA bundle, the firewall and HTTPS_PROXY in /etc/default/skep"
              .formatted(String.join(", ", nodes.values()));
      findings.addFirst(Finding.fail(check, first.url() + causes, fix));
    }
    return findings.isEmpty()
        ? List.of(Finding.ok(check, "every manager reaches " + first.url()))
        : findings;
  }
}
