package skep.tui.model;

import java.util.List;

/// Describes how this machine reaches the swarm. The dashboard uses this to distinguish a first
/// start from an outage.
///
/// @param expectsSwarm whether the daemon is on another host, or this host has joined a swarm
/// @param expectsDaemon whether a daemon was installed or named, so that it should answer
/// @param contexts the names of the swarms that the user could choose
/// @param invocation the prefix that directs a shell command to the shown swarm, whichever context
///   that shell uses, for example `skep --context prod`
public record LocalSetup(
    boolean expectsSwarm, boolean expectsDaemon, List<String> contexts, String invocation) {
  public static final LocalSetup OF_SWARM = new LocalSetup(true, true, List.of(), "skep");
}
