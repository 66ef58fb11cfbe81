/// Builds, pushes and pins the images of a project.
@NullMarked
package skep.project.image;

import org.jspecify.annotations.NullMarked;
