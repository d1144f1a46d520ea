package metric

import "slices"

// Exported returns the names of a target's labels for a metric that has labels of its own. As Prometheus would, it
// gives a name that both have the prefix exported_.
func Exported(ofTarget, own []string) []string {
	names := slices.Clone(ofTarget)
	for i, name := range ofTarget {
		if slices.Contains(own, name) {
			for slices.Contains(own, name) || slices.Contains(names, name) {
				name = "exported_" + name
			}
			names[i] = name
		}
	}
	return names
}
