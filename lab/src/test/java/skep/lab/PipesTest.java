package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// `run`, `exec`, `cp` and `forward` on a manager, for a task on a worker with a real Engine.
@Tag("lab")
@Tag("slow")
@SharedSwarm("worker")
final class PipesTest {
  private static Skep skep;

  @BeforeAll
  static void createService(Skep shared) {
    skep = shared;
    sh(
        """
        skep network create app
        skep service create -q --name web --network app --constraint node.role==worker \
          --stop-grace-period 1s --update-monitor 1ms %s
        head -c 5000000 /dev/urandom > random
        """
            .formatted(skep.image("nginx")));
  }

  private static String sh(String script) {
    var prefix = "set -e; mkdir -p /tmp/pipes; cd /tmp/pipes\n";
    return skep.host(1).exec(Duration.ofMinutes(2), "bash", "-c", prefix + script).ok();
  }

  @Test
  void run_prints_exact_bytes_and_passes_on_the_exit_code() {
    var printed =
        sh(
            """
            skep run web sh -c 'printf "\\377\\376\\200abc"; echo oops >&2; exit 7' > out 2> err || echo $?
            od -An -tx1 out; cat err
            skep run web /nosuch 2> err || test -s err && echo refused
            skep service ls --format '{{.Name}}'
            """);

    assertThat(printed).isEqualTo("7\n ff fe 80 61 62 63\noops\nrefused\nweb");
  }

  /// The writer is killed while it is blocked, so every buffer is full when the command exits.
  @Test
  void a_reader_that_pauses_loses_nothing() {
    var printed =
        sh(
            """
            fill='(i=0; while printf %4096s x; do i=$((i+1)); echo $i >&2; done) 2> /tmp/n &
              sleep 4; kill -9 $!; tail -n 1 /tmp/n >&2'
            for verb in exec run; do
              skep $verb web sh -c "$fill" 2> $verb.n | (head -c 4096; sleep 10; cat) | wc -c > $verb.c &
            done
            wait
            for verb in exec run; do
              test $(($(cat $verb.c) / 4096)) = $(tail -n 1 $verb.n) && echo all || cat $verb.c $verb.n
            done
            """);

    assertThat(printed).isEqualTo("all\nall");
  }

  @Test
  void exec_carries_exact_bytes_both_ways() {
    var printed =
        sh(
            """
            skep exec -i web cat < random | cmp - random
            skep run -T web cat < random | cmp - random
            skep exec -i web head -c 3 < random | wc -c
            skep exec web yes | head -n 1
            skep exec -t web tty | cut -c 1-9
            skep exec web /nosuch > /dev/null 2>&1 || echo failed
            """);

    assertThat(printed).isEqualTo("3\ny\n/dev/pts/\nfailed");
  }

  @Test
  void cp_copies_both_ways() {
    var printed =
        sh(
            """
            mkdir -p 'site/sub dir' back; cp random 'site/sub dir/ü+%'; ln -s /etc/passwd site/link
            echo 'echo ran' > site/tool; chmod 755 site/tool
            skep cp site web:/tmp/new
            skep cp site web:/tmp/new
            skep cp site/. web:/tmp/new
            skep exec web sh -c 'ls /tmp/new; /tmp/new/tool; ln -s /tmp/new/site /tmp/to-site'
            skep cp web:/tmp/new/site back
            diff -r --no-dereference site back/site
            skep cp site/tool web:/tmp/to-site/renamed
            skep cp -L web:/tmp/to-site followed; test -x followed/renamed
            skep cp web:/tmp/new/tool copy; cat copy
            skep cp web:/nosuch . 2>&1 || true
            ls -A . back | grep -c skep-cp || true
            """);

    assertThat(printed)
        .isEqualTo(
            "link\nsite\nsub dir\ntool\nran\necho ran\nerror: no such file or directory: web:/nosuch\n0");
  }

  @Test
  void cp_refuses_what_the_task_would_not_see() {
    var printed =
        sh(
            """
            skep service create -q --name mem --mount type=tmpfs,dst=/srv/mem --stop-grace-period 1s \
              --mount type=volume,dst=/srv/mem/disk --update-monitor 1ms %s > /dev/null
            skep exec mem sh -c 'echo x > /srv/mem/x; ln -s /srv /link'
            mkdir -p tree/mem; echo seen > tree/mem/f
            try() { skep cp "$@" 2>&1 | grep -o '[^ ]* is in the task' || echo "not refused: $*"; }
            try tree/mem/f mem:/dev/shm/f
            try tree/mem/f mem:/link/mem/f
            try tree/. mem:/link
            try mem:/srv/mem/x x
            try mem:/srv srv
            skep cp tree/mem/f mem:/srv/mem/disk/f; skep exec mem cat /srv/mem/disk/f
            skep service rm mem > /dev/null
            """
                .formatted(skep.image("nginx")));

    assertThat(printed)
        .isEqualTo("/dev is in the task\n" + "/srv/mem is in the task\n".repeat(4) + "seen");
  }

  @Test
  void forward_reaches_an_unpublished_port_and_follows_a_new_task() {
    var printed =
        sh(
            """
            skep forward web 18080:80 18081:81 > log 2>&1 & trap "kill $!" EXIT
            until test -s log; do sleep 0.2; done
            curl -fsS 127.0.0.1:18080 > first
            skep forward web 18080:80 2>&1 | head -n 1
            curl -fs 127.0.0.1:18081 || grep -c 'nothing accepts' log
            skep stop web > /dev/null 2>&1; skep start web > /dev/null 2>&1
            curl -fsS --retry 5 --retry-all-errors 127.0.0.1:18080 > second
            cmp -s first second || grep -c 'index page' second
            """);

    assertThat(printed).isEqualTo("error: local port 18080 is in use\n1\n1");
  }

  @Test
  void closing_the_terminal_hangs_up_its_shell_but_no_command_without_a_terminal() {
    var printed =
        sh(
            """
            runs() { skep exec web ps | grep -q "sleep $1"; }
            skep exec web sleep 8888 & plain=$!
            tmux -L pipes new-session -d 'skep exec -it web sh'
            until tmux -L pipes capture-pane -p | grep -q '#'; do sleep 0.2; done
            tmux -L pipes send-keys 'sleep 7777' Enter
            until runs 7777 && runs 8888; do sleep 0.2; done
            kill $plain
            tmux -L pipes kill-server
            while runs 7777; do sleep 0.2; done
            runs 8888 && echo stays
            """);

    assertThat(printed).isEqualTo("stays");
  }
}
