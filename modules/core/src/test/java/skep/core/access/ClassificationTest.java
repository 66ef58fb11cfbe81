package skep.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.core.store.StoreCodec;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.spec.ContainerOption;
import skep.text.JsonText;
import skep.text.Value;

/// Anything new is refused to deployers. These tests fail until somebody has decided that it should
/// be, or has listed it as allowed.
class ClassificationTest {
  private static final String CONTAINER = "TaskTemplate.ContainerSpec.";

  private static final Set<String> PRIVILEGED_FIELDS =
      Set.of(
          "TaskTemplate.Networks.DriverOpts",
          "TaskTemplate.Networks.SkepIPv4Address",
          "TaskTemplate.Networks.SkepIPv6Address",
          "TaskTemplate.Networks.SkepLocal",
          "TaskTemplate.Resources.Limits.GenericResources",
          "TaskTemplate.Resources.Reservations.GenericResources",
          CONTAINER + "SkepHooks.PostStart.Privileged",
          CONTAINER + "SkepHooks.PreStop.Privileged",
          CONTAINER + "Mounts.ImageOptions");

  private static final String PRIVILEGED_OPTIONS =
      """
      Annotations BlkioDeviceReadBps BlkioDeviceReadIOps BlkioDeviceWriteBps BlkioDeviceWriteIOps
      BlkioWeightDevice CgroupParent CpuRealtimePeriod CpuRealtimeRuntime DeviceCgroupRules
      DeviceRequests Devices OomKillDisable PidMode Privileged Runtime StorageOpt UTSMode UsernsMode
      """;

  private static final String KINDS_OF_DEPLOYERS =
      """
      Service Task Network Secret Config FileVersion Volume PushedImage ProjectVariables ProjectSource
      StackOrigin Deployment Canary Trial KeptImages RemovedService Maintenance
      """;

  private static final String KINDS_OF_ADMINISTRATORS =
      """
      Cluster RootKey Node Certificate AcmeAccount AcmeBinding WebAuthority Middleware Webhook
      NodeVolumes SlotNodes SlotHostnames VolumeMove Standby RetiredCopy VolumeBackup RegistryLogin
      ServiceRevision HistoryEntry User HostList RefusedLogins KeptWrites
      """;

  private static List<String> words(String text) {
    return List.of(text.strip().split("\\s+"));
  }

  @Test
  void every_field_of_a_spec_is_allowed_or_privileged() {
    var unlisted = new TreeSet<String>();
    var spec = JsonText.read(ModelJson.write(sample(ServiceSpec.class)));
    collect("", spec, SpecFields.ALLOWED, unlisted);

    assertThat(unlisted).containsExactlyInAnyOrderElementsOf(PRIVILEGED_FIELDS);
  }

  private static void collect(String path, Value value, FieldTree tree, Set<String> unlisted) {
    value.items().forEach(item -> collect(path, item, tree, unlisted));
    value
        .fields()
        .forEach((name, field) -> {
          if (name.equals("key")) {
            return;
          }
          // A record must be listed field by field, or a new one would pass with it.
          tree.field(name)
              .filter(_ -> !tree.isWhole())
              .ifPresentOrElse(
                  below -> collect(path + name + ".", field, below, unlisted),
                  () -> unlisted.add(path + name));
        });
  }

  /// A value in which every field is set. Maps and free JSON have the one key `key`.
  private static Object sample(Type type) {
    if (type instanceof ParameterizedType generic) {
      var arguments = generic.getActualTypeArguments();
      var element = sample(arguments[arguments.length - 1]);
      return generic.getRawType() == SortedMap.class
          ? new TreeMap<>(Map.of("key", element))
          : generic.getRawType() == List.class ? List.of(element) : Optional.of(element);
    }
    var plain = (Class<?>) type;
    if (plain.isEnum()) {
      return plain.getEnumConstants()[0];
    }
    if (plain.isRecord()) {
      var parts = List.of(plain.getRecordComponents());
      try {
        return plain
            .getDeclaredConstructor(
                parts.stream().map(RecordComponent::getType).toArray(Class<?>[]::new))
            .newInstance(parts.stream().map(part -> sample(part.getGenericType())).toArray());
      } catch (ReflectiveOperationException e) {
        throw new LinkageError(plain.getName(), e);
      }
    }
    return switch (plain.getSimpleName()) {
      case "String" -> "x";
      case "int" -> 1;
      case "long", "Long" -> 1L;
      case "double" -> 1.0;
      case "boolean", "Boolean" -> true;
      case "Duration" -> Duration.ofSeconds(1);
      case "Value" -> Value.noFields().with("key", "x");
      default -> throw new AssertionError("no sample of " + plain);
    };
  }

  @Test
  void every_container_option_is_allowed_or_privileged() {
    var options =
        SpecFields.ALLOWED
            .field("TaskTemplate")
            .flatMap(tree -> tree.field("ContainerSpec"))
            .flatMap(tree -> tree.field("SkepOptions"))
            .orElseThrow();

    assertThat(ContainerOption.ALL.stream().map(ContainerOption::field))
        .filteredOn(name -> options.field(name).isEmpty())
        .containsExactlyInAnyOrderElementsOf(words(PRIVILEGED_OPTIONS));
  }

  @Test
  void every_stored_kind_is_judged_or_only_for_administrators() throws IOException {
    assertThat(ObjectKind.all().stream().map(ObjectKind::name))
        .containsExactlyInAnyOrderElementsOf(words(KINDS_OF_DEPLOYERS + KINDS_OF_ADMINISTRATORS));

    var all = List.of("*");
    var grants = new UserGrants(all, List.of(), all, List.of(), all);
    var user = new User("ci", Version.NONE, Instant.EPOCH, UserRole.DEPLOY, List.of(), grants);
    var refused = new TreeSet<String>();
    for (var file : files(Path.of("src/test/resources/golden"), "batch-.*")) {
      var header = StoreCodec.encode(new Batch(0, List.of(), List.of(), Feature.LEVEL));
      var json = Files.readAllBytes(file);
      var entry = ByteBuffer.allocate(2 + json.length).put(header, 0, 2).put(json).array();
      for (var action : StoreCodec.decode(entry).actions()) {
        if (action instanceof StoreAction.Put(var object)) {
          var after = ClusterState.of(1, 0, List.of(object));
          AccessRules.check(user, ClusterState.EMPTY, after, List.of(action))
              .ifPresent(_ -> refused.add(object.kind().name()));
        }
      }
    }
    assertThat(refused).containsAll(words(KINDS_OF_ADMINISTRATORS));
  }

  private static List<Path> files(Path directory, String names) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return new ArrayList<>(
          all.filter(file -> file.getFileName().toString().matches(names)).toList());
    }
  }
}
