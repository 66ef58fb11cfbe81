package skep.lab;

import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The commands of the plugin that a real Engine answers, and the labels that it has.
@Tag("lab")
@Tag("slow")
final class ComposeEngineCallsTest {
  private static final String PROJECT =
      """
      mkdir -p /srv/calls && cd /srv/calls || exit
      cat >compose.yaml <<END
      services:
        web:
          image: $IMAGE
          init: true
          entrypoint: [sh, -c, "echo made >/made; until [ -e /end ]; do echo tick; sleep 1; done; exit 7"]
          restart: "no"
        built: {image: "$IMAGE:pushed", build: ., profiles: [other]}
      END
      """;

  /// A pattern for the output, and a command.
  private static final String LINES =
      """
      .* | docker compose up -d
      1 False /srv/calls /srv/calls/compose.yaml | docker ps --format "$(for l in container-number oneoff project.working_dir project.config_files; do printf '{{.Label "com.docker.compose.%s"}} ' $l; done)"
      same | [ "sha256:$(docker compose images -q)" = "$(docker inspect -f '{{.Image}}' $(docker compose ps -q))" ] && echo same
      CONTAINER .* linux/.* ago | docker compose images
      SERVICE +# +UID .*web +1 +root .* | docker compose top
      .*web.* | docker compose stats --no-stream --format '{{.Name}}'
      made | docker compose export -o web.tar web && tar xOf web.tar made
      made | docker compose commit web mine:1 >&2 && docker run --rm --network none --entrypoint cat mine:1 /made
      .*pushed: digest.* | docker tag mine:1 $IMAGE:pushed && docker compose push built
      .*"action":"start".*"service":"web".* | docker compose events --json --since 10m --until 0s web
      tick.*attach 7.*wait 7 | docker compose wait --down-project web >waited & (sleep 8; docker exec $(docker compose ps -q) touch /end) & docker compose attach --no-stdin web; echo attach $?; wait %1; echo wait $?
      | docker compose ps -aq
      ran 5 ran 5 same | echo "services: {once: {image: $IMAGE, restart: 'no', entrypoint: [sh, -c, 'echo ran; exit 5']}}" >once.yaml; export COMPOSE_FILE=once.yaml; for n in 1 2; do docker compose up --no-log-prefix --exit-code-from once; echo $?; docker compose ps -aq >id$n; done | grep -xE 'ran|[0-9]+' | tr '\\n' ' '; cmp id1 id2 && echo same
      """;

  @Test
  void the_engine_answers_for_a_project_in_place() {
    var skep = Skep.onNewHosts(1);
    try {
      skep.form();
      skep.ok(1, "compose", "install", "--system");
      var prelude = "IMAGE=%s\n%s".formatted(skep.image("nginx"), PROJECT);
      var softly = new SoftAssertions();
      for (var line : LINES.lines().toList()) {
        var parts = line.split("\\| ", 2);
        var result = skep.host(1).exec("bash", "-c", prelude + parts[1]);
        softly
            .assertThat(result.stdout().strip() + "=" + result.exit())
            .as("%s%n%s", parts[1], result.stderr())
            .matches("(?s)" + parts[0].strip() + "=0");
      }
      softly.assertAll();
    } finally {
      Skep.scrap(skep.lab());
    }
  }
}
