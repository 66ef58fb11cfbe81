package skep.project.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.compose.ComposeMounts.VolumesFrom;
import skep.model.ModelJson;
import skep.model.Service;
import skep.project.stack.SpecJson.MountJson;
import skep.text.JsonText;
import skep.text.Value;

final class InheritedVolumesTest {
  private static final Path DATA = Path.of("/data");

  private final Map<String, ServiceMounts> services = new TreeMap<>();
  private final Map<String, SortedMap<Path, MountJson>> own = new TreeMap<>();
  private final FilePlan plan = new FilePlan();

  private ServiceMounts service(String name) {
    return services.computeIfAbsent(
        name,
        _ ->
            new ServiceMounts(
                name,
                Value.noFields().with("Name", name).with("TaskTemplate.ContainerSpec.Image", "x")));
  }

  private void declaresVolume(String name) {
    var mount = ImageVolumeMounts.mount("p", name, DATA);
    service(name).put(mount);
    own.put(name, new TreeMap<>(Map.of(DATA, mount)));
  }

  private Service deployed(String name) {
    var service = Value.noFields().with("ID", name).with("Spec", service(name).spec());
    return ModelJson.read(Service.class, JsonText.write(service));
  }

  private void inherit(List<Service> deployed, VolumesFrom... all) {
    List.of(all).forEach(from -> service(from.service()));
    var facts = new SwarmFacts("p", List.of(), deployed, List.of(), List.of(), new TreeMap<>());
    new InheritedVolumes(facts, plan, List.copyOf(services.values()), own).add(List.of(all));
  }

  private String data(String name) {
    var mount = service(name).mountAt(DATA).orElseThrow();
    return mount.source().replaceFirst("-data-\\w+", "")
        + (mount.json().get("ReadOnly").isTrue() ? " ro" : "");
  }

  @Test
  void a_chain_shares_the_first_replicas_volume_and_stays_read_only() {
    declaresVolume("a");
    declaresVolume("c");
    service("e").put(MountJson.of("volume", "named", DATA, true));

    inherit(
        List.of(),
        new VolumesFrom("b", "a", true),
        new VolumesFrom("c", "b", false),
        new VolumesFrom("d", "a", false),
        new VolumesFrom("e", "a", false));

    assertThat(services.keySet())
        .extracting(this::data)
        .containsExactly("a.{{.Task.Slot}}", "a.1 ro", "a.1 ro", "a.1", "named");
    assertThat(service("b").earlierSpec().at("TaskTemplate.ContainerSpec.Mounts").items())
        .isEmpty();
  }

  @Test
  void a_service_that_has_data_of_its_own_there_keeps_it() {
    declaresVolume("a");
    declaresVolume("b");

    inherit(List.of(deployed("b")), new VolumesFrom("b", "a", false));

    assertThat(data("b")).isEqualTo("b.{{.Task.Slot}}");
    assertThat(plan.warnings).singleElement().asString().contains("skep volume rm b-data-");
  }

  @Test
  void a_source_that_the_run_leaves_out_is_taken_as_deployed() {
    declaresVolume("a");
    var deployed = deployed("a");
    services.clear();
    own.clear();

    var facts =
        new SwarmFacts("p", List.of(), List.of(deployed), List.of(), List.of(), new TreeMap<>());
    new InheritedVolumes(facts, plan, List.of(service("c")), own)
        .add(List.of(new VolumesFrom("b", "a", false), new VolumesFrom("c", "b", false)));

    assertThat(data("c")).isEqualTo("a.1");
  }
}
