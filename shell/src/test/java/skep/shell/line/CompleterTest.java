package skep.shell.line;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.CommandsForTests;
import skep.shell.line.Completer.Candidate;
import skep.shell.line.Completer.Wanted;

class CompleterTest {
  private static final Names NAMES =
      new Names(
          Map.of(
              Names.Kind.NODE, names("m1", "leader", "n4", "worker"),
              Names.Kind.SERVICE, names("web", "3/3 nginx", "api", "5/6 api:42"),
              Names.Kind.TASK, names("web.1", "running on n4"),
              Names.Kind.NETWORK, names("app", "10.0.1.0/24, 2 services", "backend", "10.0.2.0/24"),
              Names.Kind.STACK, names("shop", "3 services, 5/5 tasks"),
              Names.Kind.ROUTE, names("app.test", "web", "app.test/api", "api"),
              Names.Kind.PORT, names("8080", "web ->80/tcp"),
              Names.Kind.NODE_LABEL, names("disk", "ssd"),
              Names.Kind.SERVICE_LABEL, names("team", "a")));

  private static SequencedMap<String, String> names(String... pairs) {
    var names = new LinkedHashMap<String, String>();
    for (int i = 0; i < pairs.length; i += 2) {
      names.put(pairs[i], pairs[i + 1]);
    }
    return names;
  }

  private final Completer completer =
      new Completer(
          CommandsForTests.table(),
          names("alias", "Show aliases", "watch", "Again", "use", "Another context"));

  private String values(String line) {
    return completer.complete(line, line.length(), NAMES).stream()
        .map(Candidate::value)
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          nod                                    | node
          help --a                               | --all
          al                                     | alias
          docker nod                             | node
          docker node prom                       | promote
          node inspect                           | inspect
          `node inspect `                        | self m1 n4
          `stack deploy -c stack.yml `           | shop
          `stack rm `                            | shop
          `node inspect m1 `                     | n4
          node rm n                              | n4
          `service rm `                          | web api
          `service rm web `                      | api
          service scale w                        | web=
          `network rm app `                      | backend
          `network inspect `                     | app backend
          `network create `                      | ``
          `route inspect `                       | app.test app.test/api
          route logs -f app.test/                | app.test/api
          network ls --filter name=a             | name=app
          service create --network a             | app
          service update --network-rm b          | backend
          node update --av                       | --availability
          `node update --availability `          | active pause drain
          node update --availability d           | drain
          node update --availability=d           | --availability=drain
          node update --label-rm d               | disk
          service update --label-rm t            | team
          `node ls -f `                          | id= label= membership= name= node.label= role=
          node ls --filter role=                 | role=manager role=worker
          node ls --filter name=m                | name=m1
          service ls --filter name=w             | name=web
          service ps web --filter node=n         | node=n4
          service create --constraint node.l     | node.labels.disk==
          service create --constraint node.hostname==m | node.hostname==m1
          service create nginx --na              | ``
          service create --na                    | --name
          ingress inspect 8                      | 8080
          `swarm join-token `                    | worker manager
          `completion `                          | bash zsh fish
          `help node pro`                        | promote
          watch service l                        | logs ls
          node ls > x                            | ``
          --vers                                 | --version
          nothing such                           | ``
          `swarm join --token `                  | ``
          """)
  void offers(String line, String expected) {
    assertThat(values(line)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "node ls | gr, gr, PROGRAM",
    "node ls | grep a|w, w, PROGRAM",
    "!l, l, PROGRAM",
    "!ls /e, /e, FILE",
    "node ls > o, o, FILE",
    "node ls | grep x /t, /t, FILE",
    "swarm unlock < k, k, FILE",
    "'swarm unlock < ', '', FILE",
    "node l, l, WORD",
  })
  void programs_and_files_are_completed_where_the_shell_reads_them(
      String line, String current, Wanted wanted) {
    var place = Completer.place(line, line.length());

    assertThat(place.current()).isEqualTo(current);
    assertThat(place.wanted()).isEqualTo(wanted);
    assertThat(place.start()).isEqualTo(line.length() - current.length());
  }

  @ParameterizedTest
  @CsvSource({
    "stack deploy -c, true",
    "stack deploy --compose-file, true",
    "stack deploy shop, false",
    "source, true"
  })
  void files_are_offered_where_a_command_reads_one(String words, boolean isFile) {
    var place = new Completer.Place(List.of(words.split(" ")), "", 0, Wanted.WORD);

    assertThat(completer.wantsFile(place)).isEqualTo(isFile);
  }

  @Test
  void each_name_has_its_description() {
    assertThat(completer.complete("service rm w", 12, NAMES))
        .containsExactly(Candidate.of("web", "3/3 nginx", "services"));
  }

  @Test
  void text_behind_the_cursor_does_not_count() {
    assertThat(completer.complete("node in web", 7, NAMES))
        .extracting(Candidate::value)
        .containsExactly("inspect");
  }

  @Test
  void words_cut_by_somebody_else_give_the_same() {
    assertThat(completer.complete(List.of("service", "rm"), "w", NAMES))
        .isEqualTo(completer.complete("service rm w", 12, NAMES));
  }

  @Test
  void flags_that_were_given_are_not_offered_again_unless_they_may_be() {
    assertThat(values("node ls --quiet --filter role=manager --"))
        .contains("--filter", "--format", "--help")
        .doesNotContain("--quiet");
  }

  @Test
  void an_alias_is_completed_like_the_words_that_it_stands_for() {
    var table = CommandsForTests.table();
    var habits = new LineWords(table);
    var own = new Completer(table, new LinkedHashMap<>(), habits);
    List.of("s=service", "slog=s logs", "sd=stack deploy -c").forEach(habits::alias);

    for (var line : List.of("slog w", "s logs w", "node ls; skep slog -f w")) {
      assertThat(own.complete(line, line.length(), NAMES))
          .isNotEmpty()
          .isEqualTo(own.complete("service logs w", 14, NAMES));
    }
    assertThat(own.complete("slo", 3, NAMES).getFirst().value()).isEqualTo("slog");
    assertThat(own.wantsFile(Completer.place("sd ", 3))).isTrue();
  }
}
