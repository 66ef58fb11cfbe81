/// The data path for Linux: epoll and splice(2), called through java.lang.foreign.
///
/// What belongs here: system calls and the loops that use them. What does not: choosing tasks
/// (ingress) and firewall rules (ingress.nft). Only the composition root imports it, and only when
/// a port is published, because its classes need memory.
@NullMarked
package skep.ingress.linux;

import org.jspecify.annotations.NullMarked;
