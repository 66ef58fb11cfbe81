package skep.shell.context;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import skep.base.AtomicFile;
import skep.bootstrap.host.Script;
import skep.common.UserDirectories;

/// Passes a context's SSH options to Docker's client, which runs the first `ssh` in `PATH` and has
/// no setting for its arguments.
public final class DockerOverSsh {
  private DockerOverSsh() {}

  /// A directory to put first in `PATH`; empty if plain `ssh` will do.
  public static Optional<Path> wrapperDirectory(Contexts.Way way, Map<String, String> environment)
      throws IOException {
    var options = way.sshOptions(environment);
    if (options.isEmpty() || way.url().startsWith(DaemonEndpoint.UNIX)) {
      return Optional.empty();
    }
    // Other uses of ssh in the line, as in `docker save app | ssh backup ...`, get no options.
    var script =
        """
        #!/bin/sh
        PATH=${PATH#*:}
        case "$*" in *dial-stdio*) exec ssh %s "$@" ;; esac
        exec ssh "$@"
        """
            .formatted(options.stream().map(Script::quoted).collect(Collectors.joining(" ")));
    var name = "ssh-" + UUID.nameUUIDFromBytes(script.getBytes(UTF_8));
    var directory = Files.createDirectories(UserDirectories.of(environment).cache().resolve(name));
    AtomicFile.at(directory.resolve("ssh"))
        .permissions("rwx------")
        .concurrent()
        .unsynced()
        .write(script);
    return Optional.of(directory);
  }
}
