package skep.project.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.compose.ComposeMounts.VolumesFrom;
import skep.model.ModelJson;
import skep.model.Service;
import skep.protocol.MountSources.DeclaredVolumes;
import skep.protocol.MountSources.NodeSources;
import skep.protocol.model.VolumeInfo;
import skep.text.JsonText;
import skep.text.Value;

final class ImageVolumeMountsTest {
  private static final Path DATA = Path.of("/data");
  private static final String ONE_SHOT = "{'Labels':{'skep.compose.one-shot':'once'}}";

  private List<Service> deployed = List.of();
  private List<VolumeInfo> volumes = List.of();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          {'Mode':{'Replicated':{}}}                  | false
          {'Mode':{'Global':{}}}                      | false
          {'Mode':{'ReplicatedJob':{}}}               | true
          {'Mode':{'GlobalJob':{}}}                   | true
          {'Labels':{'skep.compose.one-shot':'once'}} | true
          """)
  void only_what_runs_to_completion_gets_a_scratch_volume(String spec, boolean isScratch) {
    assertThat(isScratch(planned(spec))).isEqualTo(isScratch);
  }

  @Test
  void a_one_shot_that_fills_a_volume_for_another_service_keeps_its_data() {
    assertThat(isScratch(planned(ONE_SHOT, new VolumesFrom("reader", "task", true)))).isFalse();
  }

  @Test
  void a_second_deployment_changes_nothing() {
    var first = planned(ONE_SHOT);
    deploy(first);

    assertThat(planned(ONE_SHOT).spec()).isEqualTo(first.spec());
  }

  @Test
  void a_volume_that_is_deployed_as_data_remains_data() {
    deploy(planned("{}"));

    assertThat(isScratch(planned(ONE_SHOT))).isFalse();
  }

  @Test
  void so_does_one_that_has_a_home_after_its_service_was_removed() {
    var name = planned("{}").mountAt(DATA).orElseThrow().source();
    var json =
        "[{'Name':'%s','Type':'local','State':'ok','Copies':[{'NodeID':'n1','Role':'home'}]}]"
            .formatted(name.replace("{{.Task.Slot}}", "1"));
    volumes = ModelJson.readList(VolumeInfo.class, json.replace('\'', '"'));

    assertThat(isScratch(planned(ONE_SHOT))).isFalse();
  }

  private ServiceMounts planned(String spec, VolumesFrom... volumesFrom) {
    var service =
        new ServiceMounts(
            "task",
            JsonText.read(spec.replace('\'', '"'))
                .with("Name", "task")
                .with("TaskTemplate.ContainerSpec.Image", "db"));
    var image = new DeclaredVolumes("db", List.of(DATA.toString()), List.of());
    var sources = Map.of("n1", new NodeSources("n1", "", List.of(), List.of(image)));
    var facts =
        new SwarmFacts("p", List.of(), deployed, List.of(), volumes, new TreeMap<>(sources));
    new ImageVolumeMounts(new NodeReader(new OfflineContext()), facts, new FilePlan())
        .add(List.of(service), List.of(volumesFrom), false);
    return service;
  }

  private void deploy(ServiceMounts service) {
    var stored = Value.noFields().with("ID", "id").with("Spec", service.spec());
    deployed = List.of(ModelJson.read(Service.class, JsonText.write(stored)));
  }

  private static boolean isScratch(ServiceMounts service) {
    return ServiceMounts.isScratch(service.mountAt(DATA).orElseThrow());
  }
}
