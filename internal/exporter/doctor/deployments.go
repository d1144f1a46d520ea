package doctor

import "github.com/prometheus/common/model"

// deployments is a set of deployments. Copies of the rules can identify them by different labels, so it has an entry
// for each list of names.
type deployments map[string]groupedDeployments

type groupedDeployments struct {
	by     []model.LabelName
	values map[string]bool
}

// add adds the deployment of an election.
func (d deployments) add(e *election) {
	key := namesKey(e.deploymentBy)
	if _, exists := d[key]; !exists {
		d[key] = groupedDeployments{by: e.deploymentBy, values: map[string]bool{}}
	}

	d[key].values[valuesKey(e.labels, e.deploymentBy)] = true
}

// has reports whether a series with these labels belongs to one of the deployments.
func (d deployments) has(labels model.LabelSet) bool {
	for _, group := range d {
		if group.values[valuesKey(labels, group.by)] {
			return true
		}
	}

	return false
}
