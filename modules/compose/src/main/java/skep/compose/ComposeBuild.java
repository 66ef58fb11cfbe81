package skep.compose;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// How the image of one service is built: the key `build`. Empty values mean the builder's
/// defaults.
///
/// @param image the name that the result gets
/// @param context an absolute directory, or a URL
/// @param dockerfile relative to the context, or absolute
/// @param args may hold passwords
/// @param ssh `default` or `ID=PATH`
/// @param additionalContexts an absolute directory, a URL or `service:NAME`, by name
/// @param extraHosts `HOST:ADDRESS`
/// @param platforms that the service can be built for; none: all
/// @param storedArgs the arguments that a variable of the swarm has shaped
/// @param storedSecrets the ids of such secrets
@RecordBuilder
public record ComposeBuild(
    String image,
    String context,
    String dockerfile,
    String dockerfileInline,
    String target,
    SortedMap<String, String> args,
    SortedMap<String, String> labels,
    List<BuildSecret> secrets,
    List<String> ssh,
    SortedMap<String, String> additionalContexts,
    List<String> cacheFrom,
    List<String> cacheTo,
    boolean noCache,
    boolean pull,
    String network,
    List<String> extraHosts,
    String shmSize,
    List<String> tags,
    List<String> platforms,
    List<String> storedArgs,
    List<String> storedSecrets)
    implements ComposeBuildBuilder.With {

  /// A secret that the Dockerfile mounts.
  ///
  /// @param file absolute; empty when `value` is the secret
  public record BuildSecret(String id, String file, String value) {
    @Override
    public String toString() {
      return id;
    }
  }

  @Override
  public String toString() {
    return image + " from " + context;
  }

  /// @param service has `build` and `image`
  static ComposeBuild of(String name, ComposeNode service, ComposeProject project) {
    var build = service.get("build").orElseThrow();
    var args = new TreeMap<String, String>();
    build
        .fields("args")
        .forEach((key, value) -> {
          if (value.isNull()) {
            project.variable(key).ifPresent(set -> args.put(key, set));
          } else {
            args.put(key, value.toValue().text());
          }
        });
    var fields = project.log().ofService(name);
    var ssh = new ArrayList<String>();
    texts(build, "ssh").forEach((id, path) -> ssh.add(path.isEmpty() ? id : id + "=" + path));
    return new ComposeBuild(
        service.text("image"),
        build.has("context") ? build.text("context") : project.location().directory(),
        build.text("dockerfile"),
        build.text("dockerfile_inline"),
        build.text("target"),
        args,
        texts(build, "labels"),
        build.items("secrets").stream().map(use -> secret(name, use, project)).toList(),
        ssh,
        texts(build, "additional_contexts"),
        build.texts("cache_from"),
        build.texts("cache_to"),
        build.text("no_cache").equals("true"),
        build.text("pull").equals("true"),
        build.text("network"),
        build.texts("extra_hosts"),
        build.text("shm_size"),
        build.texts("tags"),
        service.text("platform").isEmpty()
            ? build.texts("platforms").stream().filter(each -> !each.isEmpty()).toList()
            : List.of(service.text("platform")),
        args.keySet().stream()
            .filter(key ->
                isStored(project, fields.get("build.args." + key))
                    || isStored(project, fields.get("build.args." + VariableLog.ANY_NAME)))
            .toList(),
        build.items("secrets").stream()
            .filter(use -> isStored(project, variablesOfSecret(project, use)))
            .map(ComposeBuild::id)
            .toList());
  }

  private static boolean isStored(ComposeProject project, @Nullable Set<String> variables) {
    return variables != null
        && variables.stream()
            .anyMatch(name ->
                project.location().stored().containsKey(name)
                    || project.location().kept().all().containsKey(name));
  }

  private static @Nullable Set<String> variablesOfSecret(ComposeProject project, ComposeNode use) {
    var field = "secrets." + use.text("source") + ".environment";
    return project.log().under(field).get(field);
  }

  private static String id(ComposeNode use) {
    return use.text(use.isSet("target") ? "target" : "source");
  }

  private static SortedMap<String, String> texts(ComposeNode build, String key) {
    var texts = new TreeMap<String, String>();
    build.fields(key).forEach((name, value) -> texts.put(name, value.toValue().text()));
    return texts;
  }

  private static BuildSecret secret(String service, ComposeNode use, ComposeProject project) {
    var source = use.text("source");
    var secret = project.tree().fields("secrets").getOrDefault(source, use);
    var value = project.variable(secret.text("environment"));
    if (!secret.has("file") && value.isEmpty()) {
      project
          .faults()
          .fault(
              use.place(),
              "services." + service + ".build.secrets",
              "the secret %s needs a file: or a variable that is set".formatted(source));
    }
    return new BuildSecret(id(use), secret.text("file"), value.orElse(""));
  }
}
