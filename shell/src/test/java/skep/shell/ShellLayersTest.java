package skep.shell;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.GeneralCodingRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// The packages of the command line: nouns stand on the kit, nothing imports in a circle, and each
/// library stays in one package.
final class ShellLayersTest {
  private static final Pattern PACKAGE = Pattern.compile("(?m)^package ([\\w.]+);");
  private static final Pattern IMPORT =
      Pattern.compile("(?m)^import (skep\\.[\\w.]*\\.([A-Z]\\w*));");

  private static final String TESTS =
      ShellLayersTest.class.getProtectionDomain().getCodeSource().getLocation().getPath();

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(location -> !location.contains(TESTS))
          .importPackages("skep.shell", "skep.project", "skep.common");

  @Test
  void packages_have_no_cycles() {
    check(slices().matching("skep.(**)").should().beFreeOfCycles());
  }

  @Test
  void what_all_commands_share_knows_no_noun() {
    check(
        noClasses()
            .that()
            .resideInAnyPackage("skep.shell.kit", "skep.shell.format", "skep.shell.flags")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                "skep.shell.service",
                "skep.shell.node",
                "skep.shell.stack",
                "skep.shell.project",
                "skep.shell.swarm",
                "skep.shell.volume",
                "skep.shell.ingress",
                "skep.shell.context",
                "skep.shell.system",
                "skep.shell.bootstrap"));
  }

  @Test
  void work_on_projects_prints_only_through_its_caller() {
    check(
        noClasses()
            .that()
            .resideInAnyPackage("skep.project..", "skep.common..")
            .should(GeneralCodingRules.ACCESS_STANDARD_STREAMS));
  }

  /// Where two types share a name, one of them is a member type and written `Outer.Name`.
  @Test
  void a_simple_name_means_one_type_in_all_modules() throws IOException {
    var types = new TreeMap<String, Set<String>>();
    for (var file : sources()) {
      var text = Files.readString(file);
      var name = file.getFileName().toString().replace(".java", "");
      var declared = PACKAGE.matcher(text).results().findFirst().orElseThrow().group(1);
      types.computeIfAbsent(name, _ -> new TreeSet<>()).add(declared + "." + name);
      IMPORT
          .matcher(text)
          .results()
          .forEach(m -> types.computeIfAbsent(m.group(2), _ -> new TreeSet<>()).add(m.group(1)));
    }

    assertThat(types).hasSizeGreaterThan(500);
    assertThat(types.values().stream().filter(named -> named.size() > 1)).isEmpty();
  }

  static List<Path> sources() throws IOException {
    var found = new ArrayList<Path>();
    // Not the whole checkout: files in `target` come and go while tests run.
    try (var modules = Files.list(Path.of(".."))) {
      for (var root :
          modules
              .map(each -> each.resolve("src/main/java/skep"))
              .filter(Files::isDirectory)
              .toList()) {
        try (var files = Files.walk(root)) {
          files
              .filter(
                  file -> file.toString().endsWith(".java") && !file.endsWith("package-info.java"))
              .forEach(found::add);
        }
      }
    }
    return found;
  }

  @Test
  void a_library_stays_in_one_package() {
    onlyIn("picocli..", "skep.shell.kit");
    onlyIn("org.jline..", "skep.shell.prompt");
  }

  private static void onlyIn(String library, String home) {
    check(
        noClasses()
            .that()
            .resideOutsideOfPackage(home)
            .should()
            .dependOnClassesThat()
            .resideInAPackage(library));
  }

  private static void check(ArchRule rule) {
    rule.check(CLASSES);
  }
}
