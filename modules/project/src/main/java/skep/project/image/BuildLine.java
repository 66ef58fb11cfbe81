package skep.project.image;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.base.SecretText;
import skep.compose.ComposeBuild;

/// The arguments and environment of `docker build` for a service. Values of build arguments and
/// secrets are in the environment, which other users cannot read. Those that the swarm stores are
/// there only under the name of a credential: whoever sets them must not steer programs on this
/// machine.
record BuildLine(List<String> arguments, Map<String, String> variables) {
  /// Variables that would change what the docker program itself does.
  private static final Pattern OF_CLIENT =
      Pattern.compile(
          "(?i)PATH|HOME|TMPDIR|(HTTPS?|ALL|NO)_PROXY|GO(DEBUG|GC|MAXPROCS|MEMLIMIT)"
              + "|(DOCKER|BUILDX|BUILDKIT|LD|DYLD|XDG|SSL_CERT|OTEL)_.*|SSH_AUTH_SOCK");

  /// @param tags the tags of the built image
  /// @param dockerfile its path; empty: the default
  /// @param contexts additional contexts, without `service:`
  /// @param environment of the docker program
  /// @param secretFiles by id, the files that hold the build's stored secrets
  static BuildLine of(
      ComposeBuild build,
      List<String> tags,
      String platform,
      String dockerfile,
      Map<String, String> contexts,
      Map<String, String> environment,
      Map<String, String> secretFiles) {
    var line = new BuildLine(new ArrayList<>(List.of("build")), new TreeMap<>());
    line.add("--platform", platform);
    tags.forEach(tag -> line.add("--tag", tag));
    line.add("--file", dockerfile);
    line.add("--target", build.target());
    build
        .args()
        .forEach((name, value) -> {
          if (build.storedArgs().contains(name) && !SecretText.isCredentialName(name)) {
            line.add("--build-arg", name + "=" + value);
          } else {
            line.addArgument(name, value, environment);
          }
        });
    build.labels().forEach((name, value) -> line.add("--label", name + "=" + value));
    build
        .secrets()
        .forEach(
            secret -> line.addSecret(secret, secretFiles.getOrDefault(secret.id(), secret.file())));
    build.ssh().forEach(key -> line.add("--ssh", key));
    contexts.forEach((name, context) -> line.add("--build-context", name + "=" + context));
    build.cacheFrom().forEach(source -> line.add("--cache-from", source));
    build.cacheTo().forEach(target -> line.add("--cache-to", target));
    build.extraHosts().forEach(host -> line.add("--add-host", host));
    line.add("--network", build.network());
    line.add("--shm-size", build.shmSize());
    if (build.noCache()) {
      line.arguments.add("--no-cache");
    }
    if (build.pull()) {
      line.arguments.add("--pull");
    }
    line.arguments.addAll(List.of("--", build.context()));
    return line;
  }

  private void add(String flag, String value) {
    if (!value.isEmpty()) {
      arguments.add(flag + "=" + value);
    }
  }

  private void addArgument(String name, String value, Map<String, String> environment) {
    if (OF_CLIENT.matcher(name).matches() && !value.equals(environment.get(name))) {
      add("--build-arg", name + "=" + value);
    } else {
      add("--build-arg", name);
      variables.put(name, value);
    }
  }

  private void addSecret(ComposeBuild.BuildSecret secret, String file) {
    var source = "src=" + file;
    if (file.isEmpty()) {
      var variable = "SKEP_BUILD_SECRET_" + variables.size();
      variables.put(variable, secret.value());
      source = "env=" + variable;
    }
    add("--secret", field("id=" + secret.id()) + "," + field(source));
  }

  /// The flag's value is a line of CSV.
  private static String field(String text) {
    return text.contains(",") || text.contains("\"")
        ? "\"" + text.replace("\"", "\"\"") + "\""
        : text;
  }

  @Override
  public String toString() {
    return "BuildLine" + variables.keySet();
  }
}
