package skep.core.images;

import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.ContainerSpec.PullOptions;
import skep.model.PushedImage;
import skep.model.RegistryLogin;
import skep.model.Task;
import skep.model.TaskSpec;
import skep.text.ImageName;

/// Chooses the login for an image. Stored logins never enter a service or a stored task.
public final class RegistryLogins {
  private RegistryLogins() {}

  /// None for a pushed image, which no registry has.
  public static Optional<RegistryLogin> of(ClusterState state, String image) {
    return state.all(RegistryLogin.KIND).isEmpty() || PushedImage.idIn(image).isPresent()
        ? Optional.empty()
        : state.object(RegistryLogin.KIND, RegistryLogin.registry(ImageName.registry(image)));
  }

  /// A task as its node gets it: with the login that it may need to pull its image.
  public static Task forNode(ClusterState state, Task task) {
    return of(state, task.spec().containerSpec().image())
        .filter(_ -> !task.state().isTerminal())
        .map(login -> task.withSpec(withLogin(task.spec(), login.registryAuth())))
        .orElse(task);
  }

  /// A login of the spec's own, from `--with-registry-auth`, wins.
  public static TaskSpec withLogin(TaskSpec spec, String registryAuth) {
    var container = spec.containerSpec();
    return container
            .pullOptions()
            .filter(own -> RegistryLogin.isLogin(own.registryAuth()))
            .isPresent()
        ? spec
        : spec.withContainerSpec(
            container.withPullOptions(Optional.of(new PullOptions(registryAuth))));
  }
}
