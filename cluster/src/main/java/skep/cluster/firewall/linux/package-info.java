/// Watches the host's ufw or firewalld and, if the operator has allowed it, keeps skep's ports open
/// through these programs. `skep.core.firewall` decides what to change.
@NullMarked
package skep.cluster.firewall.linux;

import org.jspecify.annotations.NullMarked;
