package skep.cluster.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.testing.Seeds;
import skep.core.rehearse.Outage;
import skep.core.rehearse.Rehearser;
import skep.core.rehearse.StateCopy;
import skep.core.rehearse.StateCopy.CopyHeader;
import skep.core.requests.ControlRequest;
import skep.model.ModelJson;
import skep.model.Node.Availability;
import skep.model.ServiceSpec;
import skep.protocol.model.RehearsalReport.FailureVerdict;

/// Each seed makes a swarm, rehearses a failure or a drain, and then lets it happen in the
/// simulation. The facts are the containers and disks of the simulated Engines. `-Dskep.seed=N`
/// runs one seed.
class RehearsalAgreementTest {
  /// Longer than a slow pull for each level of dependencies.
  private static final Duration SETTLE = Duration.ofMinutes(2);

  @Test
  void some_seeds_agree() {
    agreeing(4);
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void two_hundred_seeds_agree() {
    var verdicts = agreeing(200);
    var reasons =
        verdicts.stream()
            .flatMap(verdict -> verdict.services().stream())
            .map(service -> service.reason())
            .collect(joining("\n"));
    assertThat(reasons)
        .contains("quorum", "volume", "constraints", "resources", "max replicas", "restart policy");
    assertThat(verdicts)
        .as("verdicts that give a range")
        .filteredOn(verdict -> verdict.services().stream().anyMatch(s -> s.atBest() > s.running()))
        .hasSizeBetween(1, 10);
    assertThat(verdicts).anyMatch(verdict -> verdict.services().isEmpty());
  }

  private static List<FailureVerdict> agreeing(int seeds) {
    var failures = Collections.synchronizedList(new ArrayList<String>());
    var verdicts = Collections.synchronizedList(new ArrayList<FailureVerdict>());
    Seeds.from(1, seeds)
        .parallel()
        .forEach(seed -> {
          try {
            verdicts.add(new Trial(seed).run());
          } catch (AssertionError e) {
            failures.add("seed " + seed + ": " + e.getMessage());
          }
        });
    assertThat(failures).isEmpty();
    return verdicts;
  }

  private static final class Trial {
    private final SimScheduler world;
    private final Random random;
    private final SimCluster cluster;
    private int requests;

    Trial(long seed) {
      world = new SimScheduler(seed);
      random = world.random("rehearsal");
      cluster = new SimCluster(world, 4 + random.nextInt(4));
      cluster.group().loseNoResponses();
    }

    FailureVerdict run() {
      world.runFor(Duration.ofSeconds(5));
      for (var node : cluster.committed().nodes().values()) {
        var labels = new TreeMap<>(Map.of("zone", "z" + random.nextInt(3)));
        ask(
            new ControlRequest.UpdateNode(
                node.id(), node.version().index(), node.spec().withLabels(labels), false));
      }
      for (int i = 3 + random.nextInt(8); i > 0; i--) {
        ask(new ControlRequest.CreateService(service("s" + i)));
      }
      world.runFor(SETTLE);

      var copy = copy();
      var outage = outage(copy);
      var verdict = new Rehearser(copy).verdict(outage);
      var before = containers();
      happen(outage);
      world.runFor(SETTLE);

      assertThat(cluster.group().leader().isPresent()).isEqualTo(verdict.quorumHolds());
      var fact = shortages(before, containers());
      var forecast = new TreeMap<String, List<Long>>();
      for (var service : verdict.services()) {
        long has = containers().getOrDefault(service.name(), 0L);
        assertThat(has).as("%s", verdict).isBetween(service.running(), service.atBest());
        if (has < service.before()) {
          forecast.put(service.name(), List.of(service.before(), has));
        }
      }
      assertThat(forecast).as("%s", verdict).isEqualTo(fact);
      var lost = new TreeSet<String>();
      verdict.volumes().forEach(volume -> lost.add(volume.name()));
      verdict.perNodeVolumes().forEach(data -> lost.add(data.source()));
      assertThat(lost).as("%s", verdict).isEqualTo(volumesOfDeadHosts());
      return verdict;
    }

    private ServiceSpec service(String name) {
      int kind = random.nextInt(12);
      var mode =
          kind == 0
              ? "'Global':{}"
              : "'Replicated':{'Replicas':%d}".formatted(kind < 4 ? 1 : 1 + random.nextInt(5));
      var volume = kind == 1 || kind == 4 ? name : kind == 5 ? name + "-{{.Task.Slot}}" : "";
      var json =
          """
          {'Name':'%s','Labels':{'com.docker.stack.namespace':'%s'},'Mode':{%s},'SkepDependsOn':{%s},
           'TaskTemplate':{'ContainerSpec':{'Image':'%s','Env':['A=b'],'Mounts':[%s]},
             'Placement':{'MaxReplicas':%d,'Constraints':[%s]},
             'RestartPolicy':{'Condition':'%s'},
             'Resources':{'Reservations':{'MemoryBytes':%d}}}}
          """
              .formatted(
                  name,
                  kind < 4 ? "stack" : name,
                  mode,
                  kind == 2 ? dependency() : "",
                  kind == 6 && random.nextBoolean() ? "missing" : "web",
                  volume.isEmpty() ? "" : "{'Source':'%s','Target':'/data'}".formatted(volume),
                  kind > 0 && random.nextInt(4) == 0 ? 1 : 0,
                  random.nextInt(3) == 0 ? "'node.labels.zone==z" + random.nextInt(3) + "'" : "",
                  kind == 7 ? "none" : "any",
                  kind > 7 ? (1L + random.nextInt(4)) << 30 : 0);
      return ModelJson.read(ServiceSpec.class, json.replace('\'', '"'));
    }

    private String dependency() {
      return cluster.committed().services().values().stream()
          .filter(service -> service.stack().equals("stack"))
          .findFirst()
          .map(service -> "'%s':'service_healthy'".formatted(service.name()))
          .orElse("");
    }

    private void ask(ControlRequest request) {
      var response = cluster.submit("request " + ++requests, request).orElseThrow();
      world.runUntil(response::isDone, Duration.ofSeconds(10));
      assertThat(response).isCompleted();
    }

    private StateCopy copy() {
      var state = cluster.committed();
      var managers =
          state.nodes().values().stream()
              .filter(node -> node.managerStatus().isPresent())
              .map(node -> node.id())
              .toList();
      var header = CopyHeader.of(state, world.now(), managers.size(), managers);
      return StateCopy.read(
          StateCopy.export(header, state).collect(joining(",", "[", "]")).getBytes(UTF_8));
    }

    private Outage outage(StateCopy copy) {
      int kind = random.nextInt(6);
      var labels = Outage.labels(copy.state());
      var some =
          kind == 0 && !labels.isEmpty()
              ? labels
              : kind < 3 ? Outage.pairs(copy.state()) : Outage.hosts(copy.state());
      var outage = some.get(random.nextInt(some.size()));
      return new Outage(outage.nodes(), outage.label(), kind == 5);
    }

    private void happen(Outage outage) {
      for (var node : outage.nodes()) {
        if (outage.isDrain()) {
          var drained = node.spec().withAvailability(Availability.DRAIN);
          ask(new ControlRequest.UpdateNode(node.id(), node.version().index(), drained, false));
        } else {
          cluster.hosts().values().stream()
              .filter(host -> host.name.equals(node.name()))
              .forEach(host -> host.die(true));
        }
      }
    }

    /// Running containers by service.
    private SortedMap<String, Long> containers() {
      var counts = new TreeMap<String, Long>();
      for (var host : cluster.hosts().values()) {
        host.engine.forEachRunning((_, container) ->
            counts.merge(
                cluster.committed().task(container.taskId()).orElseThrow().serviceName(),
                1L,
                Long::sum));
      }
      return counts;
    }

    /// Containers before and after, of the services that have fewer; global ones only if none.
    private SortedMap<String, List<Long>> shortages(
        SortedMap<String, Long> before, SortedMap<String, Long> after) {
      var shortages = new TreeMap<String, List<Long>>();
      for (var service : cluster.committed().services().values()) {
        long had = before.getOrDefault(service.name(), 0L);
        long has = after.getOrDefault(service.name(), 0L);
        if (has < had && (has == 0 || service.spec().mode().isReplicated())) {
          shortages.put(service.name(), List.of(had, has));
        }
      }
      return shortages;
    }

    private SortedSet<String> volumesOfDeadHosts() {
      var names = new TreeSet<String>();
      cluster.hosts().values().stream()
          .filter(host -> !host.isRunning())
          .forEach(host -> names.addAll(host.engine.disk.keySet()));
      return names;
    }
  }
}
