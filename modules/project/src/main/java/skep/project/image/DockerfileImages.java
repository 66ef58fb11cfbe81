package skep.project.image;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import skep.text.ImageName;

/// Finds the images that a Dockerfile reads: in `FROM`, `COPY --from` and `RUN --mount=from=`. The
/// builder reports whatever is wrong with the file.
final class DockerfileImages {
  private static final Pattern VARIABLE =
      Pattern.compile("\\$(?:(\\w+)|\\{(\\w+)(?::?([-+])([^{}]*))?})");
  private static final Pattern HEREDOC =
      Pattern.compile("(?<!<)<<-?([\"']?)([A-Za-z_][\\w.-]*)\\1");
  private static final Pattern SOURCE = Pattern.compile("^--(?:from=|mount=(?:.*,)?from=)([^,]+)");
  private static final Pattern ESCAPE = Pattern.compile("(?i)\\A(?:#.*\\R)*#\\s*escape\\s*=\\s*`");
  private static final int NESTING_MAX = 4;

  private final Map<String, String> given;
  private final Map<String, String> globals = new HashMap<>();
  private final List<Stage> stages = new ArrayList<>();

  /// @param platform of `FROM --platform`; empty: the build's
  record ImageSource(String name, String platform) {}

  /// @param sources first that of `FROM`
  private record Stage(String name, List<ImageSource> sources) {}

  private DockerfileImages(Map<String, String> given) {
    this.given = given;
  }

  /// Only what the target needs.
  ///
  /// @param target empty: the last stage
  /// @param predefined the builder's own variables, such as `TARGETARCH`
  static List<ImageSource> of(
      String dockerfile,
      String target,
      Map<String, String> arguments,
      Map<String, String> predefined) {
    var file = new DockerfileImages(arguments);
    file.globals.putAll(predefined);
    instructions(dockerfile).forEach(file::read);
    var images = new LinkedHashSet<ImageSource>();
    int last =
        target.isEmpty()
            ? file.stages.size() - 1
            : file.stage(target, file.stages.size()).orElse(-1);
    if (last >= 0) {
      file.collect(last, new LinkedHashSet<>(), images);
    }
    return List.copyOf(images);
  }

  /// The words of each instruction, without comments and here-documents.
  private static List<List<String>> instructions(String dockerfile) {
    var text = dockerfile.replaceFirst("\\A\\x{FEFF}", "");
    var escape = ESCAPE.matcher(text).find() ? "`" : "\\";
    var instructions = new ArrayList<List<String>>();
    var terminators = new ArrayList<String>();
    var open = new StringBuilder();
    for (var line : text.lines().map(String::stripTrailing).toList()) {
      if (!terminators.isEmpty()) {
        if (line.strip().equals(terminators.getFirst())) {
          terminators.removeFirst();
        }
      } else if (line.endsWith(escape) && !line.strip().startsWith("#")) {
        open.append(line, 0, line.length() - 1);
      } else if (!line.isEmpty() && !line.strip().startsWith("#")) {
        var words = List.of(open.append(line).toString().strip().split("\\s+"));
        words.stream()
            .map(HEREDOC::matcher)
            .filter(Matcher::lookingAt)
            .forEach(start -> terminators.add(start.group(2)));
        instructions.add(words);
        open.setLength(0);
      }
    }
    return instructions;
  }

  private void read(List<String> words) {
    var rest = words.subList(1, words.size());
    var flags = rest.stream().takeWhile(word -> word.startsWith("--")).map(this::expanded).toList();
    var operands = rest.subList(flags.size(), rest.size());
    switch (words.getFirst().toUpperCase(Locale.ROOT)) {
      case "ARG" -> operands.stream().filter(_ -> stages.isEmpty()).forEach(this::declare);
      case "FROM" -> {
        var platform =
            flags.stream()
                .filter(flag -> flag.startsWith("--platform="))
                .map(flag -> flag.substring(flag.indexOf('=') + 1))
                .findFirst()
                .orElse("");
        var base =
            new ImageSource(operands.isEmpty() ? "" : expanded(operands.getFirst()), platform);
        stages.add(
            new Stage(operands.size() > 2 ? operands.get(2) : "", new ArrayList<>(List.of(base))));
      }
      case "COPY", "RUN" ->
          flags.stream()
              .map(SOURCE::matcher)
              .filter(source -> source.find() && !stages.isEmpty())
              .forEach(
                  source -> stages.getLast().sources().add(new ImageSource(source.group(1), "")));
      default -> {}
    }
  }

  private void declare(String word) {
    var parts = word.split("=", 2);
    if (given.containsKey(parts[0])) {
      globals.put(parts[0], given.get(parts[0]));
    } else if (parts.length == 2) {
      globals.put(parts[0], expanded(parts[1]));
    }
  }

  private String expanded(String word) {
    var text = word.replaceAll("[\"']", "");
    for (int depth = 0; depth < NESTING_MAX; depth++) {
      text =
          VARIABLE
              .matcher(text)
              .replaceAll(use -> {
                var value =
                    globals.getOrDefault(use.group(1) == null ? use.group(2) : use.group(1), "");
                boolean isReplaced =
                    use.group(3) != null && use.group(3).equals("-") == value.isEmpty();
                return Matcher.quoteReplacement(isReplaced ? use.group(4) : value);
              });
    }
    return text;
  }

  /// The stage with this name or number, among the first `count`.
  private Optional<Integer> stage(String name, int count) {
    for (int i = 0; i < count; i++) {
      if (!name.isEmpty()
          && (stages.get(i).name().equalsIgnoreCase(name) || name.equals(String.valueOf(i)))) {
        return Optional.of(i);
      }
    }
    return Optional.empty();
  }

  private void collect(int index, Set<Integer> seen, Set<ImageSource> images) {
    if (!seen.add(index)) {
      return;
    }
    var sources = stages.get(index).sources();
    for (int i = 0; i < sources.size(); i++) {
      var source = sources.get(i);
      // FROM sees only earlier stages.
      var stage = stage(source.name(), i == 0 ? index : stages.size());
      if (stage.isPresent()) {
        collect(stage.get(), seen, images);
      } else if (ImageName.isValid(source.name()) && !source.name().equals("scratch")) {
        images.add(source);
      }
    }
  }
}
