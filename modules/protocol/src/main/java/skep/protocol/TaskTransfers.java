package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.ContainerSpec;
import skep.model.Fields;

/// Kinds of transfers into a task's container. Each has the parameter {@link #TASK}.
public final class TaskTransfers {
  /// The client sends an {@link ExecSpec} as text; then both sides use an {@link ExecChannel}.
  public static final String EXEC = "task.exec";

  /// The output of a container with {@link #ATTACH_LABEL}, on an {@link ExecChannel}. With {@link
  /// #WITH_INPUT}, also its input.
  public static final String OUTPUT = "task.output";

  /// A TCP connection to {@link #PORT}. The node sends an empty text once it is connected, and then
  /// copies bytes. Without a port it only sends that text.
  public static final String CONNECT = "task.connect";

  /// The node sends the {@link PathStat} of {@link #PATH} as text.
  public static final String STAT = "task.stat";

  /// The node sends {@link #PATH} as a tar archive.
  public static final String READ = "task.read";

  /// The client sends a tar archive. The node unpacks it in the directory {@link #PATH} once it is
  /// complete, and sends an empty text.
  public static final String WRITE = "task.write";

  /// The node sends the container's {@link UnsavedFiles} as text.
  public static final String UNSAVED = "task.unsaved";

  public static final String TASK = "task";
  public static final String PORT = "port";

  /// With {@link #CONNECT}: from the node, like its proxy, and not from inside the container, so a
  /// server that listens only on loopback is not reached.
  public static final String FROM_NODE = "fromNode";

  public static final String PATH = "path";

  /// Container label: the node attaches to the output before the start, for {@link #OUTPUT}.
  public static final String ATTACH_LABEL = ContainerSpec.ATTACH_LABEL;

  /// Value of {@link #ATTACH_LABEL}: the node attaches to the input too, which ends with the
  /// transfer.
  public static final String WITH_INPUT = "input";

  private TaskTransfers() {}

  /// The files that were changed outside a container's mounts, and are lost with it. Scratch files
  /// do not count.
  ///
  /// @param paths the first few
  @Json
  public record UnsavedFiles(
      @Json.Property("Count") int count, @Json.Property("Paths") List<String> paths) {
    public UnsavedFiles {
      paths = Fields.list(paths);
    }
  }

  /// What is at a path in a container.
  ///
  /// @param linkTarget absolute and fully resolved; empty unless the path is a symbolic link
  @Json
  public record PathStat(
      @Json.Property("Exists") boolean exists,
      @Json.Property("Directory") boolean isDirectory,
      @Json.Property("LinkTarget") String linkTarget) {
    public static final PathStat ABSENT = new PathStat(false, false, "");

    public PathStat {
      linkTarget = Fields.text(linkTarget);
    }
  }
}
