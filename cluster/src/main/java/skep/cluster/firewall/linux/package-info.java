/// Watches the host's ufw or firewalld and, if the operator has allowed it, keeps skep's ports open
/// through these programs. What to change is decided in `firewall.rules`.
@NullMarked
package skep.cluster.firewall.linux;

import org.jspecify.annotations.NullMarked;
