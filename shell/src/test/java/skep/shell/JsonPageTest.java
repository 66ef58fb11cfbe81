package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.text.JsonText;
import skep.text.Value;

/// `docs/reference/json.md` says what `--format json` prints, from the transcripts, which are held
/// to what the commands print. With `-Dskep.rewrite=true` the test writes the page instead.
final class JsonPageTest {
  private static final Path PAGE = Path.of("..", "docs", "reference", "json.md");
  private static final Path TRANSCRIPTS = Path.of("src", "test", "resources", "transcripts");

  /// From `StatusCommandTest`, because the transcripts' swarm has no project.
  private static final Path STATUS = Path.of("src/test/resources/status/status-json.txt");

  /// `JsonResultsTest` holds these to what the commands print.
  private static final Path RESULTS = Path.of("src/test/resources/results");

  private static final Pattern PRINTED =
      Pattern.compile("(?m)^\\$ (skep .* --format json)\n((?:[\\[{].*\n)+)(?:! .*\n)*exit 0$");

  @Test
  void the_page_names_every_field_that_is_printed() throws IOException {
    var page = page();
    if (Boolean.getBoolean("skep.rewrite")) {
      Files.writeString(PAGE, page, UTF_8);
    }

    assertThat(Files.readString(PAGE, UTF_8)).isEqualTo(page);
    assertThat(page).contains("## `skep node ls --format json`", "`Spec.Mode.Replicated.Replicas`");
  }

  private static String page() throws IOException {
    var page = new StringBuilder();
    page.append(
        """
        # JSON output

        With `--format json`, lists print one object per line, and other commands print one document. Fields are never removed;
        unknown values are null, absent or empty. `inspect` prints Docker's objects without unset fields, so its lists show an example.
        `[]` stands for each element of a list, and `*` for your own keys. This page is generated from the commands' output.
        """);
    try (var files = Files.list(TRANSCRIPTS);
        var results = Files.list(RESULTS)) {
      var all = Stream.concat(files, Stream.concat(Stream.of(STATUS), results));
      for (var file : all.sorted(Comparator.comparing(Path::getFileName)).toList()) {
        var printed = PRINTED.matcher(Files.readString(file, UTF_8));
        while (printed.find()) {
          append(page, printed.group(1), printed.group(2).lines().toList());
        }
      }
    }
    return page.toString();
  }

  private static void append(StringBuilder page, String command, List<String> lines) {
    var fields = new LinkedHashMap<String, String>();
    lines.forEach(line -> collect("", JsonText.read(line), fields));
    var byType = new LinkedHashMap<String, List<String>>();
    fields.forEach((path, type) -> byType.computeIfAbsent(type, _ -> new ArrayList<>()).add(path));
    page.append("\n## `%s`\n\n".formatted(command));
    byType.forEach(
        (type, paths) -> page.append("- %s: `%s`\n".formatted(type, String.join("`, `", paths))));
  }

  private static void collect(String path, Value value, Map<String, String> fields) {
    switch (value) {
      case Value.Nothing _ ->
          fields.putIfAbsent(path, path.endsWith("At") ? "timestamp or null" : "null");
      case Value.Bool _ -> fields.put(path, "boolean");
      case Value.Num _ -> fields.put(path, "number");
      case Value.Text _ -> fields.put(path, "string");
      case Value.Items(var values) -> {
        if (values.isEmpty()) {
          fields.putIfAbsent(path, "list");
        }
        values.forEach(element -> collect(path + "[]", element, fields));
      }
      case Value.Fields(var given) -> {
        if (given.isEmpty()) {
          fields.putIfAbsent(path, "object");
        }
        given.forEach((name, field) -> {
          var key = path.endsWith("Labels") || path.equals("Options") ? "*" : name;
          collect(path.isEmpty() ? key : path + "." + key, field, fields);
        });
      }
    }
  }
}
