/// The rules of a host's firewall (ufw, firewalld): what they allow, and the commands that make
/// them allow what a node needs. Pure; `skep.cluster.firewall.linux` reads the rules and runs the
/// commands.
@NullMarked
package skep.core.firewall;

import org.jspecify.annotations.NullMarked;
