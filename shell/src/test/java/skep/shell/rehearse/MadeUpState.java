package skep.shell.rehearse;

import static java.util.stream.Collectors.joining;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.core.SampleRecords;
import skep.core.orchestrator.Dirty;
import skep.core.reconcile.Pass;
import skep.core.rehearse.StateCopy;
import skep.core.rehearse.StateCopy.CopyHeader;
import skep.core.rehearse.VolumeFallback;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node;
import skep.model.NodeDescription;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;

/// Responses to `GET /skep/rehearsal-state`, placed by the real scheduler. Nodes `n1` to `n3` are
/// managers.
public final class MadeUpState {
  private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");
  private static final String ON = "'Placement':{'Constraints':['node.hostname==%s']},";
  private static final String MOUNT = "{'Type':'%s','Source':'%s','Target':'/data'}";

  private final Draft draft = new Draft(ClusterState.EMPTY);
  private int ids;

  private MadeUpState(int hosts, int racks) {
    for (int i = 1; i <= hosts; i++) {
      var json =
          """
          {'ID':'n%d-id','Spec':{'Role':'%s','Availability':'active','Labels':{'rack':'r%d'}},
           'Description':{'Hostname':'n%1$d','Platform':{'Architecture':'x86_64','OS':'linux'},
             'Resources':{'NanoCPUs':8000000000,'MemoryBytes':16000000000}},
           'Status':{'State':'ready'}}
          """
              .formatted(i, i <= 3 ? "manager" : "worker", 1 + (i - 1) % racks);
      var node = read(Node.class, json);
      draft.put(
          node.withDescription(
              node.description()
                  .withLevel(Feature.LEVEL)
                  .withDataPath(
                      Optional.of(
                          new NodeDescription.DataPath(
                              "",
                              1500,
                              "",
                              List.of(),
                              false,
                              false,
                              Optional.empty(),
                              Optional.empty())))));
      draft.put(SampleRecords.nodeVolumes(node.id(), NOW, new TreeMap<>()));
    }
  }

  /// Five hosts in three racks. The failure of n4 and n5 has every consequence but lost quorum.
  public static String small() {
    var state = new MadeUpState(5, 3);
    var platform = new Platform("amd64", "linux");
    var variant = new ImageVariant(platform, "sha256:c", List.of(), 1, List.of("n4-id", "n5-id"));
    var image = PushedImage.of("shop:1", List.of(variant));
    state.draft.put(image);
    state.service("db", 1, ON.formatted("n4"), "postgres", MOUNT.formatted("volume", "pgdata"));
    state.service(
        "shop", 1, ON.formatted("n5"), image.reference(), MOUNT.formatted("bind", "/srv"));
    state.service("files", 1, ON.formatted("n4"), "nginx", MOUNT.formatted("volume", "uploads"));
    state.service("web", 5, "", "nginx", MOUNT.formatted("volume", "cache"));
    state.service("ml", 1, ON.formatted("gpu"), "ml", "");
    return state.json();
  }

  /// Twenty tasks and one global task for each host, in racks of ten. For each five hosts there is
  /// a stack with its own network, a database, and nine services that reserve memory.
  static String large(int hosts) {
    var state = new MadeUpState(hosts, Math.max(2, hosts / 10));
    for (int stack = 1; stack <= hosts / 5; stack++) {
      var network =
          """
          {'ID':'net%d','Spec':{'Name':'net%1$d'},
           'DriverState':{'Name':'overlay','Options':{'com.docker.network.driver.mtu':'1450'}},
           'IPAMOptions':{'Configs':[{'Subnet':'10.%1$d.0.0/22','Gateway':'10.%1$d.0.1'}]}}
          """
              .formatted(stack);
      state.draft.put(read(Network.class, network));
      var common =
          "'Networks':[{'Target':'net%d'}],'Resources':{'Reservations':{'MemoryBytes':500000000}},"
              .formatted(stack);
      var data = MOUNT.formatted("volume", "data" + stack);
      state.service("db" + stack, 1, common, "postgres", data);
      for (int i = 1; i <= 9; i++) {
        var rack =
            "'Placement':{'MaxReplicas':2,'Constraints':['node.labels.rack==r%d']},"
                .formatted(stack / 4);
        var placement = i == 1 && stack % 4 == 0 ? rack : "";
        state.service(
            "app%d-%d".formatted(stack, i),
            placement.isEmpty() ? 11 : 18,
            common + placement,
            "app",
            "");
      }
    }
    var agent =
        "{'Name':'agent','Mode':{'Global':{}},'TaskTemplate':{'ContainerSpec':{'Image':'a'}}}";
    state.add(read(ServiceSpec.class, agent));
    return state.json();
  }

  private void service(String name, int replicas, String template, String image, String mount) {
    var json =
        """
        {'Name':'%s','Labels':{'%s':'%1$s'},'Mode':{'Replicated':{'Replicas':%d}},
         'TaskTemplate':{%s'ContainerSpec':{'Image':'%s','Mounts':[%s]}}}
        """
            .formatted(name, ClusterObject.STACK_LABEL, replicas, template, image, mount);
    add(read(ServiceSpec.class, json));
  }

  private void add(ServiceSpec spec) {
    draft.put(Service.created(spec.name(), NOW, spec, new Version(1)));
  }

  private String json() {
    for (int round = 0; round < 2; round++) {
      Pass.dryRun(draft, Dirty.everything(draft.state()), NOW, () -> "task" + ++ids);
      for (var task : draft.state().tasks().values()) {
        if (task.state() == TaskState.ASSIGNED) {
          draft.put(task.withStatus(TaskStatus.of(NOW, TaskState.RUNNING, "started")));
        }
      }
    }
    var managers = List.of("n1-id", "n2-id", "n3-id");
    var fallbacks =
        List.of(
            new VolumeFallback("uploads", "n4-id", false, "n1-id", NOW.minusSeconds(240)),
            new VolumeFallback("uploads", "n4-id", true, "", NOW.minusSeconds(7 * 3600)));
    var header =
        new CopyHeader(
            7, Feature.LEVEL, Feature.LEVEL, NOW, 3, managers, fallbacks, new TreeMap<>());
    return StateCopy.export(header, draft.state()).collect(joining(",", "[", "]"));
  }

  private static <T> T read(Class<T> type, String json) {
    return ModelJson.read(type, json.replace('\'', '"'));
  }
}
