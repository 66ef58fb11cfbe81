package skep.project.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.model.Node;
import skep.project.stack.SpecJson;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.MountSources.HostPath;
import skep.protocol.MountSources.NodeSources;
import skep.protocol.model.VolumeInfo;
import skep.spec.ProjectMount;
import skep.text.Value;

final class HostMountsTest {
  private static SwarmFacts facts(String path, String states) {
    var nodes = new ArrayList<Node>();
    var sources = new TreeMap<String, NodeSources>();
    for (var state : states.split(" ", -1)) {
      var id = "n" + (nodes.size() + 1);
      var json =
          "{'ID':'%s','Spec':{'Role':'worker'},'Description':{'Hostname':'%1$s'}}".formatted(id);
      nodes.add(ModelJson.read(Node.class, json.replace('\'', '"')));
      boolean exists = !state.equals("lacks");
      var found =
          new HostPath(
              path,
              exists,
              exists && !state.equals("file"),
              state.equals("empty"),
              state.equals("nfs"));
      sources.put(
          id,
          state.equals("down")
              ? new NodeSources(id, "it is not ready", List.of(), List.of())
              : new NodeSources(id, "", List.of(found), List.of()));
    }
    return new SwarmFacts("shop", nodes, List.of(), List.of(), List.of(), sources);
  }

  /// A `kind` that ends with `!` has `create_host_path: false`.
  private static String outcome(String path, String kind, String states) {
    var spec =
        switch (kind) {
          case "global" -> Value.noFields().with("Mode.Global", Value.noFields());
          case "on-n1" ->
              Value.noFields()
                  .with(
                      "TaskTemplate.Placement.Constraints",
                      Value.ofTexts(List.of("node.hostname==n1")));
          default -> Value.noFields();
        };
    var service = new ServiceMounts("web", SpecJson.withImage(spec, "x"));
    service.put(MountJson.of("bind", path, Path.of("/data"), !kind.startsWith("ro")));
    var guarded = new GuardedPaths(kind.endsWith("!") ? List.of(Path.of(path)) : List.of());
    var plan = new FilePlan();
    try {
      var homes = new HostMounts(facts(path, states), plan, guarded, service.binds()).rewrite();
      if (service.binds().isEmpty()) {
        var mount = service.mountAt(Path.of("/data")).orElseThrow().parsed();
        return (homes.isEmpty() ? "new volume" : "home on " + homes.getFirst().node())
            + ProjectMount.requiredPath(mount).map(", which requires "::concat).orElse("");
      }
      return service.binds().getFirst().createsSource()
          ? "created bind"
          : plan.warnings.isEmpty() ? "bind" : "bind with a warning";
    } catch (UserError refused) {
      return String.valueOf(refused.getMessage());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /srv/a    | rw     | lacks lacks | new volume
          /srv/a    | rw     | lacks data  | home on n2
          /srv/a    | rw     | empty data  | home on n2
          /srv/a    | rw     | lacks empty | home on n2
          /etc/app  | rw     | data lacks  | home on n1
          /srv/a    | on-n1  | data data   | home on n1
          /srv/a    | on-n1  | data down   | home on n1
          /srv/a    | rw     | data data   | /srv/a exists on n1, n2, and only one can be the data
          /srv/a    | rw     | lacks down  | /srv/a may be on n2, which did not respond: it is not ready
          /srv/a    | on-n1  | lacks down  | /srv/a may be on n2, which did not respond: it is not ready
          /srv/a    | rw     | data down   | /srv/a may be on n2, which did not respond: it is not ready
          /srv/a    | on-n1  | lacks data  | /srv/a is on n2, where constraints do not let its services run
          /mnt/a    | rw     | nfs nfs     | bind
          /srv/a    | rw     | file lacks  | bind with a warning
          /srv/a    | ro     | data lacks  | bind with a warning
          /srv/a    | ro     | lacks lacks | created bind
          /srv/a    | ro     | lacks down  | bind with a warning
          /srv/a    | global | data data   | bind
          /srv/a    | global | lacks lacks | created bind
          /srv/a    | ro!    | lacks lacks | bind with a warning
          /srv/a    | rw!    | lacks lacks | /srv/a was not found on any node, and has `create_host_path: false`
          /srv/a    | rw!    | lacks data  | home on n2, which requires /srv/a
          /var/log  | rw     | data data   | bind
          /usr/src  | rw     | data data   | bind
          /etc/ssl  | rw     | data data   | bind
          /lib64    | rw     | data data   | bind
          /usr/src/app        | rw | lacks data | home on n2
          /usr/local/bin      | rw | data data  | bind
          /usr/share/zoneinfo | rw | data data  | bind
          /x/a.sock | rw     | lacks lacks | bind with a warning
          /dev/dri  | rw     | data data   | bind
          """)
  void a_host_path_gets_a_home_only_where_its_data_is(
      String path, String kind, String states, String expected) {
    assertThat(outcome(path, kind, states)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          host--srv--a        | lacks | /srv/a
          in-place--srv--a    | lacks | /srv/a
          host--srv--a--b     | data  | /srv/a/b
          in-place--srv--a--b | data  | /srv/a/b
          host--srv           | data  | /srv/a
          in-place--srv       | down  | /srv/a
          host--srv           | lacks |
          host--srv           | empty |
          host--srv--ab       | data  |
          shop_srv--a         | data  |
          """)
  void the_data_of_a_directory_is_found_under_any_volume_name(
      String volume, String state, @Nullable String shared) {
    var json =
        "{'Name':'%s','Type':'local','State':'ok','Copies':[{'NodeID':'n1','Node':'n1','NodeState':'ready','Role':'home','Exists':true}]}"
            .formatted(volume);
    var info = ModelJson.read(VolumeInfo.class, json.replace('\'', '"'));
    var nodes = facts("/srv/a", state);
    var facts =
        new SwarmFacts("shop", nodes.nodes(), List.of(), List.of(), List.of(info), nodes.sources());

    assertThat(new DirectoryHomes(facts).of(Path.of("/srv/a")))
        .extracting(home -> home.shared().toString())
        .isEqualTo(shared == null ? List.of() : List.of(shared));
  }
}
