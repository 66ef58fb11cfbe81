package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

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

  static boolean needsOpenSsh(SshTarget target) throws IOException {
    return KEYWORDS.stream().anyMatch(target.client()::isSet)
        || target.client().value("identityagent").startsWith("$")
        || target.identities().stream().anyMatch(ClientChoice::isSpecialIdentity)
        || (STORES_PASSPHRASE.stream().anyMatch(target.client()::isSet)
            && Identities.hasLockedKey(target))
        || KnownHosts.lines(target).stream().anyMatch(line -> isSpecialHostKey(line, target))
        || keyTypes(target).stream()
            .anyMatch(type -> type.startsWith("sk-") || type.contains("-cert-"));
  }

  /// The options with which ssh may log in after JSch was refused; empty if ssh would only fail
  /// again. It is never given a password, which has already failed.
  ///
  /// @param refusal JSch's message, which lists the server's methods
  static Optional<List<String>> secondTry(SshTarget target, Identities tried, String refusal) {
    var options =
        new ArrayList<>(List.of("PasswordAuthentication=no", "KbdInteractiveAuthentication=no"));
    // OpenSSH before 8.5 has the second name.
    var algorithms =
        target.client().value("pubkeyacceptedalgorithms")
            + target.client().value("pubkeyacceptedkeytypes");
    if (tried.mayWorkWithOpenSsh(List.of(algorithms.split(",")))) {
      return Optional.of(options);
    }
    options.add("PubkeyAuthentication=no");
    return target.client().isSet("gssapiauthentication") && refusal.contains("gssapi")
        ? Optional.of(options)
        : Optional.empty();
  }

  static boolean hasSecurityKey(SshTarget target) {
    return keyTypes(target).stream().anyMatch(type -> type.startsWith("sk-"));
  }

  /// A path with tokens, a key with a certificate, or a public key that selects one of the agent's.
  private static boolean isSpecialIdentity(Path file) {
    return file.toString().contains("%")
        || file.toString().contains("${")
        || Files.exists(Path.of(file + "-cert.pub"))
        || firstWord(file).matches("(ssh|ecdsa|sk)-.*")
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
    try {
      return Files.isRegularFile(file) ? Files.readString(file, ISO_8859_1).split("\\s", 2)[0] : "";
    } catch (IOException _) {
      return ""; // ssh skips unreadable keys too
    }
  }
}
