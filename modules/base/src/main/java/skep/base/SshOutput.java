package skep.base;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Separates the errors of OpenSSH's `ssh` from its warnings and the server's banner.
public final class SshOutput {
  private static final String IN_RESTIC = "subprocess ssh:";

  /// The lines with `**` warn of a key exchange that is not post-quantum.
  private static final Pattern NOISE =
      Pattern.compile("|\\*\\* .*|@+|Warning: Permanently added .*");

  /// The errors that can follow a banner, which a server sends only after the key exchange.
  private static final Pattern AFTER_BANNER =
      Pattern.compile(
          ".*Permission denied \\(.*|(Load key|sign_and_send_pubkey:|subsystem request failed"
              + "|Received disconnect|client_loop:|Timeout, server|Connection to \\S+ closed) .*");

  private static final Pattern CLOSED = Pattern.compile("Connection (closed|reset) by .*");
  private static final int LINES_MAX = 3;

  private SshOutput() {}

  /// The lines that say why ssh has failed. Unknown lines count unless they may be a banner,
  /// because the cause is often the error of a ProxyCommand.
  public static List<String> causes(String stderr) {
    var lines =
        stderr.lines().map(String::strip).filter(NOISE.asMatchPredicate().negate()).toList();
    var errors = lines.stream().filter(AFTER_BANNER.asMatchPredicate()).toList();
    var causes = errors.isEmpty() ? lines : errors;
    return causes.subList(Math.max(0, causes.size() - LINES_MAX), causes.size());
  }

  /// The lines that are no known warning or error of ssh: a banner, or a ProxyCommand's output.
  public static String remarks(String stderr) {
    var isOwn =
        NOISE
            .asMatchPredicate()
            .or(AFTER_BANNER.asMatchPredicate())
            .or(line -> line.startsWith("Disconnected from "));
    return String.join("\n", stderr.lines().map(String::strip).filter(isOwn.negate()).toList());
  }

  /// Whether ssh reports only that the server has closed the connection. Current versions do not
  /// say whether the server had greeted.
  public static boolean isOnlyClosed(String stderr) {
    var causes = causes(stderr);
    return !causes.isEmpty()
        && CLOSED.matcher(causes.getLast()).matches()
        && causes.stream().limit(causes.size() - 1L).allMatch(line -> line.startsWith("kex_exch"));
  }

  /// The lines of restic's standard error. Those that it has copied from ssh are reduced to one at
  /// the beginning, or to none if ssh has not failed.
  public static Stream<String> ofRestic(String stderr) {
    var ssh = new StringBuilder();
    var lines = new ArrayList<String>();
    for (var line : stderr.lines().toList()) {
      if (line.startsWith(IN_RESTIC)) {
        ssh.append(line.substring(IN_RESTIC.length())).append('\n');
      } else if (!line.isBlank()) {
        lines.add(line);
      }
    }
    boolean hasFailed = stderr.contains("unable to start the sftp session");
    var causes =
        causes(ssh.toString()).stream()
            .filter(line -> hasFailed || AFTER_BANNER.matcher(line).matches())
            .toList();
    if (!causes.isEmpty()) {
      lines.addFirst("ssh: " + String.join("; ", causes).replaceFirst("^ssh: ", ""));
    }
    return lines.stream();
  }
}
