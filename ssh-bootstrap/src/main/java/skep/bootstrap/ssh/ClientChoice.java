package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Recognizes the setups that need the system's `ssh`. It decides before connecting, because
/// servers ban addresses whose logins keep failing.
final class ClientChoice {
  private static final List<String> KEYWORDS =
      List.of(
          "proxycommand",
          "hostkeyalias",
          "certificatefile",
          "knownhostscommand",
          "revokedhostkeys",
          "verifyhostkeydns",
          "pkcs11provider",
          "hostbasedauthentication",
          "gssapikeyexchange",
          "bindaddress",
          "bindinterface",
          "addressfamily");

  /// With these, ssh asks for a key's passphrase only once.
  private static final List<String> STORES_PASSPHRASE = List.of("addkeystoagent", "usekeychain");

  private ClientChoice() {}

  static boolean needsOpenSsh(SshConfig config, SshTarget target, List<SshTarget> hops)
      throws IOException {
    if (!config.hasClient()) {
      return false;
    }
    for (var hop : hops) {
      if (!hop.jumps().isEmpty() || needsOpenSsh(hop)) {
        return true;
      }
    }
    var remembered = config.choices().stream().flatMap(file -> text(file).lines());
    return remembered.anyMatch(target.display()::equals) || needsOpenSsh(target);
  }

  /// Selects `ssh` for later logins, after it has logged in where JSch could not.
  static void rememberOpenSsh(SshConfig config, SshTarget target) {
    try {
      if (config.choices().isPresent()) {
        KnownHosts.append(config.choices().get(), target.display() + "\n");
      }
    } catch (IOException _) {
      // The next login tries both clients again.
    }
  }

  private static boolean needsOpenSsh(SshTarget target) throws IOException {
    return KEYWORDS.stream().anyMatch(target.client()::isSet)
        || target.client().value("identityagent").startsWith("$")
        || target.identities().stream().anyMatch(ClientChoice::isSpecialIdentity)
        || (STORES_PASSPHRASE.stream().anyMatch(target.client()::isSet)
            && Identities.hasLockedKey(target))
        || KnownHosts.lines(target).stream().anyMatch(line -> isSpecialHostKey(line, target))
        || keyTypes(target).stream()
            .anyMatch(type -> type.startsWith("sk-") || type.contains("-cert-"));
  }

  static boolean hasSecurityKey(SshTarget target) {
    return keyTypes(target).stream().anyMatch(type -> type.startsWith("sk-"));
  }

  /// A path with tokens, a key with a certificate or in a format that JSch cannot offer, or a
  /// public key that selects one of the agent's.
  private static boolean isSpecialIdentity(Path file) {
    return file.toString().contains("%")
        || file.toString().contains("${")
        || Files.exists(Path.of(file + "-cert.pub"))
        || firstWord(file).matches("(ssh|ecdsa|sk)-.*")
        || (firstWord(file).equals("-----BEGIN") && !Identities.canOffer(file))
        || (!Files.exists(file) && Files.exists(Path.of(file + ".pub")));
  }

  /// A CA or a pattern in `known_hosts` that may apply to the host.
  private static boolean isSpecialHostKey(String line, SshTarget target) {
    var fields = line.split("\\s+", 3);
    if (fields.length < 3) {
      return false;
    }
    var hosts = fields[line.startsWith("@") ? 1 : 0].replace(',', ' ');
    return (line.startsWith("@cert-authority") || hosts.contains("*") || hosts.contains("?"))
        && (hosts.startsWith("|")
            || SshConfig.isMeant(target.keyName(), hosts)
            || SshConfig.isMeant(target.address(), hosts));
  }

  private static List<String> keyTypes(SshTarget target) {
    var types = new ArrayList<String>();
    for (var file : target.identities()) {
      types.add(firstWord(file));
      types.add(firstWord(Path.of(file + ".pub")));
    }
    if (!target.isOnlyThose()) {
      Identities.agent(target.agent()).forEach(identity -> types.add(identity.getAlgName()));
    }
    return types;
  }

  private static String firstWord(Path file) {
    return text(file).split("\\s", 2)[0];
  }

  private static String text(Path file) {
    try {
      return Files.isRegularFile(file) ? Files.readString(file, ISO_8859_1) : "";
    } catch (IOException _) {
      return ""; // ssh skips unreadable keys too
    }
  }
}
