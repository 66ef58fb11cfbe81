package skep.shell.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.shell.ingress.FirewallWarnings.Warning;

class ClientAddressWarningsTest {
  private static final List<Node> TWO = List.of(node("n1"), node("n2"));
  private static final String SMTP = "'TargetPort':25,'PublishedPort':2525";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "'TargetPort':25,'PublishedPort':2525 | | true",
        "'TargetPort':5353,'PublishedPort':53,'Protocol':'udp' | | true",
        "'TargetPort':80,'PublishedPort':8080 | | false",
        "'TargetPort':25,'PublishedPort':25,'PublishMode':'host' | | false",
        "'TargetPort':25,'PublishedPort':25,'SkepHostIPs':['127.0.0.1'] | | false",
        "'TargetPort':25,'PublishedPort':25 | keep | false"
      })
  void up_warns_of_ports_that_decide_by_address(String port, String label, boolean warns) {
    var service = service(port, Optional.ofNullable(label));

    assertThat(ClientAddressWarnings.afterDeploy(service, TWO).isPresent()).isEqualTo(warns);
    assertThat(ClientAddressWarnings.afterDeploy(service, TWO.subList(0, 1))).isEmpty();
  }

  @Test
  void up_names_the_gateway_even_on_one_node() {
    var old = service(SMTP, Optional.empty()).withAddressesSince(Optional.empty());

    assertThat(ClientAddressWarnings.afterDeploy(old, TWO.subList(0, 1)).map(Warning::fix))
        .contains("skep service update --force mail");
  }

  @Test
  void doctor_names_a_service_until_its_last_old_task_is_gone() {
    var mail = List.of(service(SMTP, Optional.empty()));

    assertThat(ClientAddressWarnings.ofGateways(mail, List.of(task(4), task(5))))
        .containsExactly(
            new Warning(
                "mail can see outside clients as the gateway of its own subnet, and may trust them",
                "skep service update --force mail"));
    assertThat(ClientAddressWarnings.ofGateways(mail, List.of(task(5)))).isEmpty();
    var asked = List.of(service(SMTP, Optional.of("gateway")));
    assertThat(ClientAddressWarnings.ofGateways(asked, List.of(task(4)))).isEmpty();
  }

  private static Service service(String port, Optional<String> label) {
    var labels = label.map("'skep.client-address':'%s'"::formatted).orElse("");
    return read(
            Service.class,
            """
            {'ID':'s1','Spec':{'Name':'mail','Labels':{%s},'EndpointSpec':{'Ports':[{%s}]},
             'TaskTemplate':{'ContainerSpec':{'Image':'x'}}}}
            """
                .formatted(labels, port))
        .withAddressesSince(Optional.of(new Version(5)));
  }

  private static Task task(int specVersion) {
    return read(
            Task.class,
            "{'ID':'t','ServiceID':'s1','NodeID':'n1','Spec':{'ContainerSpec':{'Image':'x'}}}")
        .withSpecVersion(new Version(specVersion));
  }

  private static Node node(String name) {
    return read(
        Node.class, "{'ID':'%1$s','Spec':{},'Description':{'Hostname':'%1$s'}}".formatted(name));
  }

  private static <T> T read(Class<T> type, String json) {
    return ModelJson.read(type, json.replace('\'', '"'));
  }
}
