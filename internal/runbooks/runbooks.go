// Package runbooks says where the alerts and the status page link to for the further steps.
package runbooks

// BaseURL is the address of the folder docs/runbooks.
const BaseURL = "https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks"
