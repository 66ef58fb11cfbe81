/// Users with limited rights: who sent a request, and what they may do. Pure.
@NullMarked
package skep.core.access;

import org.jspecify.annotations.NullMarked;
