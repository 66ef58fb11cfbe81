/// Which notices about the swarm its webhook gets.
///
/// What belongs here: the pure decision. What does not: who keeps and sends them (`manager`), and
/// HTTP (`webhook`). How services are is decided in `view`.
@NullMarked
package skep.core.notices;

import org.jspecify.annotations.NullMarked;
