package skep.bootstrap.ssh;

import com.jcraft.jsch.AgentIdentityRepository;
import com.jcraft.jsch.AgentProxyException;
import com.jcraft.jsch.Identity;
import com.jcraft.jsch.IdentityRepository;
import com.jcraft.jsch.JSch;
import com.jcraft.jsch.JSchException;
import com.jcraft.jsch.KeyPair;
import com.jcraft.jsch.SSHAgentConnector;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Vector;

/// Keys to try for a host, in order: the agent's, those that the configuration names first, then
/// files.
final class Identities implements IdentityRepository {
  /// JSch gives up after this many signatures, as does sshd by default.
  private static final int ATTEMPTS_MAX = 6;

  /// Key types whose name is also that of a SHA-1 signature, which JSch does not offer.
  private static final List<String> SHA1_TYPES = List.of("ssh-rsa", "ssh-dss");

  private final List<Identity> all;
  private final boolean hasUnusableFile;

  private Identities(List<Identity> all, boolean hasUnusableFile) {
    this.hasUnusableFile = hasUnusableFile;
    this.all = List.copyOf(all);
  }

  /// Missing and unreadable files are skipped, as in ssh.
  static Identities of(SshTarget target, Secrets secrets) {
    var files = new ArrayList<Identity>();
    boolean hasUnusableFile = false;
    for (var path : new LinkedHashSet<>(target.identities())) {
      if (Files.isReadable(path)) {
        var file = file(path, secrets);
        file.ifPresent(files::add);
        hasUnusableFile |= file.map(Identity::getPublicKeyBlob).isEmpty();
      }
    }
    var agent = new ArrayList<Identity>();
    for (var identity : agent(target.agent())) {
      boolean isNamed =
          files.stream()
              .anyMatch(
                  file -> Arrays.equals(file.getPublicKeyBlob(), identity.getPublicKeyBlob()));
      if (isNamed) {
        agent.addFirst(identity);
      } else if (!target.isOnlyThose()) {
        agent.add(identity);
      }
    }
    // If the agent has an encrypted key, no passphrase is needed.
    files.removeIf(
        file ->
            agent.stream()
                .anyMatch(
                    identity ->
                        Arrays.equals(identity.getPublicKeyBlob(), file.getPublicKeyBlob())));
    agent.addAll(files);
    return new Identities(agent, hasUnusableFile);
  }

  /// Whether JSch has left a key untried in a refused login: it could not read or unlock the key,
  /// lacks the signature algorithm, or ran out of attempts, of which an RSA key takes two.
  ///
  /// @param algorithms the signatures that ssh offers
  boolean mayWorkWithOpenSsh(List<String> algorithms) {
    var types = all.stream().map(Identity::getAlgName).toList();
    return hasUnusableFile
        || all.stream().anyMatch(key -> key instanceof Locked locked && locked.hasStayedLocked())
        || types.stream().filter(SHA1_TYPES::contains).anyMatch(algorithms::contains)
        || types.size() + Collections.frequency(types, "ssh-rsa") > ATTEMPTS_MAX;
  }

  /// Whether a key is encrypted, and not in the agent.
  static boolean hasLockedKey(SshTarget target) {
    return of(target, Secrets.NONE).all.stream().anyMatch(Locked.class::isInstance);
  }

  private static Optional<Identity> file(Path path, Secrets secrets) {
    var jsch = new JSch();
    try {
      var key = KeyPair.load(jsch, path.toString());
      jsch.addIdentity(path.toString());
      var identity = jsch.getIdentityRepository().getIdentities().getFirst();
      return Optional.of(key.isEncrypted() ? new Locked(identity, path, key, secrets) : identity);
    } catch (JSchException _) {
      return Optional.empty();
    }
  }

  static List<Identity> agent(String socket) {
    try {
      var connector =
          socket.isEmpty() ? new SSHAgentConnector() : new SSHAgentConnector(Path.of(socket));
      return connector.isAvailable()
          ? List.copyOf(new AgentIdentityRepository(connector).getIdentities())
          : List.of();
    } catch (AgentProxyException _) {
      // There is no agent.
      return List.of();
    }
  }

  @Override
  public Vector<Identity> getIdentities() {
    return new Vector<>(all);
  }

  @Override
  public String getName() {
    return "agent and files";
  }

  @Override
  public int getStatus() {
    return RUNNING;
  }

  @Override
  public boolean add(byte[] identity) {
    return false;
  }

  @Override
  public boolean remove(byte[] blob) {
    return false;
  }

  @Override
  public void removeAll() {
    // Not supported: these keys belong to the user.
  }

  /// An encrypted key. It is opened only after a host has accepted its public key.
  private static final class Locked implements Identity {
    private final Identity identity;
    private final Path path;
    private final KeyPair key;
    private final Secrets secrets;
    private boolean isOpen;
    private boolean isAccepted;

    Locked(Identity identity, Path path, KeyPair key, Secrets secrets) {
      this.identity = identity;
      this.path = path;
      this.key = key;
      this.secrets = secrets;
    }

    /// macOS's ssh may have the passphrase in its keychain.
    synchronized boolean hasStayedLocked() {
      return isAccepted && !isOpen;
    }

    private synchronized void open() {
      isAccepted = true;
      if (isOpen) {
        return;
      }
      secrets
          .passphrase(path, secret -> key.decrypt(bytes(secret)))
          .ifPresent(
              secret -> {
                try {
                  isOpen = identity.setPassphrase(bytes(secret));
                } catch (JSchException _) {
                  // The key stays locked, and the missing signature is handled below.
                }
              });
    }

    @Override
    public byte[] getSignature(byte[] data, String algorithm) {
      open();
      return isOpen ? identity.getSignature(data, algorithm) : new byte[0];
    }

    @Override
    public byte[] getSignature(byte[] data) {
      open();
      return isOpen ? identity.getSignature(data) : new byte[0];
    }

    /// Prevents JSch from asking for the passphrase itself, which it would do for each host.
    @Override
    public boolean isEncrypted() {
      return false;
    }

    @Override
    public boolean setPassphrase(byte[] passphrase) throws JSchException {
      return identity.setPassphrase(passphrase);
    }

    @Override
    public byte[] getPublicKeyBlob() {
      return identity.getPublicKeyBlob();
    }

    @Override
    public String getAlgName() {
      return identity.getAlgName();
    }

    @Override
    public String getName() {
      return identity.getName();
    }

    @Override
    public void clear() {
      identity.clear();
    }
  }

  private static byte[] bytes(char[] secret) {
    return new String(secret).getBytes(StandardCharsets.UTF_8);
  }
}
