package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import skep.base.AtomicFile;
import skep.base.SshOutput;
import skep.base.Subprocess;
import skep.bootstrap.host.FactsScript;

/// An `ssh -M` process and its private directory. `ssh-master.sh` ends the one and deletes the
/// other when this object is closed or the JVM dies.
final class OpenSshMaster implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(10);
  private static final int POLLS_PER_SCAN = 50;

  private final Path directory;
  private final Process supervisor;
  private final Optional<ProcessHandle> ssh;

  /// An ssh that fails does not end its ProxyCommand.
  private final Set<ProcessHandle> children = ConcurrentHashMap.newKeySet();

  /// @param directory from {@link #newDirectory}
  /// @param cache used if `/tmp` is mounted `noexec`
  OpenSshMaster(Path directory, Path cache, List<String> arguments) throws IOException {
    this.directory = directory;
    var script =
        Files.writeString(directory.resolve("master"), FactsScript.resource("ssh-master.sh"));
    var words = new ArrayList<>(List.of("/bin/sh", script.toString(), "ssh", "-M", "-N", "-S"));
    words.add(directory.resolve("control").toString());
    words.addAll(arguments);
    var askpass = installAskpass(directory);
    if (!Files.isExecutable(askpass)) {
      askpass = installAskpass(Files.createDirectories(cache));
    }
    supervisor =
        Subprocess.of(words)
            .stderr(Redirect.DISCARD)
            .environment(
                Map.of(
                    "SKEP_SSH_DIRECTORY",
                    directory.toString(),
                    "SSH_ASKPASS",
                    askpass.toString(),
                    "SSH_ASKPASS_REQUIRE",
                    "force"))
            .start();
    ssh =
        Optional.ofNullable(supervisor.inputReader(UTF_8).readLine())
            .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)));
  }

  /// In `/tmp`, because the temporary directory of macOS is too long for socket paths.
  static Path newDirectory() throws IOException {
    return Files.createTempDirectory(Path.of("/tmp"), "skep-ssh-");
  }

  private static Path installAskpass(Path directory) throws IOException {
    var file = AtomicFile.at(directory.resolve("ssh-askpass")).permissions("rwx------");
    return file.concurrent().unsynced().write(FactsScript.resource("ssh-askpass.sh"));
  }

  Path directory() {
    return directory;
  }

  /// Serves prompts until ssh has logged in. Each prompt restarts the timeout.
  ///
  /// @return false if ssh failed or a prompt was cancelled
  boolean awaitLogin(OpenSshPrompts prompts, LoginBanner banner, Duration timeout)
      throws IOException, InterruptedException {
    long since = System.nanoTime();
    for (int poll = 1; !Files.exists(directory.resolve("control")); poll++) {
      if (!isAlive() || prompts.isCancelled()) {
        return false;
      }
      if (servePrompts(prompts, banner)) {
        since = System.nanoTime();
      }
      if (System.nanoTime() - since > timeout.toNanos()) {
        throw new SocketTimeoutException("no login within " + timeout.toSeconds() + " s");
      }
      if (poll % POLLS_PER_SCAN == 0) {
        recordChildren();
        banner.add(SshOutput.remarks(log()));
      }
      Thread.sleep(POLL);
    }
    recordChildren();
    return true;
  }

  private void recordChildren() {
    ssh.ifPresent(process -> process.children().forEach(children::add));
  }

  private boolean servePrompts(OpenSshPrompts prompts, LoginBanner banner) throws IOException {
    boolean hasServed = false;
    try (var files = Files.newDirectoryStream(directory, "prompt.*")) {
      for (var file : files) {
        var fields = new String(Files.readAllBytes(file), UTF_8).split("\n", 3);
        Files.delete(file);
        hasServed = true;
        if (!fields[2].contains("(yes/no")) {
          banner.add(SshOutput.remarks(log()));
          banner.show();
        }
        if (fields[1].equals("none")) {
          prompts.notice(fields[2]);
          continue;
        }
        boolean isOwn = ssh.filter(one -> Long.toString(one.pid()).equals(fields[0])).isPresent();
        var reply = prompts.reply(fields[2], isOwn).map(text -> "+" + text).orElse("-");
        // ssh would send a cancelled password as an empty one, which counts as a failed login.
        if (!prompts.isCancelled()) {
          supervisor.getOutputStream().write((reply + "\n").getBytes(UTF_8));
          supervisor.getOutputStream().flush();
        }
      }
    }
    return hasServed;
  }

  boolean isAlive() {
    return ssh.filter(ProcessHandle::isAlive).isPresent();
  }

  /// The standard error of ssh.
  String log() {
    try {
      return new String(Files.readAllBytes(directory.resolve("log")), UTF_8);
    } catch (IOException _) {
      return "";
    }
  }

  /// Starts an ssh that uses this connection. The ProxyCommand keeps it from opening another one
  /// when this one is gone.
  Process client(String... arguments) throws IOException {
    var words = new ArrayList<>(List.of("ssh", "-F", "/dev/null", "-oProxyCommand=false", "-T"));
    words.addAll(List.of("-S", directory.resolve("control").toString()));
    words.addAll(List.of(arguments));
    return Subprocess.of(words).start();
  }

  @Override
  public void close() {
    try {
      supervisor.getOutputStream().close();
      if (!supervisor.waitFor(5, TimeUnit.SECONDS)) {
        ssh.ifPresent(ProcessHandle::destroyForcibly);
      }
    } catch (IOException _) {
      // The supervisor has ended.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    ssh.ifPresent(ProcessHandle::destroy);
    children.forEach(ProcessHandle::destroy);
  }
}
