package skep.core.dispatch;

import java.util.List;
import java.util.stream.Stream;
import skep.model.IpRange;
import skep.model.Node;
import skep.model.Node.NodeState;

/// Decides whether a peer with a node's certificate is that node's host, or a copy of its disk. The
/// rule reads the stored node, so an election changes no answer. Pure.
public final class HostRule {
  private HostRule() {}

  /// What is known of the host at the node's recorded address.
  public enum Presence {
    /// It has been heard since the peer first asked, so they are two hosts.
    ANSWERS,
    /// It was heard a moment ago.
    CONNECTED,
    /// Nothing is heard of it, but it does not count as lost yet.
    SILENT,
    DOWN;

    /// For a caller that has no connection to the host.
    public static Presence of(Node node) {
      return node.status().state() == NodeState.DOWN ? DOWN : SILENT;
    }
  }

  public enum Verdict {
    ACCEPT,
    /// The peer may be a copy, or the host itself at a new address. It has to ask again.
    UNDECIDED,
    COPY
  }

  /// The other end of a connection.
  ///
  /// @param address the connection's source
  /// @param isLocal whether it runs on the host that decides
  /// @param ownAddresses those of its interfaces, as in its description. Only a session tells them
  public record PeerHost(String address, boolean isLocal, List<String> ownAddresses) {
    public PeerHost {
      address = IpRange.canonical(address);
      ownAddresses = List.copyOf(ownAddresses);
    }

    public static PeerHost of(String address, boolean isLocal) {
      return new PeerHost(address, isLocal, List.of());
    }
  }

  public static Verdict verdict(Node node, Presence presence, PeerHost peer) {
    // A node has no host before its first session, and a manager may move with its only vote.
    if (node.hostname().isEmpty()
        || peer.isLocal()
        || includes(node.labelledAddresses().stream(), peer.address())) {
      return Verdict.ACCEPT;
    }
    // Also while the node is Down: a reboot of its host must not hand it to old data.
    if (node.status().copies().contains(peer.address())) {
      return Verdict.COPY;
    }
    if (isRecorded(node, peer)) {
      return Verdict.ACCEPT;
    }
    // A NAT or a second address may give the same host another source address.
    boolean hasSameInterfaces =
        includes(peer.ownAddresses().stream(), node.status().addr())
            || (!peer.ownAddresses().isEmpty()
                && peer.ownAddresses().equals(node.description().addresses()));
    return switch (presence) {
      case ANSWERS -> Verdict.COPY;
      case CONNECTED -> Verdict.UNDECIDED;
      case SILENT -> hasSameInterfaces ? Verdict.ACCEPT : Verdict.UNDECIDED;
      case DOWN -> Verdict.ACCEPT;
    };
  }

  /// Whether managers may see the node at addresses that nobody has recorded, because a NAT chooses
  /// them.
  public static boolean isBehindNat(Node node) {
    return !Stream.of(node.status().addr(), node.address())
        .allMatch(address -> includes(node.description().addresses().stream(), address));
  }

  /// Why a peer is not accepted, for the operator of its host.
  public static String refusal(Node node, Verdict verdict) {
    var owner = "node %s, which is at %s".formatted(node.name(), node.status().addr());
    return verdict == Verdict.COPY
        ? "this host is refused as a copy of %s. It runs no tasks and keeps its data. To make it a new node, run `skep swarm leave --force` here, and join again"
            .formatted(owner)
        : "this host has the certificate of %s. Another address is accepted once that node is down"
            .formatted(owner);
  }

  /// A manager's advertised address may be that of its former host, so it does not count for a peer
  /// that tells its own addresses.
  private static boolean isRecorded(Node node, PeerHost peer) {
    var seen =
        Stream.concat(Stream.of(node.status().addr()), node.description().addresses().stream());
    return includes(seen, peer.address())
        || (peer.ownAddresses().isEmpty() && includes(Stream.of(node.address()), peer.address()));
  }

  private static boolean includes(Stream<String> addresses, String address) {
    return addresses
        .map(each -> IpRange.canonical(IpRange.withoutLength(each)))
        .anyMatch(IpRange.canonical(address)::equals);
  }
}
