/// What the tests of this module share.
@NullMarked
package skep;

import org.jspecify.annotations.NullMarked;
