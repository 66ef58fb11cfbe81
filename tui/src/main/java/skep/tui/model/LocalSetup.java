package skep.tui.model;

import java.util.List;

/// The local configuration by which the dashboard distinguishes a first start from an outage.
///
/// @param expectsSwarm whether the daemon is on another host, or this host has joined a swarm
/// @param expectsDaemon whether a daemon was installed or named, so that it should answer
/// @param contexts the names of the swarms that the user could choose
public record LocalSetup(boolean expectsSwarm, boolean expectsDaemon, List<String> contexts) {
  public static final LocalSetup OF_SWARM = new LocalSetup(true, true, List.of());
}
