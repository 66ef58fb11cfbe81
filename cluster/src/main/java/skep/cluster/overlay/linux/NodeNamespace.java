package skep.cluster.overlay.linux;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import skep.base.ProcessResult;
import skep.base.Subprocess;

/// The kernel settings of the network namespace with the node's own addresses.
final class NodeNamespace {
  private static final List<String> SETTINGS =
      List.of(
          "net.ipv4.ip_forward=1",
          "net.ipv4.conf.all.arp_announce=2",
          "net.ipv4.conf.all.send_redirects=0",
          "net.ipv4.conf.default.send_redirects=0",
          // A segment that conntrack calls invalid is not translated back, and gets a reset.
          "net.netfilter.nf_conntrack_tcp_be_liberal=1",
          // A half-closed connection may wait as long as an open one, not one or two minutes.
          "net.netfilter.nf_conntrack_tcp_timeout_fin_wait=432000",
          "net.netfilter.nf_conntrack_tcp_timeout_close_wait=432000");

  private NodeNamespace() {}

  /// Skips unknown keys: a kernel that has not loaded conntrack lacks some.
  static ProcessResult configure(Path namespace) {
    var command = Stream.of("nsenter", "--net=" + namespace, "sysctl", "-qew");
    return Subprocess.system(Stream.concat(command, SETTINGS.stream()).toList()).run();
  }
}
