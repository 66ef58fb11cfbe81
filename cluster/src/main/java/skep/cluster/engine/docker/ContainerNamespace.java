package skep.cluster.engine.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import java.util.List;
import java.util.stream.Stream;
import skep.base.ProcessResult;
import skep.base.Subprocess;

/// Runs a program of the host in the network namespace of a running container.
final class ContainerNamespace {
  private ContainerNamespace() {}

  /// Runs `program` with `nsenter`. If that fails under systemd, runs the program again in a
  /// transient unit. Where mounts are private, as in LXC, the daemon's own unit cannot see the
  /// Engine's namespace files, and it may not open the namespace of another process.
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
