package skep.core.orchestrator;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.Draft;
import skep.core.volumes.DeletedVolumes;
import skep.core.volumes.HomeSearch;
import skep.core.volumes.HomeSearch.AtHome;
import skep.core.volumes.HomeUpdates;
import skep.core.volumes.ReplacedVolumes;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeUser;
import skep.model.NodeVolumes;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.Storage;

/// Keeps the stored homes of volumes true, and adopts data that has none yet. The first home of a
/// new volume is the scheduler's choice.
public final class VolumeReconciler implements Reconciler {
  @Override
  public Plan reconcile(Inputs inputs) {
    return new Run(inputs).plan();
  }

  /// One call; each step sees the steps before it.
  private static final class Run {
    private final Inputs inputs;
    private final Draft draft;
    private final PlanBuilder plan = new PlanBuilder();
    private VolumeFacts facts;

    Run(Inputs inputs) {
      this.inputs = inputs;
      this.draft = new Draft(inputs.state());
      this.facts = new VolumeFacts(inputs.state());
    }

    Plan plan() {
      var state = inputs.state();
      for (var id : inputs.dirty().nodes()) {
        if (state.object(NodeVolumes.KIND, id).isPresent() && state.node(id).isEmpty()) {
          plan.remove("volumes of " + id + " -> forgotten   node removed", NodeVolumes.KIND, id);
        }
      }
      var users =
          inputs.dirty().services().stream()
              .flatMap(id -> state.service(id).stream())
              .flatMap(service -> facts.mounts(service).stream())
              .toList();
      var names = new TreeSet<>(inputs.dirty().volumes());
      users.forEach(user -> names.add(user.volume()));
      if (!names.isEmpty()) {
        names.forEach(name ->
            facts
                .volume(name)
                .ifPresent(volume ->
                    put(HomeUpdates.updated(facts, volume, inputs.now()), "reported by nodes")));
        for (var name : names) {
          ReplacedVolumes.accepted(facts, name, inputs.now())
              .ifPresent(volume -> put(volume, "replaced by its operator"));
          ReplacedVolumes.released(facts, name, inputs.now())
              .ifPresent(volume -> put(volume, "its services have stopped or started"));
          DeletedVolumes.renewed(facts, name, inputs.now(), inputs.ids())
              .ifPresent(volume -> put(volume, "deleted on its node, so it starts empty"));
        }
        users.forEach(this::follow);
      }
      return plan.plan();
    }

    private void follow(VolumeUser user) {
      var volume =
          facts.volume(user.volume()).orElseGet(() -> Volume.named(user.volume(), inputs.now()));
      if (facts.needsHome(user)) {
        if (HomeSearch.find(facts, user) instanceof AtHome(var home)) {
          join(volume, home, user);
        }
      } else if (!volume.homes().isEmpty()
          && facts.storage(user) != Storage.LOCAL
          && facts.storage(volume.name()) != Storage.LOCAL) {
        put(volume.withHomes(List.of()), facts.storage(user).wire());
      }
    }

    private void join(Volume volume, Home found, VolumeUser user) {
      boolean isStored = volume.homeOn(found.nodeId()).isPresent();
      var home = found.isInDoubt() && isConfirmed(found, user) ? found.withIsInDoubt(false) : found;
      if (isStored || !home.isInDoubt()) {
        var name = user.service().name();
        put(
            volume.plusHome(
                HomeSearch.storable(home, inputs.now(), inputs.ids()).plusServices(List.of(name))),
            "used by " + name);
      }
    }

    /// A task that really runs at a home ends the doubt about it: its data is in use anyway.
    private boolean isConfirmed(Home home, VolumeUser user) {
      var node = inputs.state().node(home.nodeId()).filter(VolumeFacts::isReady);
      if (node.isEmpty()
          || facts.heldOn(home.nodeId()).stream()
              .noneMatch(task ->
                  task.state() == TaskState.RUNNING
                      && task.serviceId().equals(user.service().id()))) {
        return false;
      }
      return LostContact.isReportDue(
          node.get().updatedAt(), user.service().id(), inputs.now(), plan);
    }

    private void put(Volume volume, String cause) {
      if (!facts.volume(volume.name()).equals(Optional.of(volume))) {
        var changed = volume.withUpdatedAt(inputs.now());
        plan.put(
            "volume %s -> %s   %s"
                .formatted(
                    volume.name(), volume.homes().isEmpty() ? "no home" : volume.reason(), cause),
            changed);
        draft.put(changed);
        facts = facts.at(draft.state());
      }
    }
  }
}
