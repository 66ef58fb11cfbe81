package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.cluster.data.copier.RoundMessages.VolumePass;

/// The command lines of rsync. Both ends talk through their standard streams.
final class Rsync {
  /// Exit code: some files could not be read or written.
  static final int PARTIAL = 23;

  /// Exit code: files were deleted during the pass.
  static final int VANISHED = 24;

  /// What a client tells a server about itself, at the end of the short options.
  private static final Pattern CAPABILITIES = Pattern.compile(" -[A-Za-z]*e\\d*\\.([A-Za-z]*)");

  /// SELinux labels belong to a host. The rule for `system.*` is rsync's default, which any other
  /// rule would turn off.
  private static final List<String> METADATA =
      List.of("-aHAX", "--numeric-ids", "--filter=-x security.selinux", "--filter=-x system.*");

  private static final List<String> BOTH_ENDS =
      List.of("--inplace", "--delete", "--modify-window=-1");

  /// In place of ssh: prints the server's command line, then joins rsync to descriptors 3 and 4.
  private static final String REMOTE_SHELL =
      "sh -c 'exec 5<&0 2>/dev/null; echo \"$*\" >&4; cat <&5 >&4 3<&- & exec cat <&3 4>&- 5<&-' sh";

  private Rsync() {}

  /// The sending end. Read {@link #capabilities} first.
  ///
  /// @param names a file with the paths to send; empty for all
  static ChildProcess client(Path directory, Optional<Path> names, boolean isSparse, Guard guard)
      throws IOException {
    var command =
        new ArrayList<>(
            List.of("sh", "-c", "exec \"$@\" 3<&0 4>&1 </dev/null >&2", "sh", program()));
    command.addAll(METADATA);
    command.addAll(BOTH_ENDS);
    if (isSparse) {
      command.add("--sparse");
    }
    names.ifPresent(file ->
        command.addAll(List.of("--from0", "--files-from=" + file, "--ignore-missing-args")));
    command.addAll(List.of("--no-inc-recursive", "--blocking-io", "-e", REMOTE_SHELL, "./", "a:."));
    return new ChildProcess(command, directory, Map.of(), guard);
  }

  static String program() throws IOException {
    return ChildProcess.find("rsync");
  }

  /// The letters by which a client tells its version's features.
  static String capabilities(ChildProcess client) throws IOException {
    var line = new StringBuilder();
    for (int c = client.stdout().read(); c >= 0 && c != '\n'; c = client.stdout().read()) {
      line.append((char) c);
    }
    var found = CAPABILITIES.matcher(line);
    if (!found.find()) {
      client.stdin().close();
      throw new IOException(
          "rsync did not start (3.1.3 or later is needed): "
              + ChildProcess.firstLine(client.await()));
    }
    return found.group(1);
  }

  /// The receiving end. The peer chooses no option and no path. Without incremental recursion
  /// (`i`), rsync checks the whole list of files before it writes any.
  static ChildProcess server(Path directory, VolumePass pass, Guard guard) throws IOException {
    if (!pass.capabilities().matches("[A-Za-hj-z]{0,32}")) {
      throw new IOException("protocol error: invalid capabilities of rsync");
    }
    var options =
        "-lHogDtpAX"
            + (pass.isListed() ? "dR" : "r")
            + (pass.isSparse() ? "S" : "")
            + "e."
            + pass.capabilities();
    var command = new ArrayList<>(List.of("rsync", "--server", options, "--numeric-ids"));
    command.addAll(BOTH_ENDS);
    command.addAll(List.of(".", "."));
    return new ChildProcess(command, directory, Map.of(), guard);
  }

  /// Makes one directory of this host equal to another, without trusting times.
  static void mirror(Path from, Path to, Guard guard) throws IOException {
    var command =
        new ArrayList<>(List.of("rsync", "--sparse", "--ignore-times", "--delete-before"));
    command.addAll(METADATA);
    command.addAll(List.of(from + "/", to + "/"));
    ChildProcess.run(guard, command.toArray(String[]::new));
  }
}
