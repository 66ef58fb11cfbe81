package skep.bootstrap.host;

import java.time.Duration;

/// A POSIX shell script for a host. It is sent over standard input, so the list of processes does
/// not show it.
///
/// @param isRoot whether it must run as root
/// @param limit of its run time
public record Script(String text, boolean isRoot, Duration limit) {
  /// A command that writes out the file systems that steps and packages change. Not a plain `sync`,
  /// which would wait for every disk and network share of the host.
  public static final String SYNC =
      "(for d in /etc /opt/skep /usr /usr/local/bin /var/lib /var/lib/skep; do"
          + " [ ! -d $d ] || sync -f $d || exit 1; done)";

  private static final Duration SHORT = Duration.ofSeconds(30);
  private static final String STEP_LOCK = "/run/skep-bootstrap.step";

  public static Script asUser(String text) {
    return new Script(text, false, SHORT);
  }

  public static Script asRoot(String text) {
    return new Script(text, true, SHORT);
  }

  public Script within(Duration limit) {
    return new Script(text, isRoot, limit);
  }

  /// The same script, after the end of any script that an earlier, killed run left on the host.
  /// Processes that it starts in the background do not delay the next one.
  public Script alone() {
    return new Script(
        """
        if command -v flock >/dev/null; then
          exec 9>%s
          skep_wait=%d # BusyBox's flock has no -w
          until flock -n 9; do
            [ $((skep_wait -= 1)) -ge 0 ] || { echo 'an earlier step has not ended' >&2; exit 1; }
            sleep 1
          done
        fi
        (
        %s
        ) 9>&-
        """
            .formatted(STEP_LOCK, limit.toSeconds(), text),
        isRoot,
        limit.multipliedBy(2));
  }

  /// The text as a function whose commands have an empty standard input, so none of them can read
  /// the rest of the script. Its `docker` talks to the host's Engine, whichever context is
  /// selected.
  public String wrapped() {
    return "PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin; LC_ALL=C; export PATH"
        + " LC_ALL\n"
        + "export DOCKER_HOST=unix:///var/run/docker.sock\n"
        + "unset DOCKER_CONTEXT DOCKER_TLS DOCKER_TLS_VERIFY\n"
        + "skep_main() {\n"
        + text
        + "\n}\nskep_main </dev/null\n";
  }

  /// Quotes a text as one word for the shell.
  public static String quoted(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }

  /// Result of a script.
  ///
  /// @param exit exit code; -1: ended by a signal
  public record Outcome(int exit, String out, String err) {
    public boolean isOk() {
      return exit == 0;
    }

    /// The last line of its output, for people.
    public String complaint() {
      var text = err.isBlank() ? out.strip() : err.strip();
      var lines = text.lines().toList();
      return lines.isEmpty() ? "exit code " + exit : lines.getLast();
    }
  }
}
