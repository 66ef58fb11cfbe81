package skep.tui.model;

import java.util.List;
import java.util.stream.Stream;
import skep.text.ShellWords;
import skep.tui.model.ProposedActions.ProposedAction;

/// Entries of the actions menu that reach hosts over SSH. Each command shows its plan in a window,
/// and asks again.
final class HostActions {
  private static final String PLAN = "the command checks the hosts, shows its plan and asks again";

  private HostActions() {}

  static ProposedAction bootstrap(String hosts) {
    return planned(
        "make a swarm of " + hosts,
        "installs skep on these hosts, and joins them",
        "bootstrap apply " + words(hosts));
  }

  /// @param role `worker` or `manager`
  static ProposedAction add(String role, String hosts) {
    return planned(
        "add " + hosts,
        "installs skep on these hosts, and joins them as " + role + "s",
        "bootstrap add --role %s %s".formatted(role, words(hosts)));
  }

  static ProposedAction replace(String node, String host) {
    return planned(
        "replace %s with %s".formatted(node, host),
        "the new host takes its role and labels, and %s leaves the swarm".formatted(node),
        "bootstrap replace %s %s".formatted(node, words(host)));
  }

  static ProposedAction reboot(String nodes) {
    return planned(
        "reboot " + nodes,
        "tasks that can move leave first; a service with data there stops meanwhile",
        "bootstrap reboot " + nodes);
  }

  private static ProposedAction planned(String title, String effect, String command) {
    return ActionRequest.plain(title, List.of(effect, PLAN), List.of(command)).watched();
  }

  private static String words(String typed) {
    return String.join(" ", Stream.of(typed.split(" +")).map(ShellWords::quoted).toList());
  }
}
