package skep.core.requests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.requests.FileRules.VersionChoice;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ServiceSpec;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.FileTarget;
import skep.model.StoredFile.Secret;
import skep.model.StoredFile.SecretReference;

class FileRulesTest {
  private final Draft draft = new Draft(ClusterState.EMPTY);

  private static FileSpec spec(String name, int bytes) {
    var data = Base64.getEncoder().encodeToString("x".repeat(bytes).getBytes(UTF_8));
    return new FileSpec(name, new TreeMap<>(), data, Optional.empty(), Optional.empty());
  }

  private StoredFile create(ObjectKind<? extends StoredFile> kind, String name, int bytes) {
    var file = new FileRules(draft.state(), kind).created(name, Instant.EPOCH, spec(name, bytes));
    draft.put(file);
    return file;
  }

  @ParameterizedTest
  @ValueSource(strings = {"-a", "a.", "a b", "ä"})
  void names_are_letters_digits_and_some_marks(String name) {
    assertThatThrownBy(() -> create(Secret.KIND, name, 1))
        .hasMessageContaining("invalid name, only 64 [a-zA-Z0-9-_.] characters allowed");
  }

  @Test
  void sizes_end_where_dockers_do() {
    create(Secret.KIND, "s", 511_999);
    create(Config.KIND, "c", 1_023_999);

    assertThatThrownBy(() -> create(Secret.KIND, "big", 512_000))
        .hasMessageContaining("secret data must be larger than 0 and less than 512000 bytes");
    assertThatThrownBy(() -> create(Config.KIND, "big", 1_024_000))
        .hasMessageContaining("config data must be larger than 0 and less than 1024000 bytes");
    assertThatThrownBy(() -> create(Secret.KIND, "none", 0)).hasMessageContaining("larger than 0");
  }

  @Test
  void a_name_is_taken_in_any_case_but_by_its_own_kind_only() {
    create(Secret.KIND, "token", 1);
    create(Config.KIND, "token", 1);

    assertThatThrownBy(() -> create(Secret.KIND, "TOKEN", 1))
        .hasMessageContaining("secret TOKEN already exists");
  }

  @Test
  void all_together_fit_into_a_managers_memory() {
    for (int i = 0; i < 15; i++) {
      create(Config.KIND, "c" + i, 1_000_000);
    }

    assertThatThrownBy(() -> create(Config.KIND, "more", 1_000_000))
        .hasMessageContaining("config more does not fit")
        .hasMessageContaining("in base64; the largest: c0 (1302 kB), c1 (1302 kB), c10 (1302 kB)");
  }

  private ServiceSpec using(String secret, FileTarget... places) {
    var uses = Stream.of(places).map(place -> new SecretReference(place, "", secret, "")).toList();
    var spec = StoredObjects.service("s1", "web").spec();
    var container = spec.taskTemplate().containerSpec().withSecrets(uses);
    return spec.withTaskTemplate(spec.taskTemplate().withContainerSpec(container));
  }

  private static FileTarget place(String name) {
    return new FileTarget(name, "0", "0", 0444);
  }

  @Test
  void wrong_references_are_refused_by_name() {
    create(Secret.KIND, "token", 1);
    var wrong =
        Map.of(
            using("nosuch", place("a")), "secret not found: nosuch",
            using("token", place("a"), place("/run/secrets/a")),
                "secret references 'token' and 'token' have a conflicting target",
            using("token", place("")), "invalid target file name provided",
            using("token", new FileTarget("a", "root", "0", 0444)), "numbers, not 'root'",
            using("token", new FileTarget("a", "0", "0", 04755)), "mode 04755 is more than");

    wrong.forEach((spec, text) ->
        assertThatThrownBy(() -> FileRules.referenced(draft.state(), spec, VersionChoice.CREATED))
            .hasMessageContaining(text));
  }
}
