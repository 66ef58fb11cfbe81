/// The kinds of objects that the dashboard shows. Each has one class with its columns, its
/// description, its keys and its menu of actions. The package is pure.
///
/// What belongs here: what is particular to one kind of object. What does not: tables that mix
/// kinds ([skep.tui.lists]), and the state of views and popups ([skep.tui.model]).
@NullMarked
package skep.tui.resources;

import org.jspecify.annotations.NullMarked;
