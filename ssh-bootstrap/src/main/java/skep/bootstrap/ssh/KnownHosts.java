package skep.bootstrap.ssh;

import com.jcraft.jsch.HostKey;
import com.jcraft.jsch.HostKeyRepository;
import com.jcraft.jsch.JSch;
import com.jcraft.jsch.JSchException;
import com.jcraft.jsch.UserInfo;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import skep.base.ProcessDirectory;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.text.Hashes;

/// Known keys of a host, and the check of the key that it sent. The connection continues only with
/// a trusted key. If the policy allows it, a new key is trusted temporarily so that the operator
/// can confirm it; only {@link #store} saves it.
final class KnownHosts implements HostKeyRepository {
  private static final String HASH = "HmacSHA1";
  private static final int SALT_BYTES = 20;

  private final SshTarget target;
  private final List<HostKeyRepository> entries = new ArrayList<>();
  private volatile Optional<Sight> sight = Optional.empty();

  /// Result of checking a host key.
  enum Standing {
    KNOWN,
    PINNED,
    /// In no file; the operator decides.
    NEW,
    /// In no file; the policy refuses it.
    REFUSED,
    /// Differs from the stored or pinned key.
    CHANGED,
    REVOKED
  }

  /// The key that the host sent.
  record Sight(Standing standing, HostKey key, String fingerprint) {}

  KnownHosts(SshTarget target) throws IOException {
    this.target = target;
    for (var line : lines(target)) {
      try {
        var jsch = new JSch();
        jsch.setKnownHosts(new ByteArrayInputStream(line.getBytes(StandardCharsets.ISO_8859_1)));
        entries.add(jsch.getHostKeyRepository());
      } catch (JSchException | RuntimeException _) {
        // ssh skips a damaged line too.
      }
    }
  }

  private static List<Path> paths(SshTarget target) {
    var paths = new ArrayList<>(target.keyFiles().user());
    paths.addAll(target.keyFiles().global());
    paths.removeIf(path -> !Files.isReadable(path) || !Files.isRegularFile(path));
    return paths;
  }

  /// The lines of all files that may have keys of the host.
  static List<String> lines(SshTarget target) throws IOException {
    var lines = new ArrayList<String>();
    for (var path : paths(target)) {
      Files.readAllLines(path, StandardCharsets.ISO_8859_1)
          .forEach(line -> lines.add(line.strip()));
    }
    return lines;
  }

  boolean hasKey() {
    return !stored(target.keyName()).isEmpty();
  }

  Optional<Sight> sight() {
    return sight;
  }

  /// The fingerprint of the key that the host has sent, if the operator must confirm it.
  Optional<String> newKey() {
    return sight.filter(shown -> shown.standing() == Standing.NEW).map(Sight::fingerprint);
  }

  @Override
  public int check(String host, byte[] blob) {
    try {
      var key = new HostKey(target.keyName(), blob);
      var fingerprint = fingerprint(blob);
      var standing = standing(host, key, blob, fingerprint);
      sight = Optional.of(new Sight(standing, key, fingerprint));
      return switch (standing) {
        case KNOWN, PINNED, NEW -> OK;
        case REFUSED -> NOT_INCLUDED;
        case CHANGED, REVOKED -> CHANGED;
      };
    } catch (JSchException _) {
      // Not a key; JSch does not get this far with a key that it cannot use.
      return CHANGED;
    }
  }

  private Standing standing(String host, HostKey key, byte[] blob, String fingerprint) {
    if (stored(host).stream()
        .anyMatch(stored -> "@revoked".equals(stored.getMarker()) && same(stored.getKey(), key))) {
      return Standing.REVOKED;
    }
    var pin = target.trust().pin();
    if (!pin.isEmpty()) {
      return pin.equals(fingerprint) ? Standing.PINNED : Standing.CHANGED;
    }
    for (var entry : entries) {
      if (entry.check(host, blob) == OK) {
        return Standing.KNOWN;
      }
    }
    // A key of another type than the stored one counts as changed: the stored type is requested
    // first, so the host no longer has it.
    if (!stored(host).isEmpty()) {
      return Standing.CHANGED;
    }
    // ssh also accepts a key that was stored without a port, before sshd moved to another one.
    if (host.startsWith("[" + target.address() + "]:")
        && standing(target.address(), key, blob, fingerprint) == Standing.KNOWN) {
      return Standing.KNOWN;
    }
    return target.trust().policy() == HostKeyPolicy.ACCEPT_NEW ? Standing.NEW : Standing.REFUSED;
  }

  private static boolean same(String one, HostKey other) {
    return one.equals(other.getKey());
  }

  private List<HostKey> stored(String host) {
    var all = new ArrayList<HostKey>();
    for (var entry : entries) {
      var keys = entry.getHostKey(host, null);
      all.addAll(keys == null ? List.of() : List.of(keys));
    }
    return all;
  }

  /// Appends the host's key to the first of the user's files, like ssh.
  void store() throws IOException {
    var shown = sight.orElseThrow(() -> new IllegalStateException("no key was shown"));
    if (shown.standing() != Standing.NEW && shown.standing() != Standing.PINNED) {
      return;
    }
    var name = target.keyFiles().isHashed() ? hashed(target.keyName()) : target.keyName();
    var line = name + " " + shown.key().getType() + " " + shown.key().getKey() + "\n";
    append(target.keyFiles().user().getFirst(), line);
  }

  /// Several threads store keys of several hosts.
  static synchronized void append(Path file, String line) throws IOException {
    if (file.toString().equals("/dev/null")) {
      return;
    }
    var directory = Optional.ofNullable(ProcessDirectory.absolute(file).getParent()).orElseThrow();
    if (!Files.exists(directory)) {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
    var text = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
    if (("\n" + text).contains("\n" + line)) {
      return;
    }
    var separated = text.isEmpty() || text.endsWith("\n") ? line : "\n" + line;
    boolean isNew = !Files.exists(file);
    Files.writeString(file, separated, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    if (isNew) {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }
  }

  private static String hashed(String name) {
    var salt = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(salt);
    try {
      var mac = Mac.getInstance(HASH);
      mac.init(new SecretKeySpec(salt, HASH));
      var hash = mac.doFinal(name.getBytes(StandardCharsets.UTF_8));
      var base64 = Base64.getEncoder();
      return "|1|" + base64.encodeToString(salt) + "|" + base64.encodeToString(hash);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has " + HASH, e);
    }
  }

  private static String fingerprint(byte[] blob) {
    return "SHA256:" + Base64.getEncoder().withoutPadding().encodeToString(Hashes.sha256(blob));
  }

  @Override
  public HostKey[] getHostKey() {
    return new HostKey[0];
  }

  /// JSch calls this to request the types of stored keys first.
  @Override
  public HostKey[] getHostKey(String host, String type) {
    return stored(host).stream()
        .filter(key -> type == null || type.equals(key.getType()))
        .toArray(HostKey[]::new);
  }

  @Override
  public void add(HostKey key, UserInfo operator) {
    // Only `store` writes.
  }

  @Override
  public void remove(String host, String type) {
    // Keys are never removed automatically.
  }

  @Override
  public void remove(String host, String type, byte[] key) {
    // Keys are never removed automatically.
  }

  @Override
  public String getKnownHostsRepositoryID() {
    return target.keyFiles().user().toString();
  }
}
