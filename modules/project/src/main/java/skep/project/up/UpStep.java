package skep.project.up;

import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import skep.model.Service;
import skep.project.data.DataGuard;
import skep.project.data.DataMount;
import skep.project.data.LabelChange;
import skep.project.files.TreeUpload;
import skep.project.image.HostWork;
import skep.project.image.ImageBuild;
import skep.project.origin.OriginGuard;
import skep.project.restore.ProjectRestore.RestoreInputs;
import skep.project.stack.StackBasis;
import skep.project.stack.StackWrite;
import skep.protocol.VolumeChanges.VolumeCreation;

/// One effect of a command on a project. Planners list steps, and [StepExecutor] performs them.
public sealed interface UpStep {
  /// Builds images and sends them to nodes, without moving their names.
  record BuildImages(ImageBuild build) implements UpStep {}

  /// Pulls and builds the images of a project that runs in place, which moves the host's tags.
  record FetchImages(HostWork work, HostWork.Quiet quiet) implements UpStep {}

  /// Restores the volumes, secrets and variables that the swarm lacks.
  record RestoreData(RestoreInputs request) implements UpStep {}

  /// The steps before this one change the facts, so those after it are only a forecast.
  ///
  /// @param keptImages by service, images that the next plan has to use
  record PlanAgain(SortedMap<String, String> keptImages) implements UpStep {}

  /// Stores trees of files, which no service sees before the deployment.
  record SendFiles(TreeUpload upload) implements UpStep {}

  /// Removes an unused network that Docker Compose has left on this node's Engine.
  record RemoveNetwork(String name) implements UpStep {}

  /// Gives a host directory its home.
  record CreateHome(VolumeCreation home) implements UpStep {}

  /// Has the leader check the deployment again, because an upload may have taken long.
  record CheckDeployment(StackWrite write) implements UpStep {}

  /// @param isRequired false if a failure is only a warning
  record LabelVolumes(List<LabelChange> labels, boolean isRequired) implements UpStep {}

  /// Removes all services of a stack that changes its site, and waits until they have ended.
  record TakeDown(String stack, List<Service> services, Duration timeout) implements UpStep {}

  /// Leaves services without replicas, so that the next plan of `compose create` deploys them.
  record RemoveContainers(List<Service> services) implements UpStep {}

  /// Removes services whose data goes to others, and waits until nothing writes it.
  ///
  /// @param staying the stack's other services
  /// @param data mounts by which services get kept data for the first time
  record HandOver(
      String stack,
      List<Service> removed,
      List<Service> staying,
      List<DataMount> data,
      Duration timeout)
      implements UpStep {}

  /// Ends the plan unless the stack has exactly these services.
  record RequireServices(StackBasis basis, List<Service> services) implements UpStep {}

  /// The one write that changes services, and the names of their images.
  record Deploy(StackWrite write) implements UpStep {}

  /// Notes on this machine which swarm the project went to.
  record RememberSwarm(OriginGuard guard) implements UpStep {}

  /// Writes into the volumes where the deployed services mount them.
  record RecordMounts(DataGuard data) implements UpStep {}

  /// Forgets the volumes of the directory that a stack has left.
  record ChangeSite(SiteChange change) implements UpStep {}

  /// Names the services that start again.
  record Restart(UpRestarts restarts, PlannedChanges changes) implements UpStep {}
}
