package skep.bootstrap.ssh;

import java.util.Locale;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;

/// Errors of both clients for a server that may be up, but cannot be reached from here.
final class ConnectErrors {
  private ConnectErrors() {}

  /// The advice is in the text, because a list of unreachable managers shows no hints.
  static HostException closed(SshTarget target) {
    return new HostException(
        Reason.UNREACHABLE,
        cannotConnect(target)
            + "the server closed the connection before the login. sshd does that after failed"
            + " logins from one address (PerSourcePenalties), or too many at once (MaxStartups);"
            + " wait 30 s",
        "if it lasts, see sshd's log on the host, and try: " + target.testCommand());
  }

  static HostException refused(SshTarget target, String why) {
    return new HostException(
        Reason.UNREACHABLE,
        why,
        "is it up, and does sshd listen there? After many logins, ufw's limit refuses an address"
            + " for 30 s, and fail2ban for longer. try: "
            + target.testCommand());
  }

  /// Since macOS 15, a program without the Local Network permission gets "no route to host". The
  /// advice is in the text, as for [#closed].
  ///
  /// @param system the property `os.name`
  static String withPermissionAdvice(String text, String system) {
    return system.startsWith("Mac") && text.toLowerCase(Locale.ROOT).contains("no route to")
        ? text
            + ". For a host on your LAN, allow this terminal in System Settings > Privacy & Security"
            + " > Local Network"
        : text;
  }

  static HostException unreachable(String text, String hint) {
    var system = System.getProperty("os.name", "");
    return new HostException(Reason.UNREACHABLE, withPermissionAdvice(text, system), hint);
  }

  /// @param why the words of the server or of the client
  static HostException loginRefused(SshTarget target, String why) {
    return new HostException(
        Reason.AUTHENTICATION,
        "no login was accepted for " + target.display() + ": " + OpenSshPrompts.printable(why),
        "name the key with -i FILE or IdentityFile, or load it with ssh-add; try: "
            + target.testCommand());
  }

  /// Chooses the error to report after both clients have failed. That is the error of `ssh` unless
  /// JSch got further, as it does when a server blocks the second connection.
  static HostException ofBothClients(HostException jsch, HostException ssh) {
    if (jsch.reason() == Reason.KEY_UNCONFIRMED && ssh.reason() != Reason.KEY_CHANGED) {
      return jsch;
    }
    // sshd closes the connection when PAM refuses an account, and gives the reason as a banner.
    if (jsch.reason() == Reason.AUTHENTICATION && ssh.text().contains("Connection closed by")) {
      return new HostException(
          jsch.reason(),
          ssh.text().replaceFirst("^cannot connect to", "no login was accepted for"),
          ssh.hint());
    }
    return jsch.reason() == Reason.AUTHENTICATION && ssh.reason() == Reason.UNREACHABLE
        ? new HostException(jsch.reason(), jsch.text() + "; then ssh: " + ssh.text(), ssh.hint())
        : ssh;
  }

  static String cannotConnect(SshTarget target) {
    return "cannot connect to " + target.address() + ":" + target.port() + ": ";
  }
}
