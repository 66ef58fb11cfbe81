package skep.shell.system;

import java.util.List;
import skep.client.OutgoingCheck;

/// Findings about the managers' connections to the CA and the webhook.
final class OutgoingFindings {
  private OutgoingFindings() {}

  static List<Finding> of(List<OutgoingCheck> checks) {
    return checks.stream()
        .map(OutgoingCheck::target)
        .distinct()
        .flatMap(
            target ->
                ofTarget(checks.stream().filter(check -> check.target().equals(target)).toList())
                    .stream())
        .toList();
  }

  private static List<Finding> ofTarget(List<OutgoingCheck> checks) {
    var failed = checks.stream().filter(check -> !check.problem().isEmpty()).toList();
    var first = checks.getFirst();
    return failed.isEmpty()
        ? List.of(Finding.ok(first.target(), "every manager reaches " + first.url()))
        : failed.stream().map(OutgoingFindings::failure).toList();
  }

  private static Finding failure(OutgoingCheck check) {
    if (!check.tested()) {
      return Finding.unknown(
          check.target(), "not tested on %s: %s".formatted(check.node(), check.problem()));
    }
    return Finding.fail(
        check.target(),
        "%s from %s: %s".formatted(check.url(), check.node(), check.problem()),
        "check the URL, and on %s the CA bundle, the firewall and HTTPS_PROXY in /etc/default/skep"
            .formatted(check.node()));
  }
}
