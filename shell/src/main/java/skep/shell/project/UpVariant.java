package skep.shell.project;

import java.util.Optional;
import skep.compose.ComposeApp;
import skep.compose.StackSpecs;
import skep.model.Service;

/// The points at which `skep compose up` and `run` differ from `skep up`. Services are given by
/// their names in the swarm.
public interface UpVariant {
  UpVariant PLAIN = new UpVariant() {};

  /// The project, if the caller has read it already: a pipe gives its content only once.
  default Optional<CommandProject> project() {
    return Optional.empty();
  }

  /// Applies flags to the project as it was read.
  default ComposeApp adjusted(ComposeApp app) {
    return app;
  }

  /// Whether an earlier build of the service's image will do.
  default boolean reusesImage(String service) {
    return false;
  }

  /// Whether the service gets its image, files, networks and secrets, but is not deployed.
  default boolean withholds(String service) {
    return false;
  }

  /// Whether the deployment only prepares a job.
  default boolean isOneOff() {
    return false;
  }

  /// Receives the final specs, with the withheld services.
  default void prepared(StackSpecs specs) {}

  /// Whether the wait for a service ends when its containers have started.
  default boolean isFarEnough(Service service) {
    return false;
  }

  /// Whether the application is asked, and its URL printed.
  default boolean checksUrls() {
    return true;
  }
}
