/// Which URLs a stack has, and what the responses to requests for them say about a version.
@NullMarked
package skep.core.urls;

import org.jspecify.annotations.NullMarked;
