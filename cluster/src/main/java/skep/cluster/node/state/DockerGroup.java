package skep.cluster.node.state;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.util.Optional;
import skep.base.AtomicFile;

/// Whether root has admitted the group `docker` to the daemon's socket. A file in the state
/// directory says so to each new daemon. It belongs to the host, and outlasts memberships.
public record DockerGroup(Path state, Path socket) {
  private static final String NAME = "docker";

  /// Empty if this host has no such group.
  public static Optional<GroupPrincipal> find() {
    try {
      return Optional.of(group(NAME));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /// The group for a new socket; empty: the daemon's own.
  public Optional<GroupPrincipal> admitted() {
    if (!Files.exists(mark())) {
      return Optional.empty();
    }
    var group = find();
    if (group.isEmpty()) {
      System.getLogger(DockerGroup.class.getName())
          .log(Level.WARNING, "the group docker is admitted to the socket, but does not exist");
    }
    return group;
  }

  public void admit() throws IOException {
    var group = group(NAME);
    new StateDirectory(state).make();
    AtomicFile.at(mark()).write("");
    giveSocketTo(group);
  }

  /// @return whether the group was admitted
  public boolean revoke() throws IOException {
    if (!Files.exists(mark())) {
      return false;
    }
    giveSocketTo(group("root"));
    Files.delete(mark());
    AtomicFile.sync(state);
    return true;
  }

  private void giveSocketTo(GroupPrincipal group) throws IOException {
    try {
      Files.setAttribute(socket, "posix:group", group);
    } catch (NoSuchFileException _) {
      // No daemon runs, and the next one reads the mark.
    }
  }

  private Path mark() {
    return state.resolve("docker-group");
  }

  private static GroupPrincipal group(String name) throws IOException {
    return FileSystems.getDefault()
        .getUserPrincipalLookupService()
        .lookupPrincipalByGroupName(name);
  }
}
