package skep.ingress;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The addresses of this host at one moment, to choose a source address for connections to tasks.
///
/// @param addresses in the order of their interfaces
public record HostAddresses(List<HostAddress> addresses) {
  /// Names of the interfaces of Docker and skep.
  private static final Pattern CONTAINER_INTERFACES =
      Pattern.compile("docker.*|br-[0-9a-f]{12}|sk-\\d+|skep.*");

  public HostAddresses {
    addresses = List.copyOf(addresses);
  }

  /// @param device name of its interface
  public record HostAddress(String device, InetAddress ip, int prefixBits) {
    boolean isOfContainers() {
      return CONTAINER_INTERFACES.matcher(device).matches();
    }

    boolean subnetHas(byte[] other) {
      var own = ip.getAddress();
      if (other.length != own.length) {
        return false;
      }
      for (int bit = 0; bit < prefixBits; bit += 8) {
        int shift = Math.max(0, 8 - (prefixBits - bit));
        if ((own[bit / 8] & 0xff) >> shift != (other[bit / 8] & 0xff) >> shift) {
          return false;
        }
      }
      return true;
    }
  }

  /// None if the system does not tell them.
  public static HostAddresses read() {
    var found = new ArrayList<HostAddress>();
    try {
      var byIndex = Comparator.comparingInt(NetworkInterface::getIndex);
      for (var device : NetworkInterface.networkInterfaces().sorted(byIndex).toList()) {
        for (var each : device.getInterfaceAddresses()) {
          if (!device.getName().equals("lo")) {
            found.add(
                new HostAddress(
                    device.getName(), each.getAddress(), each.getNetworkPrefixLength()));
          }
        }
      }
    } catch (SocketException _) {
      found.clear();
    }
    return new HostAddresses(found);
  }

  /// Whether not even the loopback has an IPv6 address. Linux may still let a socket bind `::`.
  static boolean lacksIpv6() {
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(NetworkInterface::inetAddresses)
          .noneMatch(Inet6Address.class::isInstance);
    } catch (SocketException _) {
      return false;
    }
  }

  /// Whether `ip` is in a subnet of this host.
  public boolean isNear(byte[] ip) {
    return addresses.stream().anyMatch(address -> address.subnetHas(ip));
  }

  /// Whether `task` may see `client` as the source. Not this host's own address, which Docker may
  /// masquerade. Not one in a subnet of containers: the task would respond to it directly, and
  /// might trust a client that only claims it.
  public boolean mayShow(byte[] client, byte[] task) {
    for (var address : addresses) {
      if (address.subnetHas(client)
          && (address.isOfContainers()
              || address.subnetHas(task)
              || Arrays.equals(address.ip().getAddress(), client))) {
        return false;
      }
    }
    return client.length == task.length && !addresses.isEmpty();
  }

  /// An address of this host outside the subnets of containers, in the family of `task`.
  ///
  /// @param preferred the node's address in the swarm, which a host behind NAT does not have
  public Optional<InetAddress> outward(byte[] task, String preferred) {
    var usable =
        addresses.stream()
            .filter(address -> !address.isOfContainers() && !address.subnetHas(task))
            .map(HostAddress::ip)
            .filter(ip -> ip.getAddress().length == task.length && !ip.isLinkLocalAddress())
            .toList();
    return Stream.concat(
            usable.stream().filter(ip -> ip.getHostAddress().equals(preferred)), usable.stream())
        .findFirst();
  }
}
