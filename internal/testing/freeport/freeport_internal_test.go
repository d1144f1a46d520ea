package freeport

import (
	"encoding/json"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/cleanenv"
)

// takerMode is the environment variable that makes the test binary reserve ports, print them, and wait until its input
// ends.
const takerMode = "FREEPORT_TEST_TAKER"

// many is the number of ports per process. Without reservations, two processes that choose 300 of 6000 ports at random
// would almost certainly choose a common one.
const many = 300

func TestMain(m *testing.M) {
	if os.Getenv(takerMode) == "" {
		cleanenv.Main(m)
	}
	ports := make([]int, many)
	for i := range ports {
		var err error
		if ports[i], err = Take(); err != nil {
			panic(err)
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(ports); err != nil {
		panic(err)
	}
	_, _ = os.Stdin.Read(make([]byte, 1))
}

func TestTakeReturnsEachPortOnce(t *testing.T) {
	other := exec.Command(os.Args[0])
	other.Env = append(os.Environ(), takerMode+"=1")
	other.Stderr = os.Stderr
	in, err := other.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := other.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = in.Close()
		if err := other.Wait(); err != nil {
			t.Error(err)
		}
	}()
	var theirs []int
	if err := json.NewDecoder(out).Decode(&theirs); err != nil {
		t.Fatal(err)
	}
	whose := make(map[int]string)
	for _, port := range theirs {
		if whose[port] != "" {
			t.Errorf("the other process took port %d twice", port)
		}
		whose[port] = "the other process"
	}
	for range many {
		port, err := Take()
		if err != nil {
			t.Fatal(err)
		}
		if whose[port] != "" {
			t.Errorf("port %d is %s's already", port, whose[port])
		}
		whose[port] = "this process"
	}
}

func TestTakeSkipsPortsInUse(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "::1"} {
		address, err := Address()
		if err != nil {
			t.Fatal(err)
		}
		listener, err := net.Listen("tcp", net.JoinHostPort(host, port(t, address)))
		if err != nil {
			if host == "::1" {
				continue // a machine without IPv6
			}
			t.Fatal(err)
		}
		number := listener.Addr().(*net.TCPAddr).Port
		forget()
		if free, err := Reserve(number); free || err != nil {
			t.Errorf("somebody listens at %v: Reserve = %v, %v, want false", listener.Addr(), free, err)
		}
		if err := listener.Close(); err != nil {
			t.Fatal(err)
		}
		if free, err := Reserve(number); !free || err != nil {
			t.Errorf("nobody listens at %v: Reserve = %v, %v, want true", listener.Addr(), free, err)
		}
	}
}

// Some machines never refuse a connection, so a probe that connects would hang there.
func TestInUseDoesNotConnect(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	if used, err := InUse(listener.Addr().(*net.TCPAddr).Port); !used || err != nil {
		t.Fatalf("InUse = %v, %v, want true", used, err)
	}

	own, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	earliest, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer earliest.Close()

	if earliest.RemoteAddr().String() != own.LocalAddr().String() {
		t.Errorf("%v has connected before the test", earliest.RemoteAddr())
	}
}

// A new process has a copy of each socket until it executes its program. No such copy may block a reserved port.
func TestPortIsFreeWhileProcessesStart(t *testing.T) {
	t.Cleanup(forget)
	var starters sync.WaitGroup
	t.Cleanup(starters.Wait)
	missing := filepath.Join(t.TempDir(), "missing")
	for range many {
		starters.Go(func() { _ = exec.Command(missing).Run() }) // fails only after the fork
		address, err := Address()
		if err != nil {
			t.Fatal(err)
		}
		listener, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		_ = listener.Close()
	}
}

// Take returns an error if it cannot check a port.
func TestTakeFailsWithoutFileDescriptors(t *testing.T) {
	port, err := Take() // also opens the file descriptors that the runtime keeps
	if err != nil {
		t.Fatal(err)
	}
	forget()
	lowest, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &before); err != nil {
		t.Fatal(err)
	}
	one := syscall.Rlimit{Cur: uint64(lowest.Fd()) + 1, Max: before.Max} // one for the reservation, none to bind
	if err := lowest.Close(); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &one); err != nil {
		t.Fatal(err)
	}
	free, err := Reserve(port)
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &before); err != nil {
		t.Fatal(err)
	}
	if free || !errors.Is(err, syscall.EMFILE) {
		t.Errorf("Reserve = %v, %v, want false and EMFILE", free, err)
	}
}

func port(t *testing.T, address string) string {
	t.Helper()
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	return port
}

// forget releases all reservations.
func forget() {
	reservations.Lock()
	defer reservations.Unlock()
	for _, held := range reservations.held {
		_ = held.Close()
	}
	reservations.held = nil
}
