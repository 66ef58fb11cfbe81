package skep.shell.bootstrap;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import skep.bootstrap.host.RemoteHost;
import skep.client.ApiException;
import skep.common.Api;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.common.VersionConflicts;
import skep.model.HostList;
import skep.shell.command.CommandContext;
import skep.shell.context.ConnectionConsole;
import skep.shell.context.Contexts;
import skep.shell.context.DaemonApi;
import skep.shell.context.DaemonEndpoint;
import skep.shell.context.DaemonLink;
import skep.shell.context.RemoteDaemon.ApiOverSsh;

/// The swarm's list of hosts, through one daemon's API.
record HostStore(Api api) {
  private static final Duration TIMEOUT = Duration.ofSeconds(45);

  static HostStore on(RemoteHost manager) {
    return new HostStore(
        new DaemonApi(ApiOverSsh.client("its socket", manager).withTimeout(TIMEOUT), _ -> {}));
  }

  /// Through the context of that name, or the command's own daemon if there is no such context.
  static HostStore ofContext(CommandContext context, String name) {
    if (context.api().place().equals(name) || ways(context, name).isEmpty()) {
      return new HostStore(context.api());
    }
    var endpoint = new DaemonEndpoint(name, ways(context, name));
    var link =
        DaemonLink.of(
            endpoint, new ConnectionConsole(context.console()), () -> "is its daemon running?");
    return new HostStore(new DaemonApi(link, context::warn).acceptingAnyVersion());
  }

  /// The managers of a context; none if it does not exist.
  static List<Contexts.Way> ways(CommandContext context, String name) {
    try {
      return new Contexts(UserDirectories.of(context.console().environment()))
          .read(name)
          .map(Contexts.Context::managers)
          .orElse(List.of());
    } catch (IOException e) {
      throw UserError.unreadable("contexts", e, "see ~/.config/skep");
    }
  }

  /// Empty for a swarm whose version has no such list.
  ///
  /// @throws UserError if a value is not safe to use
  HostList list() {
    HostList list;
    try {
      list = api.get(NodesApi.hosts());
    } catch (ApiException e) {
      if (isTooOld(e)) {
        return HostList.EMPTY;
      }
      throw e;
    }
    var error = list.error();
    if (error.isPresent()) {
      throw new UserError(
          Exit.FAILED,
          "the swarm's list of hosts cannot be used: " + error.get(),
          "use the swarm's version of skep");
    }
    return list;
  }

  HostRoster read() {
    return new HostRoster(list(), api.get(NodesApi.list()));
  }

  boolean hasQuorum() {
    return api.get(ManagersApi.status()).writable();
  }

  /// Applies a change to the latest list, again if another administrator wrote in between.
  void update(Function<HostRoster, HostList> change) {
    VersionConflicts.retry(() -> {
      var before = read();
      var after = change.apply(before);
      if (!after.equals(before.list())) {
        api.send(NodesApi.storeHosts(after));
      }
    });
  }

  /// Whether the daemon lacks the route, as a single host before its upgrade may.
  static boolean isTooOld(ApiException e) {
    return e.status() == 404 || e.status() == 501;
  }
}
