/// Decides what the leader does next to get or renew the certificates of HTTPS hosts.
///
/// What belongs here: the pure decision. What does not: the ACME protocol (`skep.cluster.acme`),
/// carrying out the steps (`skep.cluster.manager.jobs`), and TLS (`skep.ingress.tls`).
@NullMarked
package skep.core.certificates;

import org.jspecify.annotations.NullMarked;
