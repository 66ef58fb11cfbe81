package skep.core.images;

import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.PullOptions;
import skep.model.PushedImage;
import skep.model.RegistryLogin;
import skep.model.Task;
import skep.model.TaskSpec;
import skep.text.ImageName;

/// Chooses the login for an image. Stored logins never enter a service or a stored task.
public final class RegistryLogins {
  /// Separates the logins of a task on its way to a node. Base64 has no comma.
  private static final String NEXT = ",";

  private RegistryLogins() {}

  /// None for a pushed image, which no registry has.
  public static Optional<RegistryLogin> of(ClusterState state, String image) {
    return state.all(RegistryLogin.KIND).isEmpty() || PushedImage.idIn(image).isPresent()
        ? Optional.empty()
        : state.object(RegistryLogin.KIND, RegistryLogin.registry(ImageName.registry(image)));
  }

  /// A task as its node gets it: with the logins that it may need to pull its image.
  public static Task forNode(ClusterState state, Task task) {
    return of(state, task.spec().containerSpec().image())
        .filter(_ -> !task.state().isTerminal())
        .map(login -> task.withSpec(withLogin(task.spec(), login.registryAuth())))
        .orElse(task);
  }

  /// Adds a login to try after the spec's own, which is from `--with-registry-auth`.
  public static TaskSpec withLogin(TaskSpec spec, String registryAuth) {
    var container = spec.containerSpec();
    var all = own(container).map(own -> own + NEXT).orElse("") + registryAuth;
    return spec.withContainerSpec(container.withPullOptions(Optional.of(new PullOptions(all))));
  }

  /// The logins that a pull tries until one works. Without any, it has one empty text.
  public static List<String> inOrder(ContainerSpec container) {
    return List.of(
        container.pullOptions().map(PullOptions::registryAuth).orElse("").split(NEXT, 2));
  }

  static Optional<String> own(ContainerSpec container) {
    return container.pullOptions().map(PullOptions::registryAuth).filter(RegistryLogin::isLogin);
  }
}
