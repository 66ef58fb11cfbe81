package skep.bootstrap.plan;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.Address;
import skep.bootstrap.host.HostFacts.DockerFacts;
import skep.bootstrap.host.HostFacts.MemberStanding;
import skep.bootstrap.host.HostFacts.SkepFacts;
import skep.bootstrap.host.HostFacts.Sudo;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.PoolSettings;
import skep.bootstrap.plan.BootstrapPlan.Release.JavaRuntime;
import skep.bootstrap.plan.Preflight.HostProblem;

/// Facts of a host that is as it should be, to be changed.
final class Facts {
  static final long GIB = 1024L * 1024 * 1024;
  static final DockerFacts DOCKER =
      new DockerFacts(true, "27.5.1", "inactive", List.of(), false, "700", List.of());
  static final SkepFacts NO_SKEP = new SkepFacts(new TreeMap<>(), false, Optional.empty());

  private Facts() {}

  static HostFacts of(String hostname, DockerFacts docker, SkepFacts skep) {
    return of(platform(hostname, "amd64", ""), docker, skep);
  }

  static HostFacts of(HostFacts.Platform platform, DockerFacts docker, SkepFacts skep) {
    var hostname = platform.hostname();
    return new HostFacts(
        true,
        platform,
        new HostFacts.Resources(2, 4 * GIB, 20 * GIB, 20 * GIB, 20 * GIB, new TreeMap<>()),
        Duration.ZERO,
        new HostFacts.Login("root", Sudo.IS_ROOT),
        docker,
        skep,
        new TreeMap<>(Map.of("nft", "yes", "overlayfs", "yes", "cgroups", "yes")),
        List.of(new Address("docker0", "172.17.0.1"), new Address("eth0", address(hostname))),
        new TreeMap<>());
  }

  static HostFacts.Platform platform(String hostname, String arch, String java) {
    return new HostFacts.Platform(
        hostname, "debian12", arch, "glibc", "none", "apt", java, List.of(), List.of(), false);
  }

  static String address(String hostname) {
    return "10.0.0." + hostname.replaceAll("\\D", "");
  }

  static SkepFacts member(String node, boolean isManager, SortedMap<String, String> files) {
    return new SkepFacts(
        files,
        true,
        Optional.of(
            new SwarmMembership(
                "active",
                node,
                "swarm1",
                isManager,
                "1",
                "",
                new TreeMap<>(),
                "",
                PoolSettings.DEFAULT,
                MemberStanding.UNKNOWN)));
  }

  /// An active member in the first epoch of its swarm.
  static SwarmMembership membership(String node, boolean isManager, String version) {
    return new SwarmMembership(
        "active",
        node,
        "swarm1",
        isManager,
        version,
        "",
        new TreeMap<>(),
        "",
        PoolSettings.DEFAULT,
        new MemberStanding(1, "first", isManager, isManager, Optional.empty()));
  }

  /// With only the operator's own runtime.
  static BootstrapPlan.Release release(
      String version, String jarHash, long jarBytes, JavaRuntime own) {
    return new BootstrapPlan.Release(
        version,
        jarHash,
        jarBytes,
        new Runtimes(List.of(), Optional.of(own), List.of(), Map.of(), Set.of()));
  }

  /// The problems of a run that covers all hosts of the inventory.
  static List<HostProblem> faults(
      Inventory inventory,
      List<HostReport> sights,
      List<Preflight.PortTry> tries,
      BootstrapPlan.Release release,
      boolean isEvenAllowed) {
    var all = inventory.hosts().stream().map(HostEntry::name).collect(Collectors.toSet());
    return Preflight.faults(inventory, sights, tries, release, isEvenAllowed, all);
  }
}
