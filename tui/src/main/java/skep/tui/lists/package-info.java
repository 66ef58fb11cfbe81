/// The dashboard's lists: how a table is filtered, sorted and walked through, and the tables that
/// mix several kinds of objects. The package is pure.
///
/// What belongs here: tables over [skep.health.problems.SwarmView]. What does not: where on the
/// screen they are, keys, and the columns of one kind of object ([skep.tui.resources]).
@NullMarked
package skep.tui.lists;

import org.jspecify.annotations.NullMarked;
