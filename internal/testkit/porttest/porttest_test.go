package porttest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

func TestPortsAreDistinctUsableAndNotEphemeral(t *testing.T) {
	ephemeral, err := ephemeralPorts()
	if err != nil {
		t.Fatal(err)
	}
	seen := map[int]bool{}
	for range 200 {
		first := Reserve(t)
		for _, port := range []int{first, first + 1} {
			if port >= ephemeral.first && port <= ephemeral.last {
				t.Fatalf("the kernel may give port %d to another socket", port)
			}
			if seen[port] {
				t.Fatalf("port %d was handed out twice", port)
			}
			seen[port] = true
		}
	}
	for port := range seen {
		listen(t, port)
	}
}

func listen(t *testing.T, port int) {
	t.Helper()
	listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.2:", port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
}

func TestAnotherProcessCannotReserveThePort(t *testing.T) {
	const variable = "STRONGROOM_TEST_PORT"
	if port, err := strconv.Atoi(os.Getenv(variable)); err == nil {
		_, _, err := reserve(span{port, port + 1}, span{})
		fmt.Println(err)
		return
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), fmt.Sprint(variable, "=", Reserve(t)))
	out, err := child.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "are taken") {
		t.Errorf("the other process was not refused: %v\n%s", err, out)
	}
}

func TestPortsInUseAreNotReserved(t *testing.T) {
	for offset := range 2 {
		first, lock, err := reserve(pool, span{})
		if err != nil {
			t.Fatal(err)
		}
		listen(t, first+offset)
		lock.Close()
		if _, _, err := reserve(span{first, first + 1}, span{}); err == nil {
			t.Errorf("got port %d, although %d is in use", first, first+offset)
		}
	}
}

func TestWideEphemeralRangeIsReported(t *testing.T) {
	_, _, err := reserve(pool, span{1024, 65535})
	if err == nil || !strings.Contains(err.Error(), "ip_local_port_range") {
		t.Errorf("got %v", err)
	}
}
