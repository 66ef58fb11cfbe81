package skep.bootstrap.plan;

import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.HostFacts.MemberStanding;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.PoolSettings;
import skep.bootstrap.run.SwarmAdmin;

/// The swarm of fake hosts: who is in it, and how often its group of managers got smaller.
final class FakeSwarm implements SwarmAdmin {
  final TreeSet<String> managers = new TreeSet<>();
  final TreeSet<String> workers = new TreeSet<>();
  final TreeMap<String, TreeMap<String, String>> labels = new TreeMap<>();
  int foundings;
  final TreeSet<String> announced = new TreeSet<>();
  String leader = "";

  /// What a manager counts while it replays an old list of voters.
  int formerVoters;

  void copy(FakeSwarm original) {
    managers.addAll(original.managers);
    workers.addAll(original.workers);
    original.labels.forEach((node, own) -> labels.put(node, new TreeMap<>(own)));
    foundings = original.foundings;
    leader = original.leader;
  }

  String traces() {
    return "%s %s %s %s %d %s".formatted(managers, workers, labels, announced, foundings, leader);
  }

  private static FakeHost fake(RemoteHost host) {
    return (FakeHost) host;
  }

  private static FakeHost running(RemoteHost host) throws HostException {
    var fake = fake(host);
    if (!fake.isRunning()) {
      throw new HostException(Reason.UNREACHABLE, "no daemon runs on " + fake.name(), "");
    }
    return fake;
  }

  private boolean isMember(String name) {
    return managers.contains(name) || workers.contains(name);
  }

  @Override
  public SwarmMembership membership(RemoteHost host) throws HostException {
    return fake(host).call(() -> read(running(host).name()));
  }

  SwarmMembership read(String name) {
    return new SwarmMembership(
        isMember(name) ? "active" : "inactive",
        name,
        isMember(name) ? "swarm1" : "",
        managers.contains(name),
        "1",
        "",
        labels.getOrDefault(name, new TreeMap<>()),
        "",
        PoolSettings.DEFAULT,
        MemberStanding.UNKNOWN);
  }

  @Override
  public void found(RemoteHost host, Work.Found work) throws HostException {
    fake(host)
        .call(() -> {
          foundings++;
          leader = running(host).name();
          return managers.add(leader);
        });
  }

  @Override
  public void join(RemoteHost host, Work.Join work, RemoteHost manager, String address)
      throws HostException {
    fake(manager).call(() -> managers.contains(running(manager).name()));
    fake(host)
        .call(() -> (work.role() == Role.MANAGER ? managers : workers).add(running(host).name()));
  }

  @Override
  public void rejoin(RemoteHost host, RemoteHost manager) {
    throw new UnsupportedOperationException("this swarm is never recovered");
  }

  @Override
  public void promote(RemoteHost manager, String node) throws HostException {
    fake(manager).call(() -> workers.remove(node) && managers.add(node));
  }

  @Override
  public void label(RemoteHost manager, String node, Work.Label work) throws HostException {
    fake(manager)
        .call(() -> {
          labels.put(node, new TreeMap<>(work.labels()));
          return true;
        });
  }

  @Override
  public void encrypt(RemoteHost manager, boolean isOn) {
    throw new UnsupportedOperationException("this swarm keeps its settings");
  }

  @Override
  public Health health(RemoteHost host) throws HostException {
    return fake(host)
        .call(() -> {
          int all = managers.size() + workers.size();
          return new Health(
              Math.max(formerVoters, managers.size()),
              managers.size(),
              managers.size(),
              (managers.size() - 1) / 2,
              !managers.isEmpty(),
              all,
              all,
              running(host).name().equals(leader),
              List.of(),
              List.copyOf(managers));
        });
  }

  @Override
  public void handOver(RemoteHost manager) throws HostException {
    fake(manager)
        .call(() -> {
          leader =
              managers.stream().filter(name -> !name.equals(leader)).findFirst().orElse(leader);
          return true;
        });
  }

  @Override
  public void announceRestart(RemoteHost host, Duration gracePeriod) throws HostException {
    fake(host).call(() -> announced.add(running(host).name()));
  }

  @Override
  public void leave(RemoteHost host, List<RemoteHost> others) {
    var name = fake(host).name();
    managers.remove(name);
    workers.remove(name);
  }
}
