/// The ingress: forwards connections to published ports to the tasks behind them, on every node.
///
/// What belongs here: the port {@link skep.ingress.DataPath}, its reports, and what all
/// implementations share: round-robin, ejection and counters. What does not: system calls and
/// sockets (ingress.linux, ingress.portable), firewall rules (ingress.nft), and choosing a port's
/// tasks (ingress.table). The agent, the data paths and the composition root may import it.
@NullMarked
package skep.ingress;

import org.jspecify.annotations.NullMarked;
