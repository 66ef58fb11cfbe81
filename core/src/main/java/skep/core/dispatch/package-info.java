/// What the dispatcher decides: which host is a node, and a task as its node gets it, with its
/// orders.
///
/// What belongs here: the rule for a node's host, and pure code that combines the decisions of
/// other packages for one task. What does not: those decisions themselves, and sessions.
@NullMarked
package skep.core.dispatch;

import org.jspecify.annotations.NullMarked;
