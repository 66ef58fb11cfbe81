package skep.cluster.sim;

import static skep.cluster.sim.OperatorInvariants.require;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.client.ApiClient;
import skep.cluster.sim.OperatorInvariants.Check;
import skep.core.store.ClusterState;
import skep.model.StoredFile.Config;
import skep.shell.Operator.Screen;

/// Follows each acknowledged write: the database's rows, and configs that it creates through the
/// API of every manager. A write is in the serving data, or in kept data that skep has named, or no
/// disk had it after a fault.
final class WriteOracle {
  private static final Duration PERIOD = Duration.ofSeconds(4);

  /// Kept rows count as named when skep prints the command that saves them.
  private static final String KEPT_VOLUME = "skep volume backup --copy %s " + WriteLedger.VOLUME;

  private static final String KEPT_LOG = "the old log of %s holds changes";

  private static final Pattern EXPORT = Pattern.compile("volume backup --copy (\\S+) .*");

  private final RaftSwarm swarm;
  private final ShopSite site;
  private final List<String> configs = new ArrayList<>();
  private final Set<WriteLedger.Write> destroyed = new LinkedHashSet<>();
  private final List<Long> exported = new ArrayList<>();
  private final List<String> shown = new ArrayList<>();

  WriteOracle(RaftSwarm swarm, ShopSite site) {
    this.swarm = swarm;
    this.site = site;
  }

  void start() {
    createConfig(0);
  }

  private void createConfig(int number) {
    var name = "change-" + number;
    var request =
        SimConnection.requestOf(
                "POST", "/configs/create", "{\"Name\":\"%s\",\"Data\":\"eA==\"}".formatted(name))
            .withHeader(ApiClient.REQUEST_ID, name);
    var managers = swarm.managers();
    var _ =
        managers
            .get(number % managers.size())
            .answering(request)
            .handle(request)
            .thenAccept(response -> {
              if (response.status() == 201) {
                configs.add(name);
              }
            });
    swarm.world.schedule(PERIOD, () -> createConfig(number + 1));
  }

  int acknowledgedConfigs() {
    return configs.size();
  }

  /// Excuses the rows that `fault` takes from their last disk. It excuses no config, because a
  /// majority has each.
  void during(Runnable fault) {
    var before = rowsOnNoDisk();
    fault.run();
    rowsOnNoDisk().stream().filter(it -> !before.contains(it)).forEach(destroyed::add);
  }

  private List<WriteLedger.Write> rowsOnNoDisk() {
    return site.ledger.missingFrom(data().values().stream());
  }

  /// The content of each volume by the name of its host, and of each copy by its id.
  private Map<String, Long> data() {
    var data = new TreeMap<String, Long>();
    for (var host : swarm.cluster.hosts().values()) {
      if (host.engine.disk.containsKey(WriteLedger.VOLUME)) {
        data.put(host.name, WriteLedger.content(host));
      }
      host.copyStore.forEach((id, copy) -> data.put(id, copy.getOrDefault(WriteLedger.VOLUME, 0L)));
    }
    return data;
  }

  /// A warning from before or during a fault does not count as naming kept data.
  void faultEnded() {
    shown.clear();
  }

  void operatorHasTyped(Screen screen) {
    shown.addAll(screen.text().lines().toList());
    var export = EXPORT.matcher(screen.line());
    if (export.matches() && screen.exit() == 0) {
      exported.add(data().getOrDefault(export.group(1), 0L));
    }
  }

  private boolean isNamed(String name, String phrase) {
    return shown.stream().anyMatch(line -> line.contains(phrase.formatted(name)));
  }

  void check() {
    var databases = site.running(ShopSite.DB).toList();
    require(databases.size() == 1, Check.HEALED, "the databases are %s", databases);
    var kept = new ArrayList<>(exported);
    kept.add(WriteLedger.content(databases.getFirst().host));
    data()
        .forEach((name, content) -> {
          if (isNamed(name, KEPT_VOLUME)) {
            kept.add(content);
          }
        });
    requireNone(
        "rows",
        site.ledger.missingFrom(kept.stream()).stream()
            .filter(it -> !destroyed.contains(it))
            .toList());

    var lost = new ArrayList<>(configs);
    lost.removeAll(configsIn(swarm.cluster.committed()));
    swarm.nodes().stream()
        .filter(it -> it.manager().isEmpty() && isNamed(it.host.name, KEPT_LOG))
        .forEach(it -> lost.removeAll(configsIn(it.logged())));
    requireNone("configs", lost);
  }

  private void requireNone(String kind, List<?> lost) {
    require(
        lost.isEmpty(),
        Check.LOST_WRITE,
        "%d %s neither serve nor are in data that skep names, first %s; the disks have %s",
        lost.size(),
        kind,
        lost.stream().findFirst(),
        data());
  }

  private static List<String> configsIn(ClusterState state) {
    return state.all(Config.KIND).values().stream().map(it -> it.spec().name()).toList();
  }
}
