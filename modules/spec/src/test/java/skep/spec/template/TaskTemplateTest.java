package skep.spec.template;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.NodeDescription;
import skep.model.StoredFile.ConfigReference;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.FileTarget;
import skep.model.StoredFile.SecretReference;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskBuilder;
import skep.model.TaskSpec;
import skep.model.TaskSpec.LogDriver;
import skep.spec.template.Template.TemplateException;

class TaskTemplateTest {
  private static final NodeDescription NODE =
      ModelJson.read(
          NodeDescription.class,
          "{\"Hostname\":\"höst\",\"Platform\":{\"Architecture\":\"x86_64\",\"OS\":\"linux\"}}");

  private static Task task(int slot, ContainerSpec container) {
    return TaskBuilder.builder()
        .id("t1")
        .serviceId("s1")
        .serviceName("web")
        .slot(slot)
        .nodeId(Optional.of("n1"))
        .spec(TaskSpec.of(container))
        .status(TaskStatus.of(Instant.EPOCH, TaskState.ASSIGNED, ""))
        .build()
        .withServiceLabels(new TreeMap<>(Map.of("a.b", "ä", "c", "d")));
  }

  private static FileSpec file(String name, byte[] data, boolean isTemplate) {
    return new FileSpec(
        name,
        new TreeMap<>(),
        Base64.getEncoder().encodeToString(data),
        Optional.empty(),
        isTemplate ? Optional.of(new LogDriver("golang", new TreeMap<>())) : Optional.empty());
  }

  /// What the config `site` becomes in a task with the secret `password` at `pw`.
  private static byte[] expanded(byte[] site) {
    var container =
        ContainerSpec.ofImage("nginx")
            .withEnv(List.of("MODE=old", "MODE=on {{.Node.ID}}"))
            .withSecrets(
                List.of(new SecretReference(new FileTarget("pw", "", "", 0), "p", "password", "v")))
            .withConfigs(
                List.of(new ConfigReference(new FileTarget("/site", "", "", 0), "c", "site", "w")));
    var data = new TreeMap<String, FileSpec>();
    data.put("v", file("password", "hunter{{2}}".getBytes(UTF_8), false));
    data.put("w", file("site", site, true));
    var files = new TaskTemplate(task(2, container), NODE).files(data);
    return Objects.requireNonNull(files.get("w")).bytes();
  }

  private static String expanded(String site) {
    return new String(expanded(site.getBytes(UTF_8)), UTF_8);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "{{.Service.ID}} {{.Service.Name}}|s1 web",
        "{{index .Service.Labels \"a.b\"}}{{index .Service.Labels \"none\"}}|ä",
        "{{.Node.ID}} {{.Node.Hostname}}|n1 höst",
        "{{.Node.Platform.Architecture}} {{.Node.Platform.OS}}|x86_64 linux",
        "{{.Task.ID}} {{.Task.Name}} {{.Task.Slot}}|t1 web.2.t1 2",
        "{{env \"MODE\"}}{{env \"NONE\"}}|on n1",
        "{{secret \"pw\"}}|hunter{{2}}",
        "{{len (config \"/site\")}}|24",
        "{{join \"-\" \"a\" .Task.Slot \"ö\"}}|a-2-ö",
        "{{if eq .Service.Name \"web\"}}yes{{end}}|yes",
        "{{html \"<a>\"}} {{js \"'\"}} {{slice .Task.ID 1}}|&#60;a&#62; \\u0027 1",
      },
      maxCharsPerColumn = 200)
  void files_know_their_task(String template, String text) {
    assertThat(expanded(template)).isEqualTo(text);
  }

  @Test
  void a_task_of_a_global_service_has_its_node_as_slot() {
    var template = new TaskTemplate(task(0, ContainerSpec.ofImage("nginx")), NODE);

    assertThat(template.apply("{{.Task.Slot}}")).isEqualTo("n1");
  }

  @Test
  void texts_of_a_spec_are_expanded_without_the_functions_of_files() {
    var template = new TaskTemplate(task(3, ContainerSpec.ofImage("nginx")), NODE);

    assertThat(template.apply("{{.Node.Hostname}}-ü{{.Task.Slot}}")).isEqualTo("höst-ü3");
    assertThat(template.apply("B={")).isEqualTo("B={");
    assertThatExceptionOfType(TemplateException.class)
        .isThrownBy(() -> template.apply("{{secret \"pw\"}}"))
        .withMessage("template: function \"secret\" not defined");
  }

  @Test
  void bytes_that_are_not_text_come_out_as_they_were() {
    var all = new byte[256];
    for (int i = 0; i < all.length; i++) {
      all[i] = (byte) i;
    }

    assertThat(expanded(all)).isEqualTo(all);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{{.Node.Name}}",
        "{{.Service.Labels.none}}",
        "{{config \"nosuch\"}}",
        "{{secret}}",
        "{{split \"a\" \"b\"}}",
        "{{if .Task}}",
      })
  void what_is_wrong_is_named_with_its_config(String template) {
    assertThatExceptionOfType(TemplateException.class)
        .isThrownBy(() -> expanded(template))
        .withMessageStartingWith("config site: template: ");
  }

  @Test
  void no_error_quotes_a_secret() {
    for (var template :
        List.of(
            "{{index . (secret \"pw\")}}{{printf (secret \"pw\" | print \"%x\")}}",
            "{{config (secret \"pw\")}}",
            "{{slice (secret \"pw\") 100}}",
            "{{printf \"%99999s\" (secret \"pw\")}}")) {
      assertThatExceptionOfType(TemplateException.class)
          .isThrownBy(() -> expanded(template))
          .withMessageNotContaining("hunter");
    }
    assertThatExceptionOfType(TemplateException.class)
        .isThrownBy(() -> TaskTemplate.check(true, file("pw", "{{hunter2}}".getBytes(UTF_8), true)))
        .withMessage("secret pw: its template has a fault");
  }

  /// Each of these would take minutes, gigabytes or the whole stack.
  @Test
  void no_template_ends_a_daemon() {
    var many = 1_000;
    for (var template :
        List.of(
            "{{with print . .}}".repeat(26) + "{{.}}" + "{{end}}".repeat(26),
            "{{$x := print . .}}" + "{{$x := print $x $x}}".repeat(40),
            "{{range .Service.Labels}}{{with $}}".repeat(40)
                + "x".repeat(1000)
                + "{{end}}{{end}}".repeat(40),
            "{{if .Task}}".repeat(many) + "x" + "{{end}}".repeat(many),
            "{{if .Task}}" + "{{else if .Task}}".repeat(many) + "x{{end}}",
            "{{" + "(".repeat(many) + ".Task" + ")".repeat(many) + "}}",
            "{{.Task.ID" + " | print".repeat(many) + "}}",
            "{{$x := printf \"%9999s\" \"\"}}{{$y := join $x"
                + " $x".repeat(many)
                + "}}"
                + "{{join $y $y $y $y}}",
            "x".repeat(1_100_000))) {
      assertThatExceptionOfType(TemplateException.class).isThrownBy(() -> expanded(template));
    }
  }
}
