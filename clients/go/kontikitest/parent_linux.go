package kontikitest

import (
	"os/exec"
	"runtime"
	"syscall"
)

// endWithParent lets the kernel end the broker after a panic or a timeout of the tests. The kernel watches the thread
// that starts it, so that thread must stay until release is called.
func endWithParent(command *exec.Cmd) (release func()) {
	runtime.LockOSThread()
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return runtime.UnlockOSThread
}
