package skep.shell.waits;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Api;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.model.ClusterInfo.MemberInfo;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.DryRunFlag;

/// The members of clusters that a command stops: why they keep running, and the flag that lets them
/// stop anyway.
///
/// @param isMeant selects those members
public record ClusterWaits(Api api, Predicate<MemberInfo> isMeant) {
  public static final Option FLAG =
      Option.flag(
          "--ignore-clusters", "", "Stop members of a cluster although another member is unwell");

  /// A member that may not be stopped now.
  ///
  /// @param awaited the member that is not well; may be the same
  public record HeldMember(MemberInfo member, MemberInfo awaited) {
    public String text() {
      return member.equals(awaited)
          ? awaited.trouble()
          : "%s keeps running, because %s".formatted(member.name(), awaited.trouble());
    }

    /// @param arguments of the command that waits
    public String hint(Arguments arguments) {
      // Another rollback would go back further.
      boolean canRepeat =
          arguments.command().option(FLAG.name()).isPresent()
              && !arguments.command().path().contains("rollback");
      return hint(
          canRepeat
              ? FLAG.name()
              : "`skep restart %s %s`".formatted(FLAG.name(), member.service()));
    }

    public String hint(String override) {
      var repair = awaited.repair().isEmpty() ? "" : awaited.repair() + "; ";
      return "%s%s goes on without that member, but the cluster may then lose its majority"
          .formatted(repair, override);
    }
  }

  /// The members of these services that an update is to stop.
  public static ClusterWaits ofServices(Api api, Collection<String> names) {
    return new ClusterWaits(api, member -> member.isDue() && names.contains(member.service()));
  }

  /// The members that a drain of these nodes is to stop.
  public static ClusterWaits ofNodes(Api api, Collection<String> ids) {
    return new ClusterWaits(api, member -> member.isDue() && ids.contains(member.nodeId()));
  }

  /// One that waits for a repair comes first.
  public Optional<HeldMember> held() {
    return api.get(ServicesApi.clusters()).stream()
        .flatMap(cluster ->
            cluster.members().stream()
                .filter(isMeant)
                .flatMap(member ->
                    cluster.members().stream()
                        .filter(other -> other.name().equals(member.waitsFor()))
                        .map(other -> new HeldMember(member, other))))
        .min(
            Comparator.comparing((HeldMember held) -> held.awaited().repair().isEmpty())
                .thenComparing(held -> held.member().equals(held.awaited())));
  }

  /// Refuses to take a node out of the swarm while a member on it is needed until a repair.
  public static void requireRemovable(Api api, String nodeId) {
    var held =
        new ClusterWaits(api, member -> member.nodeId().equals(nodeId))
            .held()
            .filter(it -> !it.awaited().repair().isEmpty() && !it.member().equals(it.awaited()));
    if (held.isPresent()) {
      var drain =
          "`skep node drain --wait %s %s`"
              .formatted(FLAG.name(), api.get(NodesApi.get(nodeId)).name());
      throw new UserError(
          Exit.CONFLICT, held.get().text() + "; nothing was changed", held.get().hint(drain));
    }
  }

  /// Refuses the reboot of a node that runs several members of one cluster, because each would wait
  /// for the other.
  public static void requireApart(Api api, String nodeId) {
    for (var cluster : api.get(ServicesApi.clusters())) {
      var names =
          cluster.members().stream()
              .filter(member -> member.nodeId().equals(nodeId) && member.isHealthy())
              .map(MemberInfo::name)
              .toList();
      if (names.size() > 1) {
        throw new UserError(
            Exit.CONFLICT,
            "a reboot of %s would stop several members of cluster %s at once: %s"
                .formatted(
                    api.get(NodesApi.get(nodeId)).name(), cluster.name(), String.join(", ", names)),
            "`skep status -p %s` shows how to separate them, and %s reboots anyway"
                .formatted(cluster.stack(), FLAG.name()));
      }
    }
  }

  /// The error of a wait that has timed out, with the member that it waited for, if any.
  public UserError explained(UserError late, Arguments arguments) {
    try {
      return held()
          .filter(held -> !held.awaited().repair().isEmpty())
          .map(held ->
              new UserError(
                  late.exit(),
                  late.getMessage() + "; " + held.text(),
                  "it goes on when that has ended; " + held.hint(arguments)))
          .orElse(late);
    } catch (ApiException | UnreachableException | UserError _) {
      return late;
    }
  }

  public static boolean isOverridden(Arguments arguments) {
    return arguments.isOn(FLAG.name()) && !arguments.isOn(DryRunFlag.NAME);
  }

  public void ignoreIfAsked(Arguments arguments) {
    if (isOverridden(arguments)) {
      ignore();
    }
  }

  /// Lets the members stop, one at a time.
  public void ignore() {
    api.get(ServicesApi.clusters()).stream()
        .flatMap(cluster -> cluster.members().stream())
        .filter(isMeant)
        .forEach(member -> api.send(TasksApi.ignoreCluster(member.taskId(), false)));
  }
}
