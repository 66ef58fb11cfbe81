package skep.bootstrap.ssh;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.base.SshOutput;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.ssh.OpenSshPrompts.UnknownKey;
import skep.text.Failures;

/// Logs in with the system's `ssh`, under the same rules for host keys as the built-in client.
///
/// The first attempt uses the operator's `known_hosts` and declines an unknown key. A new or pinned
/// key gets an attempt with an empty, private `known_hosts` that accepts only that fingerprint. So
/// the operator's file does not change until the key is confirmed.
final class OpenSshLogin {
  /// These override the operator's configuration, for jump hosts too.
  private static final List<String> EVERY_HOP =
      List.of(
          "StrictHostKeyChecking=ask",
          "NoHostAuthenticationForLocalhost=no",
          "FingerprintHash=sha256",
          "VisualHostKey=no",
          "UpdateHostKeys=no",
          "ControlPersist=no",
          "LogLevel=INFO");

  private static final List<String> LAST_HOP =
      List.of(
          "ClearAllForwardings=yes",
          "ForwardAgent=no",
          "ForwardX11=no",
          "Tunnel=no",
          "PermitLocalCommand=no",
          "RemoteCommand=none",
          "RequestTTY=no",
          "ServerAliveInterval=5",
          "ServerAliveCountMax=3");

  private final SshTarget target;
  private final SshConfig config;
  private final Secrets secrets;
  private final KeyConfirmations confirmations;
  private final LoginBanner banner;

  /// ssh has one timeout for the connection and the greeting.
  private Duration connectTimeout;

  /// What the last attempt declined.
  private Optional<UnknownKey> declined = Optional.empty();

  OpenSshLogin(
      SshTarget target,
      SshConfig config,
      Secrets secrets,
      KeyConfirmations confirmations,
      LoginBanner banner) {
    this.banner = banner;
    this.connectTimeout = target.client().connectTimeout();
    this.target = target;
    this.config = config;
    this.secrets = secrets;
    this.confirmations = confirmations;
  }

  /// @param options more options of ssh, each `Name=value`
  /// @param sight the host key that JSch has seen, so that `ssh` needs no extra connections to find
  ///   it
  Transport open(List<String> options, Optional<KnownHosts.Sight> sight)
      throws HostException, IOException {
    if (sight.isPresent()) {
      connectTimeout = target.client().greetingTimeout();
      var seen = sight.get();
      boolean isNew =
          seen.standing() == KnownHosts.Standing.NEW && !confirmations.isLate(seen.fingerprint());
      if (isNew || seen.standing() == KnownHosts.Standing.PINNED) {
        var all = new ArrayList<>(options);
        all.add(
            "HostKeyAlgorithms="
                + seen.key().getType().replace("ssh-rsa", SshConnector.KINDS.getLast()));
        return attempt(seen.standing(), seen.fingerprint(), all);
      }
    }
    try {
      return open(options);
    } catch (HostException e) {
      if (target.client().isSet("connecttimeout")
          || !e.text().contains("timed out during banner exchange")) {
        throw e;
      }
      connectTimeout = target.client().greetingTimeout();
      return open(options);
    }
  }

  private Transport open(List<String> options) throws HostException, IOException {
    if (!target.trust().pin().isEmpty()) {
      return openPinned(options);
    }
    try {
      return attempt(KnownHosts.Standing.KNOWN, "", options);
    } catch (HostException e) {
      var key = declined.filter(UnknownKey::isOwn).map(UnknownKey::fingerprint);
      if (e.reason() != Reason.KEY_UNCONFIRMED
          || key.isEmpty()
          || confirmations.isLate(key.get())) {
        throw e;
      }
      return attempt(KnownHosts.Standing.NEW, key.get(), options);
    }
  }

  /// A fingerprint does not tell the type of its key, so each type is requested in turn.
  private Transport openPinned(List<String> options) throws HostException, IOException {
    var failure = Optional.<HostException>empty();
    for (var types : SshConnector.KINDS) {
      var all = new ArrayList<>(options);
      all.add("HostKeyAlgorithms=" + types);
      try {
        return attempt(KnownHosts.Standing.PINNED, target.trust().pin(), all);
      } catch (HostException e) {
        if (declined.filter(UnknownKey::isOwn).isEmpty()
            && !e.text().contains("no matching host key type")) {
          throw e;
        }
        failure = Optional.of(failure.filter(f -> f.reason() == Reason.KEY_CHANGED).orElse(e));
      }
    }
    throw failure.orElseThrow();
  }

  private Transport attempt(KnownHosts.Standing standing, String expectedKey, List<String> more)
      throws HostException, IOException {
    var everyHop = new ArrayList<>(EVERY_HOP);
    everyHop.add("BatchMode=" + (SshConfig.hasAskpass("ssh") ? "no" : "yes"));
    var options = new ArrayList<>(more);
    options.addAll(everyHop);
    options.addAll(LAST_HOP);
    var client = target.client();
    if (client.isSet("forkafterauthentication")) {
      options.add("ForkAfterAuthentication=no");
    }
    if (!client.isSet("proxycommand") && target.jumps().isEmpty()) {
      options.add("ConnectTimeout=" + connectTimeout.toSeconds());
    }
    var directory = OpenSshMaster.newDirectory();
    if (!expectedKey.isEmpty()) {
      options.addAll(withoutKnownKeys(directory));
    }
    var arguments = new ArrayList<>(options.stream().map(option -> "-o" + option).toList());
    arguments.addAll(client.arguments());
    if (!target.jumps().isEmpty()) {
      arguments.add(arguments.lastIndexOf("--"), "-F" + jumpConfig(directory, everyHop));
    }
    var master = new OpenSshMaster(directory, config.cache(), arguments);
    try {
      logIn(master, expectedKey);
    } catch (HostException | RuntimeException e) {
      master.close();
      throw e;
    }
    return new OpenSshTransport(
        target, master, new Transport.CheckedKey(target.keyName(), standing, expectedKey));
  }

