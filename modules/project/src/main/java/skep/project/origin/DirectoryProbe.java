package skep.project.origin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.Question;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.protocol.MountSources;
import skep.protocol.MountSources.HostPath;
import skep.protocol.tree.Utf8Paths;

/// Whether a node's Engine has this very directory. Where the user may write, a short-lived
/// directory with a random name tells it from another one at the same path.
record DirectoryProbe(String nodeId, String nodeName, Path directory) implements Question<Boolean> {
  @Override
  public Boolean ask(ProjectContext context) {
    try {
      if (!Files.isWritable(directory)) {
        return has(context, directory);
      }
      var probe = Files.createTempDirectory(directory, ".skep-probe-");
      try {
        return has(context, probe);
      } finally {
        Files.delete(probe);
      }
    } catch (IOException e) {
      throw UserError.unreadable(directory, e, "nothing was changed");
    }
  }

  private boolean has(ProjectContext context, Path path) {
    var text = Utf8Paths.text(path);
    var question = new MountSources(List.of(text), List.of());
    for (var response : context.get(VolumesApi.mountSources(question))) {
      if (response.nodeId().equals(nodeId)) {
        if (!response.error().isEmpty()) {
          throw new UserError(
              Exit.CONFLICT,
              "cannot check the project's directory on %s: %s"
                  .formatted(nodeName, response.error()),
              "see `skep node ls`; nothing was changed");
        }
        return response.at(text).filter(HostPath::exists).isPresent();
      }
    }
    return false;
  }
}
