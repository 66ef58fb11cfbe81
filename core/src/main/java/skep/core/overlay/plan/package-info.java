/// What a node has to build for its overlay networks, decided from the table and what is there.
///
/// What belongs here: devices, peers, addresses and rules as text. What does not: the code that
/// runs the commands (overlay.linux), the table itself (overlay.table). Pure.
@NullMarked
package skep.core.overlay.plan;

import org.jspecify.annotations.NullMarked;
