package skep.tui.model;

import java.util.List;

/// How this machine reaches the swarm. The dashboard tells a first start from an outage by it.
///
/// @param expectsSwarm whether the daemon is on another host, or this host has joined a swarm
/// @param expectsDaemon whether a daemon was installed or named, so that it should answer
/// @param contexts the names of the swarms that the user could choose
/// @param invocation how a command for bash begins if it is for the shown swarm, whichever context
///   that shell uses: `skep --context prod`
public record LocalSetup(
    boolean expectsSwarm, boolean expectsDaemon, List<String> contexts, String invocation) {
  public static final LocalSetup OF_SWARM = new LocalSetup(true, true, List.of(), "skep");
}
