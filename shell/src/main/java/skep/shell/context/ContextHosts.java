package skep.shell.context;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.ssh.Secrets;
import skep.common.UserDirectories;
import skep.shell.context.DaemonChannel.Fitness;
import skep.shell.context.DaemonChannel.Probed;
import skep.shell.context.ManagerSearch.ReachedHost;

/// The hosts of a context: the order in which they are tried, and which of them may serve.
/// Thread-safe.
final class ContextHosts {
  private final DaemonEndpoint endpoint;
  private final Map<String, String> environment;
  private final HostLogins logins;

  /// The host that answered last comes first, because trying a dead host takes time.
  private volatile List<Contexts.Way> ways;

  private volatile Contexts.Context context;
  private volatile ChosenManager last;
  private volatile boolean isInBackground;

  ContextHosts(DaemonEndpoint endpoint, Map<String, String> environment) {
    this.endpoint = endpoint;
    this.environment = environment;
    this.logins = new HostLogins(endpoint.context(), environment, this::hasChoice);
    this.context = saved();
    this.last = lastManagerFile().map(ChosenManager::read).orElse(ChosenManager.NONE);
    this.ways =
        Stream.concat(last.knownManagers(context).stream(), context.hosts().stream())
            .distinct()
            .toList();
  }

  /// Reads the context's file. If that is gone or unreadable, the result has the endpoint's hosts.
  Contexts.Context saved() {
    var known = new Contexts.Context(endpoint.context(), endpoint.ways());
    try {
      return endpoint.context().isEmpty()
          ? known
          : contexts()
              .read(endpoint.context())
              .filter(saved -> !saved.managers().isEmpty())
              .orElse(known);
    } catch (IOException _) {
      return known;
    }
  }

  /// Reads the context again, and returns its hosts.
  List<Contexts.Way> reload() {
    context = saved();
    var hosts = context.hosts();
    ways = Stream.concat(ways.stream().filter(hosts::contains), hosts.stream()).distinct().toList();
    return hosts;
  }

  Contexts.Way first() {
    return ways.getFirst();
  }

  void prepare() {
    if (keeps()) {
      inOrder().stream().findFirst().flatMap(logins::running).ifPresent(KeptConnection::prepare);
    }
  }

  /// A search in the background may skip hosts, so its result is not stored.
  void stayInBackground() {
    isInBackground = true;
    if (keeps()) {
      logins.useOnlyKept();
    }
  }

  boolean hasChoice() {
    return ways.size() > 1;
  }

  boolean isGoodEnough(ReachedHost host) {
    return host.fitness() == Fitness.MANAGER
        || (host.fitness() != Fitness.OUTSIDER && last.isRepeatedBy(host.way(), host.fitness()));
  }

  /// Kept logins come first, and then the other known managers.
  List<Contexts.Way> inOrder() {
    var known = ways.stream().filter(last.knownManagers(context)::contains).toList();
    var kept = known.stream().filter(way -> keeps() && logins.running(way).isPresent());
    return Stream.concat(Stream.concat(kept, known.stream()), ways.stream()).distinct().toList();
  }

  void remember(ReachedHost chosen) {
    var way = chosen.way();
    var rotated = new ArrayList<>(ways);
    Collections.rotate(rotated, -rotated.indexOf(way));
    ways = List.copyOf(rotated);
    var id = chosen.probed().swarmId().isEmpty() ? last.swarmId() : chosen.probed().swarmId();
    boolean isNews = !last.isRepeatedBy(way, chosen.fitness()) || !id.equals(last.swarmId());
    if (isNews && hasChoice() && !isInBackground) {
      last = new ChosenManager(way.url(), chosen.fitness(), id, Instant.now());
      lastManagerFile().ifPresent(last::write);
    }
    if (keeps() && !chosen.channel().isOfUser() && !endpoint.context().isEmpty()) {
      linkForLauncher(way);
    }
  }

  /// Only known managers get a kept login, because a search may pass a hundred workers.
  ///
  /// @param isAttended whether a person waits, who may have repaired a refused login
  Probed open(Contexts.Way way, Secrets secrets, boolean isAttended) throws HostException {
    if (!isAttended) {
      logins.requireNoRecentFailure(way);
    }
    var probed = logins.open(way, keeps() && last.knownManagers(context).contains(way), secrets);
    if (context.managers().contains(way) || isPromoted(way, probed)) {
      return probed;
    }
    probed.channel().close();
    var why = probed.fitness().isManager() ? "it is in another swarm" : probed.fitness().text;
    throw logins.failed(way, new HostException(Reason.FAILED, why, ""));
  }

  /// A former worker may have been reused for another swarm.
  private boolean isPromoted(Contexts.Way way, Probed probed) {
    return switch (probed.fitness()) {
      case MANAGER, WITHOUT_QUORUM ->
          last.swarmId().isEmpty() || last.swarmId().equals(probed.swarmId());
      case SILENT, NOT_READY -> last.url().equals(way.url());
      case WORKER, OUTSIDER -> false;
    };
  }

  private Contexts contexts() {
    return new Contexts(UserDirectories.of(environment));
  }

  private Optional<Path> lastManagerFile() {
    return endpoint.context().isEmpty()
        ? Optional.empty()
        : Optional.of(contexts().lastManager(endpoint.context()));
  }

  private boolean keeps() {
    return !environment.getOrDefault(KeptConnection.VARIABLE, "").equals("0") && context.isKept();
  }

  /// Lets the launcher use this host's kept login, unless the host has left the context since this
  /// process read it, or a variable selects the SSH configuration.
  private void linkForLauncher(Contexts.Way way) {
    if (saved().hosts().contains(way)
        && way.configFile(environment).equals(way.configFile(Map.of()))) {
      logins.running(way).ifPresent(kept -> kept.link(contexts().file(endpoint.context())));
    }
  }
}
