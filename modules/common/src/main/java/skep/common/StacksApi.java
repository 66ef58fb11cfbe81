package skep.common;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.model.ClusterObject;
import skep.model.KeptImages.KeptImage;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.StackOrigin;
import skep.protocol.DataWarning;
import skep.protocol.ProjectChange.ServicesSource;
import skep.protocol.RevisionInfo;
import skep.protocol.StackRead;
import skep.protocol.StackState;
import skep.text.Value;

/// The routes about stacks. `StackWrite` in the module `project` changes a stack.
public final class StacksApi {
  private StacksApi() {}

  /// The filter for the objects of a stack.
  public static Map<String, List<String>> filter(String stack) {
    return Map.of("label", List.of(ClusterObject.STACK_LABEL + "=" + stack));
  }

  public static ApiRead<StackState> state(String stack) {
    return state(stack, List.of());
  }

  /// Requests the state together with the responses to other reads; see [#includedResponses].
  public static ApiRead<StackState> state(String stack, Collection<StackRead> reads) {
    var state = CallPath.of("skep", "stacks", stack);
    var names = String.join(",", reads.stream().map(StackRead::name).toList());
    return (reads.isEmpty() ? state : state.with(StackRead.PARAMETER, names)).one(StackState.class);
  }

  /// Returns the responses that came with a state, by the path and query of their own requests.
  public static Map<String, String> includedResponses(String stack, StackState state) {
    var responses = new HashMap<String, String>();
    for (var read : StackRead.values()) {
      var body = state.reads().get(read.name());
      if (body != null) {
        responses.put(request(stack, read).path().toString(), body);
      }
    }
    return responses;
  }

  private static ApiRead<?> request(String stack, StackRead read) {
    return switch (read) {
      case ALL_SERVICES -> ServicesApi.list();
      case SERVICES -> ServicesApi.ofStack(stack);
      case TASKS -> TasksApi.ofStack(stack);
      case NODES -> NodesApi.list();
      case NETWORKS -> NetworksApi.list();
      case VOLUMES -> VolumesApi.list();
      case IMAGES -> ImagesApi.list();
      case ROUTES -> IngressApi.routes();
      case BLOCKED_PORTS -> IngressApi.blockedPorts(false);
      case ORIGINS -> origins();
      case VARIABLES -> variables(stack);
      case SOURCES -> sources(stack);
      case KEPT_IMAGES -> keptImages(stack);
      case WHOAMI -> UsersApi.caller();
      case STATUS -> ManagersApi.status();
      case CERTIFICATES -> CertificatesApi.list();
      case PORTS -> IngressApi.ports();
      case NETWORK_PROBLEMS -> NetworksApi.problems();
      case VOLUMES_WITH_FILES -> VolumesApi.withFiles();
      case DATA_WARNINGS -> VolumesApi.dataWarnings();
    };
  }

  /// Lists the revisions, oldest first. The daemon responds with 404 for an unknown stack.
  public static ApiRead<List<RevisionInfo>> revisions(String stack) {
    return CallPath.of("skep", "stacks", stack, "revisions").list(RevisionInfo.class);
  }

  public static ApiRead<List<StackOrigin>> origins() {
    return CallPath.of("skep", "stack-origins").list(StackOrigin.class);
  }

  public static ApiRead<ProjectVariables> variables(String stack) {
    return CallPath.of("skep", "stacks", stack, "variables").one(ProjectVariables.class);
  }

  public static ApiRead<List<ProjectSource>> sources(String stack) {
    return CallPath.of("skep", "stacks", stack, "sources").list(ProjectSource.class);
  }

  /// @param release empty: the services as they are now
  public static ApiRead<List<ServicesSource>> sourcesOfRelease(
      String stack, Optional<Long> release) {
    return CallPath.of("skep", "stacks", stack, "sources")
        .with("of", release.map(Object::toString).orElse("now"))
        .list(ServicesSource.class);
  }

  public static ApiRead<List<KeptImage>> keptImages(String stack) {
    return CallPath.of("skep", "stacks", stack, "kept-images").list(KeptImage.class);
  }

  public static ApiWrite<String> forgetImages(String stack, List<String> services) {
    return CallPath.of("skep", "stacks", stack, "kept-images")
        .with("services", String.join(",", services))
        .delete();
  }

  public static ApiRead<List<DataWarning>> dataWarnings(String stack) {
    return CallPath.of("skep", "stacks", stack, "data-warnings").list(DataWarning.class);
  }

  public static ApiStream progress(String deployment) {
    return new ApiStream(CallPath.of("skep", "progress").with("deployment", deployment));
  }

  /// Asks the leader whether these services may be deployed. The leader refuses with 403.
  ///
  /// @param built the names of the images that the project builds
  public record AccessCheck(String stack, List<String> built, Value services) {
    public ApiRead<String> ofCaller(boolean pushes) {
      return ask(target().with("pushes", pushes ? 1 : 0));
    }

    public ApiRead<String> afterRemoving(Collection<String> removed) {
      return ask(target().with("without", String.join(",", removed)));
    }

    /// @param isWhole whether the user's variable is the whole value of its field
    public ApiRead<String> ofUser(String name, boolean isWhole) {
      return ask(target().with("as", name).with("whole", isWhole ? 1 : 0));
    }

    private CallPath target() {
      return CallPath.of("skep", "stacks", stack, "access").with("built", String.join(",", built));
    }

    private ApiRead<String> ask(CallPath access) {
      return access.query(Value.noFields().with("services", services));
    }
  }
}
