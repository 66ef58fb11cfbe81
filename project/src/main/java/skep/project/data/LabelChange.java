package skep.project.data;

import skep.client.VolumeChanges.VolumeUpdate;

/// A change of a volume's labels.
public record LabelChange(String volume, VolumeUpdate update) {}
