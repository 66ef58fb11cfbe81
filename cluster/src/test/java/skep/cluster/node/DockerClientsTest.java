package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.cluster.Programs.isOnPath;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.ContainerSpec;
import com.github.dockerjava.api.model.EndpointSpec;
import com.github.dockerjava.api.model.PortConfig;
import com.github.dockerjava.api.model.PortConfigProtocol;
import com.github.dockerjava.api.model.ServiceModeConfig;
import com.github.dockerjava.api.model.ServiceReplicatedModeOptions;
import com.github.dockerjava.api.model.ServiceSpec;
import com.github.dockerjava.api.model.SwarmSpec;
import com.github.dockerjava.api.model.TaskSpec;
import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import com.github.dockerjava.zerodep.ZerodepDockerHttpClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;
import skep.client.ApiClient;
import skep.cluster.Programs;
import skep.cluster.StackFile;
import skep.common.SystemApi;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.model.ModelJson;
import skep.model.Service;
import skep.protocol.StackDocument.StackChanges;
import skep.text.JsonText;

/// Docker's own clients against daemons in this process: the docker program, the Python library and
/// docker-java form a swarm each and change services in it. A client that is not installed is
/// skipped.
@Tag("lab")
final class DockerClientsTest {
  private static final String PYTHON = "/usr/bin/python3";

  private final List<Daemon> daemons = new ArrayList<>();

  @TempDir private Path directory;

  @AfterEach
  void stop() throws Exception {
    EmbeddedNodes.closeAll(daemons);
  }

  /// A daemon in no swarm.
  private URI start(String name) throws IOException {
    var socket = directory.resolve(name + ".sock");
    daemons.add(new Daemon(EmbeddedNodes.settings(directory.resolve(name), socket, name)));
    return URI.create("unix://" + socket);
  }

  private static Service service(URI daemon, String name) {
    return ModelJson.read(
        Service.class, ApiClient.unix(Path.of(daemon.getPath())).get("/services/" + name).body());
  }

  /// What the command prints; it must succeed.
  private String run(URI daemon, String... command) {
    var variables = Map.of("DOCKER_CONFIG", directory.toString(), "DOCKER_HOST", daemon.toString());
    return Programs.output(Subprocess.of(command).environment(variables));
  }

  private String docker(URI daemon, String arguments) {
    return run(daemon, ("docker " + arguments).split(" ", -1));
  }

  @Test
  void the_docker_program_forms_a_swarm_and_runs_services() throws Exception {
    assumeTrue(isOnPath("docker"), "no docker program on the PATH");
    var manager = start("alpha");
    var worker = start("beta");
    var address = Demo.address();

    assertThat(
            docker(
                manager,
                "swarm init --data-path-port 7789 --listen-addr %1$s --advertise-addr %1$s"
                    .formatted(address)))
        .contains("docker swarm join --token SKEPTKN-");
    assertThat(docker(manager, "info --format {{.Swarm.Cluster.DataPathPort}}"))
        .isEqualTo("7789\n");
    var token = docker(manager, "swarm join-token -q worker").strip();
    assertThat(docker(worker, "swarm join --token " + token + " " + address))
        .isEqualTo("This node joined a swarm as a worker.\n");

    assertThat(docker(manager, "service create --update-monitor 1ms nginx")).contains("converged");
    docker(manager, "service create --name web --replicas 3 --update-monitor 1ms nginx");
    assertThat(docker(manager, "service scale web=4")).contains("web scaled to 4", "converged");
    docker(manager, "service update --env-add A=b --label-add tier=front web");
    assertThat(docker(manager, "service ls --format {{.Name}}:{{.Replicas}} -f name=web"))
        .isEqualTo("web:4/4\n");
    assertThat(docker(manager, "service inspect --format {{.Spec.Labels}} web"))
        .isEqualTo("map[tier:front]\n");
    assertThat(docker(manager, "service ps -q -f desired-state=running web")).hasLineCount(4);
    var job = "--name job --mode replicated-job --replicas 3 --max-concurrent 2 hello-world";
    assertThat(docker(manager, "service create " + job)).contains("job complete");
    assertThat(docker(manager, "service ls --format {{.Replicas}} -f mode=replicated-job"))
        .isEqualTo("0/2 (3/3 completed)\n");
    docker(manager, "network create -d overlay --attachable app");
    docker(manager, "network create -d overlay --subnet 10.99.0.0/24 other");
    assertThat(docker(manager, "network ls --format {{.Name}}:{{.Driver}}:{{.Scope}}").lines())
        .contains("ingress:overlay:swarm", "app:overlay:swarm", "other:overlay:swarm");
    assertThat(docker(manager, "network inspect --format {{.Attachable}}{{.IPAM.Config}} other"))
        .contains("false[{10.99.0.0/24", "10.99.0.1");
    docker(manager, "service create -d --name api --network app --endpoint-mode dnsrr nginx");
    assertThat(docker(manager, "network prune -f")).contains("other").doesNotContain("app");
    docker(manager, "node update --label-add disk=ssd --availability drain beta");
    assertThat(docker(manager, "node inspect --format {{.Spec}} beta"))
        .isEqualTo("{{ map[disk:ssd]} worker drain}\n");

    assertThat(run(manager, "sh", "-c", "! docker node rm beta"))
        .containsPattern("rpc error: code = FailedPrecondition desc = node \\w+ is not down");
    var last =
        SystemApi.changes("", Optional.empty(), 0)
            .from(ApiClient.unix(Path.of(manager.getPath())))
            .entries()
            .reversed()
            .stream()
            .filter(entry -> entry.author().isPresent())
            .findFirst()
            .orElseThrow();
    assertThat(last.details()).contains("Availability: active -> drain");
    assertThat(last.author().orElseThrow().user()).isEqualTo(System.getProperty("user.name"));
  }

