/// What the leader does next for the certificates of HTTPS hosts.
///
/// What belongs here: the pure decision. What does not: the protocol of certificate authorities
/// (`acme`), who carries the steps out (`manager`), and TLS (`ingress.tls`). Imports
/// `ingress.table` for the hosts that routes need.
@NullMarked
package skep.core.certificates;

import org.jspecify.annotations.NullMarked;
