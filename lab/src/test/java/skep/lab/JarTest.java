package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The jar that is shipped, from which much of its libraries is left out.
final class JarTest {
  private static final String SERVICES = "META-INF/services/";

  /// A Java with fewer modules than the one that built it looks for providers that others find in
  /// the JDK: it must not come upon one that was left out.
  @Test
  void every_provider_that_is_named_is_in_it() throws IOException {
    var missing = new ArrayList<String>();
    try (var jar = new JarFile(Skep.jar().toFile())) {
      var services =
          jar.stream()
              .filter(entry -> entry.getName().startsWith(SERVICES) && !entry.isDirectory())
              .toList();
      for (var service : services) {
        var text = new String(jar.getInputStream(service).readAllBytes(), StandardCharsets.UTF_8);
        for (var name : classes(text)) {
          if (jar.getEntry(name.replace('.', '/') + ".class") == null) {
            missing.add(service.getName().substring(SERVICES.length()) + " " + name);
          }
        }
      }
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void every_bundled_library_has_an_entry_with_its_license_texts() throws IOException {
    try (var jar = new JarFile(Skep.jar().toFile())) {
      var notices =
          new String(
              jar.getInputStream(jar.getEntry("META-INF/THIRD-PARTY.txt")).readAllBytes(),
              StandardCharsets.UTF_8);
      var listed = new ArrayList<>(List.of("skep/"));
      for (var entry : notices.split("\n\n")) {
        if (entry.startsWith("Library: ")) {
          assertThat(field(entry, "License")).as(entry).isNotEmpty();
          assertThat(field(entry, "Texts"))
              .as(entry)
              .isNotEmpty()
              .allMatch(text -> jar.getEntry("META-INF/" + text) != null, "is in the jar");
          listed.addAll(field(entry, "Classes"));
        }
      }

      var unlisted =
          jar.stream()
              .map(entry -> entry.getName().replaceFirst("^META-INF/versions/\\d+/", ""))
              .filter(name -> name.endsWith(".class") && name.contains("/"))
              .filter(name -> listed.stream().noneMatch(name::startsWith))
              .map(name -> name.substring(0, name.lastIndexOf('/')))
              .distinct();
      assertThat(unlisted).as("packages without an entry in THIRD-PARTY.txt").isEmpty();
    }
  }

  /// The words of a line `NAME: ...`.
  private static List<String> field(String entry, String name) {
    return entry
        .lines()
        .filter(line -> line.startsWith(name + ": "))
        .flatMap(line -> Stream.of(line.split(" ")).skip(1))
        .toList();
  }

  /// Also of JLine's own kind of file, whose lines are `class = NAME`; what it does not find there
  /// it does without.
  private static List<String> classes(String text) {
    return text.lines()
        .map(line -> line.replaceFirst("#.*", "").strip())
        .filter(line -> !line.isEmpty() && !line.contains("="))
        .toList();
  }
}
