/// The kernel's data path (nftables) for ports that request it, in addition to the proxy, and the
/// other firewall rules of the ingress.
///
/// What belongs here: rules as text (pure), and the programs that load them: `nft`, `iptables`,
/// `ip`, `conntrack`. What does not: sockets (ingress.linux). Only the composition root imports it.
///
/// A packet that matches a rule never reaches the proxy; all others do. So a missing rule only
/// costs speed, and no rule may lose a packet.
@NullMarked
package skep.cluster.ingress.nft;

import org.jspecify.annotations.NullMarked;
