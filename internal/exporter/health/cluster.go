package health

import "slices"

// cluster is what the targets of a service know about the servers that hold one of its locks.
type cluster struct {
	views     map[string][]*View // by Datname
	primaries []*View            // one for each server that answers as a primary
	timeline  uint32             // the highest one that they have seen lately
}

// clusterID is the same for the views of a lock on a primary and on its standbys.
type clusterID struct {
	election election // without a database
	server   server   // without a start, unless its identifier is hidden: it is then a cluster of its own
}

func (v *View) clusterID() clusterID {
	id := clusterID{v.election().inAnyDatabase(), v.server}
	if id.server.systemIdentifier != 0 {
		id.server.started = 0
	}
	return id
}

// newClusters groups the views.
func newClusters(views []*View) map[clusterID]*cluster {
	clusters := make(map[clusterID]*cluster)
	lastTarget := make(map[clusterID]string)

	for _, v := range views {
		id := v.clusterID()
		if clusters[id] == nil {
			clusters[id] = &cluster{views: make(map[string][]*View)}
		}

		c := clusters[id]
		c.views[v.Datname] = append(c.views[v.Datname], v)
		if lastTarget[id] != v.Target {
			lastTarget[id] = v.Target
			c.addTarget(v)
		}
	}

	return clusters
}

func (c *cluster) addTarget(v *View) {
	isSame := func(other *View) bool { return other.server == v.server }
	if v.isPrimary() && !slices.ContainsFunc(c.primaries, isSame) {
		c.primaries = append(c.primaries, v)
	}

	for _, seen := range v.target.Primaries.Timelines() {
		if seen.SystemIdentifier == v.server.systemIdentifier {
			c.timeline = max(c.timeline, seen.ID)
		}
	}
}

// isOldPrimary reports whether another server has been promoted since the one of the view.
func (c *cluster) isOldPrimary(v *View) bool {
	return v.IsKnown() && v.state.Timeline.ID != 0 && v.state.Timeline.ID < c.timeline
}

// otherPrimaries returns a view for each primary but the server of v.
func (c *cluster) otherPrimaries(v *View) (others []*View) {
	for _, primary := range c.primaries {
		if primary.server != v.server {
			others = append(others, primary)
		}
	}
	return others
}

// witnesses returns the views whose targets can have seen the lock in that database, also those that no longer do.
func (c *cluster) witnesses(datname string) []*View {
	return slices.Concat(c.views[datname], c.views[""])
}
