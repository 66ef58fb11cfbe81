package skep.bootstrap.plan;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.MemberStanding;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.PoolSettings;

/// Host reports, written as output of the facts script.
final class Reports {
  private static final String HEALTHY =
      "uid=0 sudo=root kernel=Linux os=debian13 arch=amd64 libc=glibc packages=apt docker.installed=yes docker.process=7 docker.version=28.5 end=yes ";

  private Reports() {}

  /// @param changes `key=value` pairs, separated by spaces, that override those of a healthy host
  static HostFacts facts(String changes) {
    try {
      return FactsScript.read((HEALTHY + changes).replace(' ', '\n'), Instant.EPOCH, Instant.EPOCH);
    } catch (HostException e) {
      throw new AssertionError(e);
    }
  }

  static HostFacts member(HostFacts facts, String address) {
    var pool = new PoolSettings(List.of("10.0.0.0/8"), 24);
    return facts.withMembership(
        new SwarmMembership(
            "active",
            "n",
            "s",
            true,
            "1",
            "",
            new TreeMap<>(),
            address,
            pool,
            MemberStanding.UNKNOWN));
  }

  static HostReport of(String name, String address, HostFacts facts) {
    var entry =
        new HostEntry(
            name, address, Role.MANAGER, HostEntry.Login.BY_CONFIGURATION, "", "", new TreeMap<>());
    return of(entry, Optional.of(facts));
  }

  static HostReport of(HostEntry entry, Optional<HostFacts> facts) {
    return new HostReport(entry, 1, "known", List.of(), facts, Optional.empty());
  }
}
