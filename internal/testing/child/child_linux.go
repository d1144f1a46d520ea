package child

import "syscall"

// dieWithParent makes the kernel signal the process when its parent dies.
func dieWithParent(attr *syscall.SysProcAttr, deathSignal syscall.Signal) {
	attr.Pdeathsig = deathSignal
}
