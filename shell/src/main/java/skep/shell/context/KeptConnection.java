package skep.shell.context;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import skep.base.Subprocess;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.client.UnreachableException;
import skep.project.kit.Exit;
import skep.project.kit.UserDirectories;
import skep.project.kit.UserError;
import skep.shell.context.Contexts.Context;
import skep.text.JsonText;

/// An SSH connection to a manager that outlives the command that opened it. OpenSSH keeps it and
/// forwards the daemon's socket to one of the operator, where `launch.sh` and later commands find
/// it. It ends ten minutes after its last use.
final class KeptConnection {
  /// What the name of its socket ends with, behind that of the context.
  static final String SOCKET = ".sock";

  /// The kernel allows one more, for a NUL.
  private static final int SOCKET_BYTES_MAX = 107;

  private static final int OPENING_SECONDS = 20;
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

  private final Context context;
  private final Path directory;
  private final Path socket;
  private final Map<String, String> environment;

  /// @param environment of the operator
  KeptConnection(Context context, Map<String, String> environment) {
    this.context = context;
    this.directory = UserDirectories.of(environment).runtime();
    this.socket = directory.resolve(context.name() + SOCKET);
    this.environment = environment;
  }

  /// Connects through it, if it is there and leads to a member of a swarm.
  Optional<DaemonDialer> dialer() {
    try {
      if (!Files.exists(socket)
          || !Files.getOwner(socket).getName().equals(System.getProperty("user.name"))) {
        return Optional.empty();
      }
      var dialer = DaemonDialer.unix(socket);
      var info = ApiClient.over("", "", dialer).withTimeout(PROBE_TIMEOUT).get("/info").body();
      var state = JsonText.read(info).at("Swarm.LocalNodeState").text();
      return Optional.of(dialer).filter(_ -> state.equals("active"));
    } catch (ApiException | UnreachableException | IOException _) {
      return Optional.empty(); // it has ended, or its network is gone
    }
  }

  /// Opens it and waits until it is open.
  ///
  /// @throws UserError with the reason of ssh when it cannot be opened without a question
  void open() throws IOException {
    var errors = Files.createTempFile("skep-ssh-", ".txt");
    try {
      var process = start(Redirect.to(errors.toFile()));
      boolean isDone = process.waitFor(OPENING_SECONDS, TimeUnit.SECONDS);
      if (!isDone || process.exitValue() != 0) {
        process.destroy();
        var stderr = Files.readString(errors, UTF_8).strip();
        throw new UserError(
            Exit.UNREACHABLE,
            "ssh cannot keep a connection to %s: %s"
                .formatted(
                    context.managers().getFirst().url(),
                    stderr.isEmpty() ? "no answer within " + OPENING_SECONDS + " s" : stderr),
            "it has to log in without a question; or leave --keep-connection out");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } finally {
      Files.deleteIfExists(errors);
    }
  }

  /// Opens it again in the background. Without it the next command connects by itself.
  void reopen() {
    try {
      start(Redirect.DISCARD);
    } catch (IOException _) {
      // no ssh, or no directory: `context create` has reported it
    }
  }

  private Process start(Redirect errors) throws IOException {
    Files.createDirectories(directory);
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    return Subprocess.of(command())
        .stdin(Subprocess.NO_INPUT)
        .stdout(Redirect.DISCARD)
        .stderr(errors)
        .start();
  }

  /// Ends at once; the connection stays. With `-N` in place of a command its time would never begin
  /// to run.
  List<String> command() {
    if (socket.toString().getBytes(UTF_8).length > SOCKET_BYTES_MAX) {
      throw UserError.usage(
          "the path of a socket is too long: " + socket, "set XDG_RUNTIME_DIR to a shorter one");
    }
    var way = context.managers().getFirst();
    var words = new ArrayList<String>();
    words.add("ssh");
    for (var option :
        List.of(
            "ControlMaster=auto",
            "ControlPath=" + directory.resolve("%C"),
            "ControlPersist=10m",
            "BatchMode=yes",
            "ExitOnForwardFailure=yes",
            "StreamLocalBindUnlink=yes",
            "ServerAliveInterval=5")) {
      words.addAll(List.of("-o", option));
    }
    words.addAll(way.sshOptions(environment));
    words.addAll(List.of("-L", socket + ":" + RemoteDaemon.ApiOverSsh.SOCKET, way.url(), "true"));
    return words;
  }
}
