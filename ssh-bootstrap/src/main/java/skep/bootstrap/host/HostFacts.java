package skep.bootstrap.host;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.bootstrap.inventory.PoolSettings;

/// Facts about a host, collected without changing it. Unknown values are absent or empty.
///
/// @param isComplete whether root collected them; an ordinary user cannot see everything
/// @param clockOffset its clock minus this machine's, accurate to half a round trip
/// @param features kernel features by name: `yes`, `no` or `unknown`
/// @param addresses IPv4 addresses by interface, that of the default route first
/// @param listeners programs by the TCP port that they listen on; empty: program unknown
@RecordBuilder
public record HostFacts(
    boolean isComplete,
    Platform platform,
    Resources resources,
    Duration clockOffset,
    Login login,
    DockerFacts docker,
    SkepFacts skep,
    SortedMap<String, String> features,
    List<Address> addresses,
    SortedMap<Integer, String> listeners)
    implements HostFactsBuilder.With {
  public HostFacts {
    features = new TreeMap<>(features);
    addresses = List.copyOf(addresses);
    listeners = new TreeMap<>(listeners);
  }

  /// @param os `debian12`
  /// @param arch in Java's names: `amd64`, `aarch64`
  /// @param libc "glibc" or "musl"
  /// @param init `systemd` or another init system
  /// @param packages package manager: `apt`, `dnf`, ...; empty if unknown
  /// @param java home of an installed Java 25.x; empty if there is none
  /// @param missingPrograms programs that a node needs and the host lacks
  /// @param busyPrograms those of `cloud-init` and `apt` that are changing the host now
  /// @param hasIpv6 whether it has a global IPv6 address
  public record Platform(
      String hostname,
      String os,
      String arch,
      String libc,
      String init,
      String packages,
      String java,
      List<String> missingPrograms,
      List<String> busyPrograms,
      boolean hasIpv6) {
    public Platform {
      missingPrograms = List.copyOf(missingPrograms);
      busyPrograms = List.copyOf(busyPrograms);
    }

    /// What a runtime must be built for: `amd64/glibc`.
    public String archAndLibc() {
      return arch + "/" + libc;
    }

    public boolean isSystemd() {
      return init.equals("systemd");
    }
  }

  /// CPUs, memory and free disk space in bytes.
  ///
  /// @param programs free below /opt
  /// @param state free below /var/lib/skep
  /// @param temporary free below /tmp
  /// @param freeInodes by directory; absent if its disk has no fixed number
  public record Resources(
      int cpus,
      long memory,
      long programs,
      long state,
      long temporary,
      SortedMap<String, Long> freeInodes) {}

  /// @param sudo how the user becomes root
  public record Login(String user, Sudo sudo) {}

  /// Ways for a user to become root.
  public enum Sudo {
    IS_ROOT,
    PASSWORDLESS,
    PASSWORD,
    /// There is no sudo.
    NONE
  }

  /// Container engines that provide a `docker` command but cannot serve a node.
  public enum UnsupportedEngine {
    ROOTLESS,
    PODMAN,
    SNAP
  }

  /// @param isInstalled whether `dockerd` exists
  /// @param version of the running Engine; empty if none answers, or without permission to ask
  /// @param swarm state of Docker's own swarm mode; `inactive` when it is off
  /// @param foreign running containers that skep did not create, as `id started` lines
  /// @param isDisabled whether Docker has a system service that does not start at boot
  /// @param process id of dockerd; empty when it is not running
  /// @param unsupported engines on the host that skep cannot use
  public record DockerFacts(
      boolean isInstalled,
      String version,
      String swarm,
      List<String> foreign,
      boolean isDisabled,
      String process,
      List<UnsupportedEngine> unsupported) {
    public DockerFacts {
      foreign = List.copyOf(foreign);
      unsupported = List.copyOf(unsupported);
    }

    public boolean isAnswering() {
      return !version.isEmpty();
    }

    /// The major version; 0 if unknown.
    public int major() {
      var digits = version.split("\\.")[0];
      return digits.matches("\\d{1,4}") ? Integer.parseInt(digits) : 0;
    }
  }

  /// @param files installed files by name, with their hash, link target or state
  /// @param isRunning whether a daemon runs
  /// @param membership as the daemon reports it; absent when none answers
  public record SkepFacts(
      SortedMap<String, String> files, boolean isRunning, Optional<SwarmMembership> membership) {
    public SkepFacts {
      files = new TreeMap<>(files);
    }

    public String file(String name) {
      return files.getOrDefault(name, "");
    }
  }

  /// @param networkInterface name of the interface
  public record Address(String networkInterface, String address) {}

  public boolean runsCloudInit() {
    return platform.busyPrograms().contains("cloud-init");
  }

  /// Whether the host is known to be in a swarm.
  public boolean isMember() {
    return skep.membership().filter(SwarmMembership::isMember).isPresent();
  }

  public HostFacts withMembership(SwarmMembership membership) {
    return withSkep(new SkepFacts(skep.files(), skep.isRunning(), Optional.of(membership)));
  }

  /// Swarm membership of a host, as its daemon reports it.
  ///
  /// @param state `inactive`, `active`, `pending`, `error` or `locked`
  /// @param swarm id of the swarm; empty outside a swarm, and on workers that do not report it
  /// @param version of the daemon
  /// @param error reported by the daemon; empty if there is none
  /// @param labels of the node
  /// @param address that the node advertises; empty if unknown
  /// @param pool of the swarm; without ranges if unknown
  /// @param standing in the swarm, by the node's own report or by comparison with the other hosts
  public record SwarmMembership(
      String state,
      String node,
      String swarm,
      boolean isManager,
      String version,
      String error,
      SortedMap<String, String> labels,
      String address,
      PoolSettings pool,
      MemberStanding standing) {

    public SwarmMembership {
      labels = new TreeMap<>(labels);
    }

    public boolean isMember() {
      return !state.equals("inactive");
    }

    /// The same member, which no longer counts as a manager.
    public SwarmMembership leftBehind(MemberStanding.Lapse lapse) {
      var lapsed =
          new MemberStanding(
              standing.epoch(),
              standing.epochId(),
              standing.hasLog(),
              standing.hasQuorum(),
              Optional.of(lapse));
      return new SwarmMembership(
          state, node, swarm, false, version, error, labels, address, pool, lapsed);
    }
  }

  /// Whether a member has kept up with its swarm.
  ///
  /// @param epoch number of the newest epoch that it has seen; 0 if its version does not tell
  /// @param epochId distinguishes two recoveries with that number
  /// @param hasLog whether it is a manager, or was one when it last took part
  /// @param hasQuorum whether it is a manager whose group takes changes
  /// @param lapse why it has to rejoin; empty if it does not
  public record MemberStanding(
      long epoch, String epochId, boolean hasLog, boolean hasQuorum, Optional<Lapse> lapse) {
    public static final MemberStanding UNKNOWN =
        new MemberStanding(0, "", false, false, Optional.empty());

    /// Why a swarm has left a member behind.
    public enum Lapse {
      EARLIER_EPOCH("the swarm was recovered or restored without it"),
      NOT_KEPT("it is on the side of the swarm that is not kept"),
      EXPIRED("its certificate has expired");

      private final String text;

      Lapse(String text) {
        this.text = text;
      }

      public String text() {
        return text;
      }
    }
  }
}