  /// ssh passes `-F` on to the ssh for a jump host, but no `-o`.
  private Path jumpConfig(Path directory, List<String> options) throws IOException {
    var lines = new ArrayList<>(options);
    lines.add("ControlMaster=no");
    // Copied, because Include has stricter rules for owner and mode than -F.
    for (var file : config.sources()) {
      if (Files.isReadable(file)) {
        lines.add("Host *\n" + new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
      }
    }
    return Files.write(directory.resolve("config"), lines);
  }

  /// Options that make ssh ask about every key that is not revoked.
  private List<String> withoutKnownKeys(Path directory) throws IOException {
    var revoked = KnownHosts.lines(target).stream().filter(line -> line.startsWith("@revoked"));
    var options = new ArrayList<>(List.of("VerifyHostKeyDNS=no", "CheckHostIP=no"));
    options.add("UserKnownHostsFile=" + directory.resolve("known_hosts"));
    options.add(
        "GlobalKnownHostsFile=" + Files.write(directory.resolve("revoked"), revoked.toList()));
    if (target.client().isSet("knownhostscommand")) {
      options.add("KnownHostsCommand=none");
    }
    return options;
  }

  private void logIn(OpenSshMaster master, String expectedKey) throws HostException {
    var prompts = new OpenSshPrompts(target, secrets, confirmations, expectedKey);
    declined = Optional.empty();
    try {
      if (master.awaitLogin(prompts, banner, target.client().loginTimeout())
          && prompts.isKeyVerified()) {
        return;
      }
    } catch (IOException e) {
      throw unreachable(master.log() + "\n" + Failures.message(e));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new HostException(Reason.FAILED, "interrupted", "");
    }
    declined = prompts.declinedKey();
    if (declined.isPresent()) {
      throw keyFailure(declined.get(), expectedKey);
    }
    if (prompts.isWithheld()) {
      throw KeyErrors.passwordWithheld(expectedKey);
    }
    throw failure(master.log(), prompts);
  }

  private HostException keyFailure(UnknownKey key, String expectedKey) {
    var shown = key.host() + " " + key.fingerprint();
    if (key.isChanged() || (key.isOwn() && !expectedKey.isEmpty())) {
      return KeyErrors.changed(target, shown);
    }
    if (target.trust().policy() != HostKeyPolicy.ACCEPT_NEW || (!key.isOwn() && hasStrictJump())) {
      return KeyErrors.unknown(shown);
    }
    confirmations.show(key.fingerprint());
    return KeyErrors.unconfirmed(
        (key.isOwn() ? "its key is new: " : "the key of its jump host is new: ") + shown);
  }

  private boolean hasStrictJump() {
    try {
      return config.jumps(target).stream()
          .anyMatch(hop -> hop.trust().policy() != HostKeyPolicy.ACCEPT_NEW);
    } catch (IOException _) {
      return true;
    }
  }

  private HostException failure(String log, OpenSshPrompts prompts) {
    boolean isCancelled = prompts.isCancelled();
    var hint = "try: " + target.testCommand();
    if (log.contains("IDENTIFICATION HAS CHANGED")
        || log.contains("REVOKED HOST KEY")
        || log.contains("revoked by file")) {
      return new HostException(
          Reason.KEY_CHANGED,
          "a host key has changed or is revoked: " + tail(log),
          "someone may be intercepting the connection. For details, " + hint);
    }
    if (log.contains("Host key verification failed")) {
      return new HostException(
          Reason.KEY_UNKNOWN,
          "ssh cannot verify its key: " + tail(log),
          hint + " (new and pinned keys need OpenSSH 8.5 or newer)");
    }
    if (isCancelled
        || log.contains("Permission denied (")
        || log.contains("authentication failures")) {
      var why =
          isCancelled
              ? "ssh asked for a password or PIN and got no valid one"
              : tail(log).replace(target.user() + "@" + target.address() + ": ", "");
      if (prompts.lacksPassphrase()) {
        why = "a key needs its passphrase: type a command on a terminal, or use ssh-add; " + why;
      }
      banner.add(SshOutput.remarks(log));
      return ConnectErrors.loginRefused(target, why);
    }
    if (SshOutput.isOnlyClosed(log)) {
      return ConnectErrors.closed(target);
    }
    return unreachable(log);
  }

  private HostException unreachable(String log) {
    var text = "cannot connect to " + target.word() + ": " + tail(log);
    return log.contains("Connection refused")
        ? ConnectErrors.refused(target, text)
        : ConnectErrors.unreachable(text, "try: " + target.testCommand());
  }

  private static String tail(String log) {
    var causes = SshOutput.causes(log);
    return causes.isEmpty() ? "ssh gave no reason" : String.join("; ", causes);
  }
}