  /// The version of its config that a service has.
  private static String versionOf(URI daemon, String service) {
    var container = service(daemon, service).spec().taskTemplate().containerSpec();
    return container.configs().getFirst().versionId();
  }

  @Test
  void the_docker_program_deploys_stacks_and_new_data_under_the_same_name() throws Exception {
    assumeTrue(isOnPath("docker"), "no docker program on the PATH");
    var daemon = start("alpha");
    docker(daemon, "swarm init --listen-addr %1$s --advertise-addr %1$s".formatted(Demo.address()));
    var file = directory.resolve("stack.yml");
    Files.writeString(
        file,
        """
        version: "3.8"
        services: {web: {image: nginx, configs: [site], secrets: [pw]}}
        configs: {site: {file: ./site, template_driver: golang}}
        secrets: {pw: {file: ./pw}}
        """);
    Files.writeString(directory.resolve("pw"), "hunter2");
    var deploy = "stack deploy --resolve-image never -c " + file + " shop";

    Files.writeString(directory.resolve("site"), "one {{.Task.Slot}}");
    docker(daemon, deploy);
    docker(daemon, "service create -d --name other --config shop_site nginx");
    var first = versionOf(daemon, "shop_web");
    docker(daemon, deploy);
    assertThat(versionOf(daemon, "shop_web")).as("the same files").isEqualTo(first);

    Files.writeString(directory.resolve("site"), "two");
    docker(daemon, deploy);
    docker(daemon, "service scale -d other=2");
    assertThat(versionOf(daemon, "shop_web")).isNotEqualTo(first);
    assertThat(versionOf(daemon, "other")).as("not of the stack").isEqualTo(first);

    docker(daemon, "service rollback -d shop_web");
    assertThat(versionOf(daemon, "shop_web")).isEqualTo(first);
    docker(daemon, "service rm other");
    assertThat(docker(daemon, "stack rm shop")).contains("Removing config shop_site");
    assertThat(docker(daemon, "config ls -q") + docker(daemon, "secret ls -q")).isEmpty();

    assertThatWhatDockerDeploysIsNoChangeForSkep(daemon);
  }

  private void assertThatWhatDockerDeploysIsNoChangeForSkep(URI daemon) throws Exception {
    var yaml =
        """
        services:
          plain: {image: nginx}
          zeros:
            image: nginx
            environment: {NOTHING: ""}
            labels: [empty]
            init: false
            stop_grace_period: 0s
            healthcheck: {test: "true", interval: 0s, start_period: 0s, retries: 0}
            deploy:
              restart_policy: {delay: 0s, window: 0s, max_attempts: 0}
              update_config: {parallelism: 0, delay: 0s, monitor: 0s}
        """;
    var file = Files.writeString(directory.resolve("stack.yml"), yaml);
    docker(daemon, "stack deploy --resolve-image never -c " + file + " shop");

    assertThat(differences(daemon, yaml)).isEmpty();
    assertThat(differences(daemon, yaml.replace("stop_grace_period", "#").replace("labels", "#")))
        .containsExactly("Labels.empty: \"\" -> none", "StopGracePeriod: 0 -> none");
  }

