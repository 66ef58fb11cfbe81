package skep.shell.context;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.ssh.SshConfig;
import skep.bootstrap.ssh.SshTarget;
import skep.common.UserDirectories;

/// The addresses at which this machine reaches a swarm's managers by SSH, without a jump host or
/// proxy.
public final class DirectHosts {
  private static final String SSH = "ssh://";

  private DirectHosts() {}

  /// @param place name of a context, or `[user@]host[:port]`
  /// @throws IOException when the context or ssh's configuration cannot be read
  public static List<String> of(String place, Map<String, String> environment) throws IOException {
    var directories = UserDirectories.of(environment);
    var contexts = new Contexts(directories);
    var ways =
        contexts.names().contains(place)
            ? contexts
                .read(place)
                .map(ChosenManager.read(contexts.lastManager(place))::knownManagers)
                .orElse(List.of())
            : List.of(new Contexts.Way(SSH + place, "", "", "", ""));
    var addresses = new ArrayList<String>();
    for (var way : ways.stream().filter(each -> each.url().startsWith(SSH)).toList()) {
      var target =
          SshConfig.ofSystem(
                  directories.home(),
                  way.configFile(environment),
                  environment.getOrDefault("PATH", ""))
              .resolve(
                  way.host(),
                  new Login("", 0, "", way.jump()),
                  new SshTarget.Trust(HostKeyPolicy.STRICT, ""));
      var proxy = target.client().settings().getOrDefault("proxycommand", List.of("none"));
      if (target.jumps().isEmpty() && proxy.contains("none")) {
        addresses.add(target.address());
      }
    }
    return addresses;
  }
}
