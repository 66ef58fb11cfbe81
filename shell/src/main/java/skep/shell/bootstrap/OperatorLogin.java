package skep.shell.bootstrap;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import skep.bootstrap.host.HostException;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.ssh.SshTarget;
import skep.common.ApiWrite;
import skep.common.Exit;
import skep.common.HostLogin;
import skep.common.UserError;
import skep.model.HostList;
import skep.shell.bootstrap.OwnLogins.SshResolver;
import skep.shell.command.CommandContext;
import skep.shell.context.AskedSecrets;
import skep.shell.context.Contexts;
import skep.shell.context.RemoteDaemon.ApiOverSsh;

/// Logs in to the host of a node as `skep bootstrap` would, but accepts no new host key: the key
/// must be in `known_hosts`, or be the one that the swarm has stored. A password is asked for once,
/// and only on a terminal.
public final class OperatorLogin implements HostLogin {

  private final CommandContext context;
  private final String nodeId;
  private final AskedSecrets secrets;
  private Optional<HostList> hosts = Optional.empty();

  public OperatorLogin(CommandContext context, String nodeId) {
    this.context = context;
    this.nodeId = nodeId;
    this.secrets = new AskedSecrets(context::console, Optional.empty());
  }

  @Override
  public void send(ApiWrite<?> request, Duration timeout) {
    // The list is read once, because the managers may be away at a later request.
    var list = hosts.orElseGet(new HostStore(context.api())::list);
    hosts = Optional.of(list);
    var stored =
        list.hosts().stream()
            .filter(host -> host.nodeId().equals(nodeId))
            .findFirst()
            .orElseThrow(() ->
                new UserError(Exit.NOT_FOUND, "`skep bootstrap` has stored no login to it", ""));
    var swarm = context.place();
    var ways = HostStore.ways(context, swarm);
    var variable = context.environment().getOrDefault("SKEP_SSH_CONFIG", "");
    var files = Stream.concat(ways.stream().map(Contexts.Way::config), Stream.of(variable));
    var file = files.filter(path -> !path.isEmpty()).findFirst();
    try (var connector = Bootstrap.connector(context, swarm, file.map(Path::of), secrets)) {
      var saved = KnownSwarms.of(context).savedHost(swarm, stored.name());
      var own = Stream.concat(saved, OwnLogins.of(ways).stream()).toList();
      SshResolver resolver = (word, login) -> HostProbe.configured(connector, word, login);
      var entry = new OwnLogins(resolver, list, own).entry(stored);
      boolean isUnknown =
          connector.acceptsNewKey(entry.address(), entry.login(), HostKeyPolicy.ACCEPT_NEW);
      var trust = new SshTarget.Trust(HostKeyPolicy.STRICT, isUnknown ? stored.hostKey() : "");
      try (var host = connector.connect(entry.address(), entry.login(), trust)) {
        request.to(ApiOverSsh.client("its socket", host).withTimeout(timeout));
      }
    } catch (HostException e) {
      throw Bootstrap.failed(e);
    } catch (IOException e) {
      throw UserError.unreadable("the SSH configuration", e, "");
    }
  }
}
