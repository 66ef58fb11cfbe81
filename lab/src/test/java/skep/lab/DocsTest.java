package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The examples under docs/, typed as they stand there on a real host.
@Tag("lab")
final class DocsTest {
  /// Commands that need other hosts. `BootstrapTest`, `TutorialTest` and `EncryptionTest` run them
  /// with the lab's addresses.
  private static final Pattern FOR_OTHER_HOSTS =
      Pattern.compile("skep (bootstrap|swarm (init|join|update --encrypt)).*");

  /// Pages that need a deployed project. `GuideTest`, `TeamTest`, `NightTest`, `MaintenanceTest`,
  /// `WebApplicationPageTest` and `RepositoryRecipesTest` cover their commands.
  private static final List<String> WITH_PROJECT =
      List.of(
          "guide.md",
          "runbooks.md",
          "team.md",
          "stats.md",
          "restic.md",
          "maintenance.md",
          "web-application.md");

  /// What the reader of a page has already.
  private static final Map<String, String> GIVEN =
      Map.of(
          "deploy/stacks.md",
          "echo 'services: {web: {image: nginx}}' | tee stack.yml a.yml b.yml",
          "deploy/secrets.md",
          "echo new >site.conf; echo old | skep config create site -",
          "deploy/images.md",
          "docker tag nginx app:1",
          "network/route-access.md",
          "skep service create --name admin nginx",
          "start/traefik.md",
          """
          mkdir -p traefik/rules
          echo 'http: {middlewares: {lan: {ipAllowList: {sourceRange: [10.0.0.0/8]}}}}' >traefik/rules/a.yml
          """,
          "network/networks.md",
          "docker run -d --name old-database postgres",
          "network/routes.md",
          "skep service create --name api nginx");

  @Test
  void every_example_works() throws IOException {
    var skep = Skep.onFreshHosts(1);
    skep.form();
    skep.shell(
            1, "docker tag %1$s nginx && docker tag %1$s postgres".formatted(skep.image("nginx")))
        .ok();
    var typed = new ArrayList<String>();
    for (var page : pages()) {
      var name = Path.of("../docs").relativize(page).toString();
      skep.shell(1, "cd /tmp; " + GIVEN.getOrDefault(name, "")).ok();
      for (var command : commands(page)) {
        var result = skep.shell(1, "cd /tmp; " + command.replace("IMAGE", "nginx"));
        if (command.contains("--webhook https://hooks.example.com")) {
          // Nobody receives the example's first notice.
          assertThat(result.stderr()).contains("does not get its notices");
        } else {
          assertThat(result.exit()).as("%s: %s%n%s", page, command, result).isZero();
        }
        typed.add(command);
      }
      skep.shell(1, "skep service ls -q | xargs -r skep service rm").ok();
    }
    assertThat(typed).hasSizeGreaterThan(15);
  }

  private static List<Path> pages() throws IOException {
    try (var files = Files.walk(Path.of("../docs"))) {
      return files
          .filter(file -> file.toString().endsWith(".md") && !file.startsWith("../docs/design"))
          .filter(file -> WITH_PROJECT.stream().noneMatch(file::endsWith))
          .sorted()
          .toList();
    }
  }

  /// The lines of code blocks that call skep.
  private static List<String> commands(Path page) throws IOException {
    var commands = new ArrayList<String>();
    boolean isCode = false;
    int indent = 0;
    for (var line : Files.readAllLines(page)) {
      if (line.strip().startsWith("```")) {
        isCode = !isCode;
        indent = line.indexOf('`');
      }
      var command = line.replaceFirst("^ {%d}(\\$ )?".formatted(indent), "");
      if (isCode && command.startsWith("skep ") && !FOR_OTHER_HOSTS.matcher(command).matches()) {
        commands.add(command);
      }
    }
    return commands;
  }
}
