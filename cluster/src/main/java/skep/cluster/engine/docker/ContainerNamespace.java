package skep.cluster.engine.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import java.util.List;
import java.util.stream.Stream;
import skep.base.ProcessResult;
import skep.base.Subprocess;

/// Runs a program of the host in the network namespace of a running container.
final class ContainerNamespace {
  private ContainerNamespace() {}

  /// The daemon's unit does not see the Engine's namespace files where mounts are private, as in
  /// LXC, and may not open the namespace of another process. There the program gets a unit of its
  /// own.
  static ProcessResult run(InspectContainerResponse running, List<String> program) {
    var file = running.getNetworkSettings().getSandboxKey();
    var result = run(program, "nsenter", "--net=" + file);
    if (result.isOk() || System.getenv("INVOCATION_ID") == null) {
      return result;
    }
    return run(
        program,
        "systemd-run",
        "--quiet",
        "--collect",
        "--service-type=oneshot",
        "--description=skep: network settings of a container",
        "nsenter",
        "--net=/proc/" + running.getState().getPidLong() + "/ns/net");
  }

  private static ProcessResult run(List<String> program, String... launcher) {
    return Subprocess.system(Stream.concat(Stream.of(launcher), program.stream()).toList()).run();
  }
}
