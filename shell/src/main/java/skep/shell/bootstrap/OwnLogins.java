package skep.shell.bootstrap;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.Inventory.Role;
import skep.model.HostList;
import skep.model.HostList.SshAddress;
import skep.model.HostList.StoredHost;
import skep.model.User;
import skep.shell.context.Contexts;

/// Adapts stored logins to this operator. One who reaches a host as `bob`, where the swarm has
/// `ann`, is `bob` on all of `ann`'s hosts. The same goes for jump hosts.
final class OwnLogins {
  /// Applies this machine's SSH configuration.
  interface SshResolver {
    SshAddress resolve(String word, Login login);
  }

  private final SshResolver resolver;
  private final HostList list;
  private final List<HostEntry> own;

  /// @param own hosts that the operator logs in to already
  OwnLogins(SshResolver resolver, HostList list, List<HostEntry> own) {
    this.resolver = resolver;
    this.list = list;
    this.own = own;
  }

  /// The SSH logins of a context.
  static List<HostEntry> of(List<Contexts.Way> ways) {
    return ways.stream()
        .filter(way -> way.url().startsWith("ssh://"))
        .map(way ->
            new HostEntry("", way.host(), Role.MANAGER, way.login(), "", "", new TreeMap<>()))
        .toList();
  }

  HostEntry entry(StoredHost host) {
    var ssh = host.ssh();
    var user =
        example(other -> other.user().equals(ssh.user()))
            .map(mine -> used(mine).user())
            .filter(name -> !name.equals(User.ACCOUNT)) // it has no shell
            .orElse(ssh.user());
    var jump =
        example(other -> other.jump().equals(ssh.jump()))
            .map(mine -> mine.login().jump().isEmpty() ? used(mine).jump() : mine.login().jump())
            .orElse(ssh.jump());
    var identity =
        own.stream().map(mine -> mine.login().identity()).filter(path -> !path.isEmpty());
    var login = new Login(user, ssh.port(), identity.findFirst().orElse(""), jump);
    var word = word(ssh);
    // What the configuration does anyway is left to it, with the settings of its jump host's alias.
    if (resolver.resolve(word, Login.BY_CONFIGURATION).jump().equals(jump)) {
      login = new Login(user, ssh.port(), login.identity(), "");
    }
    return new HostEntry(
        host.name(),
        word,
        HostRoster.role(host.role()),
        login,
        host.advertise(),
        "",
        host.labels());
  }

  /// An alias where this machine has one for the address, since its settings may be needed.
  private String word(SshAddress ssh) {
    return Stream.concat(own.stream().map(HostEntry::address), Stream.of(ssh.alias()))
        .filter(word -> !word.isEmpty())
        .filter(
            word -> resolver.resolve(word, Login.BY_CONFIGURATION).address().equals(ssh.address()))
        .findFirst()
        .orElse(ssh.address());
  }

  /// The operator's own login to a stored host that is like the one in question.
  private Optional<HostEntry> example(Predicate<SshAddress> isAlike) {
    var alike = list.hosts().stream().map(StoredHost::ssh).filter(isAlike).toList();
    return own.stream()
        .filter(mine -> alike.stream().anyMatch(ssh -> ssh.address().equals(used(mine).address())))
        .findFirst();
  }

  private SshAddress used(HostEntry mine) {
    return resolver.resolve(mine.address(), mine.login());
  }
}
