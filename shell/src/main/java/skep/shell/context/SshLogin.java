package skep.shell.context;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import skep.bootstrap.host.HostException;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.ssh.Secrets;
import skep.bootstrap.ssh.SshConfig;
import skep.bootstrap.ssh.SshConnector;
import skep.bootstrap.ssh.SshHost;
import skep.bootstrap.ssh.SshTarget;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.common.UserDirectories;
import skep.shell.context.RemoteDaemon.ApiOverSsh;

/// A login by SSH. Hosts whose keys are not known are refused: a fingerprint cannot be confirmed in
/// the middle of a command.
record SshLogin(
    Contexts.Way way, Map<String, String> environment, SshConnector connector, SshHost host)
    implements ManagerLogin {

  /// @param environment its `SKEP_CONTEXT` names the context that records which logins need `ssh`
  static SshLogin connect(Contexts.Way way, Map<String, String> environment, Secrets secrets)
      throws HostException {
    var home = UserDirectories.of(environment).home();
    var path = environment.getOrDefault("PATH", "");
    var choices =
        new Contexts(UserDirectories.of(environment))
            .openSshLogins(environment.getOrDefault("SKEP_CONTEXT", ""));
    var config = SshConfig.ofSystem(home, way.configFile(environment), path).remembering(choices);
    var connector = new SshConnector(config, secrets, environment);
    return new SshLogin(way, environment, connector, connect(way, connector));
  }

  private static SshHost connect(Contexts.Way way, SshConnector connector) throws HostException {
    try {
      return connector.connect(
          way.host(), way.login(), new SshTarget.Trust(HostKeyPolicy.STRICT, way.hostKey()));
    } catch (HostException e) {
      if (e.reason() == HostException.Reason.AUTHENTICATION && way.isOfUser()) {
        var why = "; the key is unknown, removed or expired, or the host is no manager";
        throw new HostException(e.reason(), e.text() + why, e.hint());
      }
      if (e.reason() == HostException.Reason.KEY_UNKNOWN) {
        var fix = "; check this host key, then add it to your known_hosts file (ssh-keyscan)";
        throw new HostException(e.reason(), e.text() + fix, e.hint());
      }
      throw e;
    }
  }

  @Override
  public DaemonChannel open(Secrets secrets) throws HostException {
    var own = host.withSecrets(secrets);
    boolean isOfUser = host.target().user().equals(SshHost.RELAY_ACCOUNT);
    var multiplexer = own.multiplexer(ApiOverSsh.SOCKET);
    if (multiplexer.isPresent()) {
      return new DaemonChannel(multiplexer.get(), true, isOfUser, multiplexer.get());
    }
    // The host cannot run the relay, so each request takes a channel of its own. That is enough to
    // read the version of any release, and to back its swarm up before an upgrade.
    if (isOfUser) {
      return new DaemonChannel(() -> dialAsUser(own), false, true, () -> {});
    }
    own.requireDaemon(ApiOverSsh.SOCKET);
    return new DaemonChannel(() -> ApiOverSsh.dial(own), false, false, () -> {});
  }

  private static DaemonDialer.Connection dialAsUser(SshHost host) throws IOException {
    try {
      var stream = host.relay();
      return new StreamConnection(stream.in(), stream.out(), stream);
    } catch (HostException e) {
      throw new IOException(e.text(), e);
    }
  }

  @Override
  public boolean responds(Duration timeout) throws InterruptedException {
    return host.responds(timeout);
  }

  @Override
  public boolean isConnected() {
    return host.isConnected();
  }

  @Override
  public List<Path> inputs() {
    var files = new ArrayList<>(host.target().identities());
    files.add(
        way.configFile(environment)
            .orElse(UserDirectories.of(environment).home().resolve(".ssh/config")));
    var agent = environment.getOrDefault("SSH_AUTH_SOCK", "");
    if (!agent.isEmpty()) {
      files.add(Path.of(agent));
    }
    return files;
  }

  @Override
  public void close() {
    host.close();
    connector.close();
  }
}
