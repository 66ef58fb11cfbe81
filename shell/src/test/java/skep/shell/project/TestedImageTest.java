package skep.shell.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.health.ServiceHealth;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.Task;
import skep.project.image.TestedImage;
import skep.shell.Views;
import skep.text.JsonText;
import skep.text.Value;

final class TestedImageTest {
  /// @param digests one for each running task; `-`: its image has none
  private static TestedImage tested(Service service, String... digests) {
    var tasks = new ArrayList<Task>();
    for (var digest : digests) {
      tasks.add(task(tasks.size() + 1, digest));
    }
    var nodes = List.of(Views.node("m1", "ready"));
    return new TestedImage(ServiceHealth.of(service, tasks, nodes, Views.NOW));
  }

  private static Task task(int slot, String digest) {
    var image =
        Value.noFields()
            .with("ID", "id" + digest)
            .with("Digests", Value.ofTexts(digest.equals("-") ? List.of() : List.of(digest)));
    var task =
        JsonText.read(ModelJson.write(Views.task("web", slot, "m1", "running", "running", "")));
    return ModelJson.read(Task.class, task.with("Status.ContainerStatus.SkepImage", image).text());
  }

  @ParameterizedTest
  @CsvSource({
    "a, a, nginx:1.27@a, ''",
    "-, -, nginx:1.27,   ''",
    "a, b, nginx:1.27,   runs different images under one tag",
    "a, -, nginx:1.27,   runs different images under one tag",
  })
  void a_tag_gets_the_digest_that_all_tasks_run(
      String first, String second, String reference, String fault) {
    var image = tested(Views.service("web", 2), first, second);

    assertThat(image.reference()).isEqualTo(reference);
    assertThat(image.fault().orElse("")).isEqualTo(fault);
  }

  @ParameterizedTest
  @CsvSource({
    "completed,          true,  ''",
    "updating,           true,  is updating",
    "paused,             true,  has a failed update",
    "rollback_paused,    true,  has a failed update",
    "rollback_completed, false, was rolled back after a failed update",
    "rollback_completed, true,  ''",
  })
  void only_an_update_that_has_succeeded_is_released(
      String state, boolean hasPrevious, String fault) {
    var plain = Views.service("web", 1);
    var service =
        plain
            .withUpdateStatus(Optional.of(UpdateStatus.updating(Views.NOW, 1).withState(state)))
            .withPreviousSpec(Optional.of(plain.spec()).filter(_ -> hasPrevious));

    assertThat(tested(service, "a").fault().orElse("").replaceFirst(";.*", "")).isEqualTo(fault);
  }

  @Test
  void tasks_with_another_image_under_the_tag_differ() {
    var image = tested(Views.service("web", 1), "-");

    assertThat(image.differsFrom(List.of(task(1, "-")))).isFalse();
    assertThat(image.differsFrom(List.of(task(1, "b")))).isTrue();
  }
}