  /// What `skep stack diff` finds.
  private static List<String> differences(URI daemon, String yaml) throws Exception {
    var document =
        JsonText.write(StackSpecs.read("shop", ProjectOptions.of(StackFile.of(yaml))).toValue());
    var response =
        ApiClient.unix(Path.of(daemon.getPath()))
            .post("/skep/stacks/shop?dryRun=1", document, "diff");
    return ModelJson.read(StackChanges.class, response.body()).changes().stream()
        .flatMap(change -> change.details().stream())
        .toList();
  }

  @Test
  void the_python_library_scales_from_three_to_four() throws Exception {
    assumeTrue(
        Subprocess.of(PYTHON, "-c", "import docker").noTimeout().run().isOk(), "no python3-docker");
    var daemon = start("alpha");

    var script =
        """
        import docker, sys
        client = docker.from_env()
        client.swarm.init(advertise_addr=sys.argv[1], listen_addr=sys.argv[1],
                          autolock_managers=True)
        three = docker.types.ServiceMode('replicated', 3)
        client.services.create('nginx:1', name='web', mode=three, env=['A=b'])
        client.services.get('web').scale(4)
        print(client.services.get('web').attrs['Spec']['Mode']['Replicated']['Replicas'])
        client.services.get('web').update(image='nginx:2')
        client.swarm.update(rotate_worker_token=True)
        node = client.nodes.list()[0]
        node.update({'Availability': 'pause'})
        print(client.nodes.list()[0].attrs['Spec']['Role'])
        print(client.swarm.get_unlock_key()['UnlockKey'][:8])
        """;

    assertThat(run(daemon, PYTHON, "-c", script, Demo.address()))
        .isEqualTo("4\nmanager\nSKEPKEY-\n");
    var spec = service(daemon, "web").spec();
    assertThat(spec.mode().replicas()).isEqualTo(4);
    assertThat(spec.taskTemplate().containerSpec().image()).isEqualTo("nginx:2");
  }

  private static DockerClient dockerJava(URI daemon) {
    return DockerClientImpl.getInstance(
        DefaultDockerClientConfig.createDefaultConfigBuilder()
            .withDockerHost(daemon.toString())
            .build(),
        new ZerodepDockerHttpClient.Builder().dockerHost(daemon).build());
  }

  @Test
  void docker_java_creates_and_updates_a_service() throws Exception {
    var daemon = start("alpha");
    var address = Demo.address();
    try (var client = dockerJava(daemon)) {
      client
          .initializeSwarmCmd(new SwarmSpec())
          .withListenAddr(address)
          .withAdvertiseAddr(address)
          .exec();
      var template = new TaskSpec().withContainerSpec(new ContainerSpec().withImage("nginx"));
      var port =
          new PortConfig()
              .withProtocol(PortConfigProtocol.TCP)
              .withTargetPort(80)
              .withPublishedPort(8080);
      var spec =
          new ServiceSpec()
              .withName("web")
              .withTaskTemplate(template)
              .withMode(replicated(3))
              .withEndpointSpec(new EndpointSpec().withPorts(List.of(port)));
      var id = client.createServiceCmd(spec).exec().getId();
      var created = client.inspectServiceCmd(id).exec();

      client
          .updateServiceCmd(id, spec.withMode(replicated(4)))
          .withVersion(Objects.requireNonNull(created.getVersion()).getIndex())
          .exec();

      assertThat(created.getEndpoint()).isNotNull();
      assertThat(client.listServicesCmd().exec()).hasSize(1);
      assertThat(client.listSwarmNodesCmd().exec()).hasSize(1);
      assertThat(client.inspectSwarmCmd().exec().getJoinTokens()).isNotNull();
      assertThat(client.listTasksCmd().withServiceFilter("web").exec()).hasSize(4);
    }
    assertThat(service(daemon, "web").spec().mode().replicas()).isEqualTo(4);
  }

  private static ServiceModeConfig replicated(int replicas) {
    return new ServiceModeConfig()
        .withReplicated(new ServiceReplicatedModeOptions().withReplicas(replicas));
  }
}
