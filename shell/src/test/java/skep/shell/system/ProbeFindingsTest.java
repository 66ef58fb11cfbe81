package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.Node;
import skep.model.NodeDescription.EngineOutage;
import skep.protocol.Probe;
import skep.protocol.Probe.Result;
import skep.protocol.ProbeReport;
import skep.protocol.ProbeReport.ActiveFirewall;
import skep.shell.Views;
import skep.shell.system.Finding.Grade;

class ProbeFindingsTest {
  private static final Node M1 = Views.node("m1", "ready");
  private static final Node M2 = Views.node("m2", "ready");
  private static final ActiveFirewall UFW =
      new ActiveFirewall("ufw", false, "", "sudo ufw allow from ADDRESS");

  /// m1 has run one probe towards m2, which has ufw.
  private static List<Finding> findings(String check, String kind, String outcome) {
    var result = new Probe(kind, "m2", "app", "10.0.1.3", 4789, 1450).result(outcome, "why");
    var reports =
        List.of(
            new ProbeReport(M1.id(), "", Optional.empty(), List.of(result)),
            new ProbeReport(M2.id(), "", Optional.of(UFW), List.of()));
    return new ProbeFindings(List.of(M1, M2), reports)
        .all(List.of("53/udp")).stream()
            .filter(finding -> finding.check().word().equals(check))
            .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          paths     | path    | ok            | OK      | small and full-size packets pass
          paths     | path    | failed        | FAIL    | no packet passes between m2 in network app and m1
          paths     | path    | small only    | FAIL    | packets of 1450 bytes are lost
          paths     | path    | no tcp        | FAIL    | ICMP passes but TCP does not
          paths     | path    | not run       | UNKNOWN | not tested (why) on m1
          paths     | name    | ok            | SKIPPED | no overlay network is on two ready nodes
          names     | name    | failed        | FAIL    | app does not resolve (why) on m1
          names     | path    | ok            | SKIPPED | no task runs in an overlay network
          ports     | manager | failed        | FAIL    | m2 cannot be reached at 10.0.1.3:4789 (why) from m1
          published | path    | ok            | SKIPPED | not tested: 53/udp
          backends  | task    | failed        | FAIL    | app on m2 cannot be reached
          egress    | egress  | failed        | FAIL    | masquerading rules are missing on m1
          programs  | program | failed        | NOTE    | is missing on m1
          egress    | egress  | no forwarding | FAIL    | IP forwarding is off on m1
          """)
  void a_check_is_ok_only_if_it_ran_and_passed(
      String check, String kind, String outcome, Grade grade, String found) {
    var findings = findings(check, kind, outcome);

    assertThat(findings).extracting(Finding::grade).containsExactly(grade);
    assertThat(findings.getFirst().found()).contains(found);
  }

  @Test
  void a_dead_path_comes_with_the_command_for_the_firewall_in_its_way() {
    assertThat(findings("paths", Probe.PATH, Result.FAILED))
        .extracting(Finding::fix)
        .containsExactly("on m2: sudo ufw allow from " + M1.dataPathAddress());
  }

  @ParameterizedTest
  @CsvSource({"path, no tcp", "path, failed", "task, failed", "port, failed"})
  void a_forward_policy_is_blamed_in_place_of_cards_and_ports(String kind, String outcome) {
    var result = new Probe(kind, "m2", "app", "10.0.1.3", 4789, 1450).result(outcome, "timed out");
    var policy = new Probe("forward", "", "", "", 0, 0).result(Result.FAILED, "");
    var reports =
        List.of(
            new ProbeReport(M1.id(), "", Optional.empty(), List.of(result)),
            new ProbeReport(M2.id(), "", Optional.of(UFW), List.of(policy)));

    assertThat(new ProbeFindings(List.of(M1, M2), reports).all(List.of()))
        .filteredOn(finding -> finding.grade() == Grade.FAIL)
        .hasSize(2)
        .allMatch(finding -> finding.fix().contains("sudo ufw default allow routed"))
        .anyMatch(finding -> finding.found().matches("on m2, the FORWARD policy.*nftables.*"));
  }

  @ParameterizedTest
  @CsvSource({"task", "port"})
  void a_stopped_docker_is_blamed_in_place_of_a_firewall(String kind) {
    var stopped =
        M2.withDescription(M2.description().withEngineOutage(Optional.of(EngineOutage.STOPPED)));
    var result = new Probe(kind, "m2", "app", "10.0.1.3", 80, 0).result(Result.FAILED, "timed out");
    var report = new ProbeReport(M1.id(), "", Optional.empty(), List.of(result));
    var probes = new ProbeFindings(List.of(M1, stopped), List.of(report));

    assertThat(probes.all(List.of()))
        .filteredOn(finding -> finding.grade() == Grade.FAIL)
        .extracting(Finding::fix)
        .containsExactly("on m2: sudo systemctl start docker");
    assertThat(probes.engineFix("m1")).isEmpty();
    assertThat(probes.engineFix("public.test")).isPresent();
  }

  @Test
  void nodes_without_a_report_are_named() {
    assertThat(
            new ProbeFindings(List.of(M1, M2, Views.node("n3", "down")), List.of()).all(List.of()))
        .containsExactly(
            Finding.unknown(DoctorCheck.PROBES, "not tested (no report arrived) on m1, m2"),
            Finding.unknown(DoctorCheck.PROBES, "not tested (not ready) on n3"));
  }

  @Test
  void the_operators_machine_connects_to_published_ports() throws IOException {
    var hosts = List.of("127.0.0.1");
    List<Integer> ports;
    try (var server = new ServerSocket(0, 1, InetAddress.ofLiteral(hosts.getFirst()))) {
      ports = List.of(server.getLocalPort());
      assertThat(OutsideProbe.run(hosts, ports, _ -> Optional.empty()))
          .extracting(Finding::grade)
          .containsExactly(Grade.OK);
    }
    assertThat(OutsideProbe.run(hosts, ports, _ -> Optional.empty()))
        .extracting(Finding::grade)
        .containsExactly(Grade.NOTE);
    assertThat(OutsideProbe.run(hosts, ports, _ -> Optional.of("start Docker")))
        .extracting(Finding::fix)
        .containsExactly("start Docker");
    assertThat(OutsideProbe.run(List.of(), ports, _ -> Optional.empty()))
        .extracting(Finding::grade)
        .containsExactly(Grade.SKIPPED);
  }
}
