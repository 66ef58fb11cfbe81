package skep.lab;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import skep.lab.GeneratedProject.Step;

/// Takes a generated project through its steps with Docker Compose or with skep, and tells what its
/// containers see. Not thread-safe.
final class ProjectRunner {
  enum Tool {
    COMPOSE("docker compose", "com.docker.compose.project"),
    SKEP("skep", "com.docker.stack.namespace");

    private final String program;
    private final String label;

    Tool(String program, String label) {
      this.program = program;
      this.label = label;
    }
  }

  /// One line of the probe, or the outcome of a step's command.
  ///
  /// @param service empty for the project as a whole
  record Fact(String service, String text) {
    @Override
    public String toString() {
      return service + ": " + text;
    }
  }

  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String HOSTNAME = "hostname ";

  private final Tool tool;
  private final Skep lab;
  private final List<Integer> hosts;
  private final GeneratedProject project;
  private final Set<Fact> earlierHostnames = new HashSet<>();
  private Result outcome = new Result(0, "", "");

  /// @param hosts their numbers; the first has the project's directory
  ProjectRunner(Tool tool, Skep lab, List<Integer> hosts, GeneratedProject project) {
    this.tool = tool;
    this.lab = lab;
    this.hosts = List.copyOf(hosts);
    this.project = project;
  }

  /// What the last step's command printed.
  String output() {
    return outcome.stdout() + outcome.stderr();
  }

  void run(Step step) {
    if (step == Step.FIRST_UP) {
      lab.shell(hosts.getFirst(), "mkdir /srv/" + project.name()).ok();
      inProject("cp -a /srv/probe .\n" + GeneratedProject.FILES).ok();
    }
    inProject("cat >compose.yaml <<'END'\n" + project.file() + "END").ok();
    // Without its name, skep would take the project for the previous seed's, renamed.
    var up = tool == Tool.SKEP ? "skep up -d -p " + project.name() : "docker compose up -d";
    outcome =
        switch (step) {
          case FIRST_UP, UP_AGAIN, CHANGE_APP, CHANGE_DB, FAIL, REPAIR -> inProject(up);
          case DOWN_AND_UP -> inProject(tool.program + " down; " + up);
          case RESTART ->
              inProject(
                  tool == Tool.SKEP
                      ? "skep restart %s_db".formatted(project.name())
                      : "docker compose restart db");
          case REBOOT -> {
            hosts.parallelStream().forEach(this::reboot);
            yield new Result(0, "", "");
          }
        };
    if (tool == Tool.COMPOSE && step != Step.FAIL) {
      rejoinSharedNetworks();
    }
  }

  /// Sorted. Generated host names differ between the tools, so only their change is a fact.
  List<Fact> facts() {
    var facts = new ArrayList<>(List.of(new Fact("", "exit code " + outcome.exit())));
    for (var host : hosts) {
      var seen = inContainers(host, "/probe/probe " + GeneratedProject.NAMES);
      seen.forEach(fact -> facts.add(isGeneratedHostname(fact) ? hostnameChange(fact) : fact));
      if (project.publishes() && seen.stream().anyMatch(fact -> fact.service().equals("app"))) {
        facts.add(new Fact("app", "address of a client " + clientSeenOn(host)));
      }
    }
    return facts.stream().sorted(Comparator.comparing(Fact::toString)).toList();
  }

  /// Ends a step: what the next probe finds of the marks has survived the next step.
  void mark(Step step) {
    earlierHostnames.clear();
    // Not all of Compose's containers run after a failure, so the earlier marks stay.
    var mark = step == Step.FAIL ? "" : step.name();
    for (var host : hosts) {
      earlierHostnames.addAll(
          inContainers(host, "sh -c '/probe/mark %s; echo hostname $(hostname)'".formatted(mark)));
    }
  }

  void remove() {
    inProject(tool.program + " down");
  }

  private static boolean isGeneratedHostname(Fact fact) {
    return fact.text().startsWith(HOSTNAME) && !fact.text().endsWith("-host");
  }

  private Fact hostnameChange(Fact fact) {
    return new Fact(fact.service(), HOSTNAME + (earlierHostnames.contains(fact) ? "kept" : "new"));
  }

  private String clientSeenOn(int host) {
    var url = "http://%s:%d/cgi-bin/ask?client".formatted(lab.host(host).address(), project.port());
    return Result.of(LIMIT, List.of("curl", "-s", "-m", "4", "--noproxy", "*", url))
        .stdout()
        .strip();
  }

  /// The lines that a command prints in each running container of the project.
  private List<Fact> inContainers(int host, String command) {
    var script =
        """
        for id in $(docker ps -q --filter label=%s=%s); do
          docker exec $id sh -c '"$@" | sed "s/^/$SERVICE /"' sh %s >/tmp/seen.$id &
        done
        wait
        cat /tmp/seen.*; rm -f /tmp/seen.*
        """
            .formatted(tool.label, project.name(), command);
    return lab.host(host)
        .exec(LIMIT, "sh", "-c", script)
        .stdout()
        .lines()
        .map(line -> line.split(" ", 2))
        .filter(words -> words.length == 2)
        .map(words -> new Fact(words[0], words[1].strip()))
        .toList();
  }

  private void reboot(int number) {
    var host = lab.host(number);
    host.sync();
    host.kill();
    host.start();
    if (tool == Tool.SKEP) {
      lab.startDaemon(number);
    }
  }

  /// Compose leaves a container without its shared network when the network's owner starts after
  /// it: through `restart: true`, or at boot (moby/moby#50326). skep keeps the two together.
  private void rejoinSharedNetworks() {
    var script =
        """
        for id in $(docker ps -aq --filter label=%s=%s); do
          mode=$(docker inspect -f '{{.HostConfig.NetworkMode}}' $id)
          case $mode in container:*) ;; *) continue ;; esac
          started() { date +%%s%%N -d "$(docker inspect -f '{{.State.StartedAt}}' $1)"; }
          owner=$(docker ps -q --filter id=${mode#*:})
          if [ -n "$owner" ] && [ $(started $owner) -gt $(started $id) ]; then docker restart $id; fi
        done
        """
            .formatted(tool.label, project.name());
    inProject(script).ok();
  }

  private Result inProject(String script) {
    return lab.host(hosts.getFirst())
        .exec(LIMIT, "sh", "-ec", "cd /srv/%s\n%s".formatted(project.name(), script));
  }
}
