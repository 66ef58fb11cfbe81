/// Programs and system calls of the host: `nft`, `ip`, `iptables`, and the C library.
///
/// What belongs here: running one of them and what came of it. What does not: what they are told to
/// do (ingress.nft, overlay.linux). Imports nothing.
@NullMarked
package skep.command;

import org.jspecify.annotations.NullMarked;
