package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.shell.command.Command;
import skep.shell.line.LineSafety;

/// What read-only mode and the history learn from the real command table.
final class LineSafetyTest {
  private static final LineSafety SAFETY = new LineSafety(Commands.table());

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node ls",
        "service why web",
        "events --since 10m",
        "node wait m1",
        "changes",
        "stats",
        "doctor",
        "rehearse m1",
        "version",
        "compose -p shop ps",
        "stack diff -c a.yml shop",
        "context ls",
        "env ls",
        "ingress test 80",
        "bootstrap status",
        "help stop",
        "stop --help",
        "swarm recover --dry-run",
        "service rm --dry-run web",
        "node ls && service ls",
        "skep",
        "node ls --filter 'name=a|b'"
      })
  void these_lines_only_read(String line) {
    assertThat(SAFETY.isReading(line)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "stop status",
        "restart test",
        "run events ls",
        "start logs",
        "scale info=0",
        "down",
        "node ls && service rm web",
        "node ls; service rm web",
        "node ls & service rm web",
        "service rm web; node --help",
        "service exec web reboot --help",
        "exec web ls",
        "node ls | xargs skep node rm",
        "node ls > /etc/passwd",
        "!reboot status",
        "source ls",
        "swarm recover",
        "swarm recover --dry-run=false",
        "compose wait --down-project web",
        "service create nginx --dry-run",
        "service update --label-add --dry-run web",
        "skep docker rm ls",
        "node ls '"
      })
  void these_lines_may_change_something(String line) {
    assertThat(SAFETY.isReading(line)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "service update -d --env-add DB_PASS=hunter2 web",
        "service update --env-add=JWT=x web",
        "service create -e A=x nginx",
        "service create -eA=x nginx",
        "exec -ite A=x web sh",
        "run --env A=x web sh",
        "compose -p shop run -e A=x web",
        "compose build --build-arg A=x",
        "skep env set A=x",
        "node ls && service update --env-add A=x web",
        "servce update --env-add A=x web",
        "up -e A=x",
        "# service update --env-add A=x web",
        "node ls # A=x",
        "service update --env-ad A=x web",
        "service update --env-add 'A=x",
        "docker run -e A=x nginx",
        "!A=x make",
        "!printf hunter2 | skep secret create s1 -",
        "node ls | A=x sort",
        "exec web psql postgres://app:hunter2@db/app",
        "exec web redis-cli -u redis://:x@db",
        "alias x='service update --env-add A=x'",
        "exec web env DB_PASS=x ./migrate",
        "exec db mysql -px",
        "exec db -- mysql -px",
        "compose exec db redis-cli -a x",
        "--context prod exec db mysql -px",
        "run db sh -c 'mysqldump -px shop'",
        "run --entrypoint mysql db -px",
        "service create redis redis-server --requirepass x",
        "service update --args '--requirepass x' db",
        "service update --health-cmd 'mysqladmin ping -px' db",
        "exec web pay sk_live_4eC39HqLyjWDarjtT1zd",
        "!mysql '-px'",
        "node ls | sshpass -p x ssh m1",
        "swarm join --token x 10.0.0.1"
      })
  void these_lines_stay_out_of_the_history_file(String line) {
    assertThat(SAFETY.hasSecret(line)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "scale web=3",
        "node label m1 disk=ssd",
        "service ls --filter name=web | grep Down",
        "service update --env-rm A web",
        "service create --name web nginx",
        "secret create s1 file",
        "exec web curl http://db:8080/a@b",
        "!ls",
        "nod ls",
        "service ls -p shop",
        "mkdir -p x",
        "exec mongo mkdir -p x",
        "logs mongo -p shop",
        "scale auth=3 keycloak=2",
        "service inspect 8x7k2m4n6p8q0r2s4t6u8v0w1",
        "service update --secret-add db web",
        "stack deploy -c a.yml --with-registry-auth shop"
      })
  void these_lines_are_kept(String line) {
    assertThat(SAFETY.hasSecret(line)).isFalse();
  }

  @Test
  void every_flag_that_sets_a_variable_is_declared_secret() {
    for (var command : Commands.table().commands()) {
      assertThat(command.safety().secretFlags())
          .as(command.fullName())
          .containsAll(
              command.options().stream()
                  .map(Command.Option::name)
                  .filter(name -> name.matches("--(env|env-add|build-arg|token)"))
                  .toList());
    }
  }
}
