/// Finds the URLs of a stack, and judges from their responses whether a new version works. Pure.
@NullMarked
package skep.core.urls;

import org.jspecify.annotations.NullMarked;
