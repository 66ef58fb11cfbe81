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
import java.util.List;
import java.util.Optional;
import java.util.Vector;
import org.jspecify.annotations.Nullable;

/// The keys to offer to a host, each once and in OpenSSH's order: the agent's keys that the
/// configuration names, the agent's other keys, and then files.
final class Identities implements IdentityRepository {
  private final List<Identity> all = new ArrayList<>();

  private Identities() {}

  /// Missing and unreadable files are skipped, as in ssh.
  static Identities of(SshTarget target, Secrets secrets) {
    var files =
        target.identities().stream()
            .filter(Files::isReadable)
            .flatMap(path -> file(path, secrets).stream())
            .toList();
    var agent = agent(target.agent());
    var identities = new Identities();
    agent.stream().filter(key -> contains(files, key)).forEach(identities::offer);
    if (!target.isOnlyThose()) {
      agent.forEach(identities::offer);
    }
    files.forEach(identities::offer);
    return identities;
  }

  private void offer(Identity key) {
    if (!contains(all, key)) {
      all.add(key);
    }
  }

  private static boolean contains(List<Identity> keys, Identity key) {
    return keys.stream()
        .anyMatch(other -> Arrays.equals(other.getPublicKeyBlob(), key.getPublicKeyBlob()));
  }

  /// Whether JSch can read the public key of a private key file without its passphrase.
  static boolean canOffer(Path path) {
    return file(path, Secrets.NONE).map(Identity::getPublicKeyBlob).isPresent();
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
    } catch (JSchException | RuntimeException _) {
      // JSch's parsers throw unchecked exceptions for some damaged files.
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

    Locked(Identity identity, Path path, KeyPair key, Secrets secrets) {
      this.identity = identity;
      this.path = path;
      this.key = key;
      this.secrets = secrets;
    }

    private synchronized void open() {
      if (isOpen) {
        return;
      }
      secrets
          .passphrase(path, secret -> key.decrypt(bytes(secret)))
          .ifPresent(secret -> {
            try {
              isOpen = identity.setPassphrase(bytes(secret));
            } catch (JSchException _) {
              // The key stays locked, and JSch skips a key without a signature.
            }
          });
    }

    @Override
    public byte @Nullable [] getSignature(byte[] data, String algorithm) {
      open();
      return isOpen ? identity.getSignature(data, algorithm) : null;
    }

    @Override
    public byte @Nullable [] getSignature(byte[] data) {
      open();
      return isOpen ? identity.getSignature(data) : null;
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
