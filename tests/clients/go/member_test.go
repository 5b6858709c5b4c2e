// These tests show what etcd's Go client makes of each way in which only Tenet ends a call. ../go.sh runs them.
package endings

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const (
	address    = "127.0.0.1:2379"
	metricsURL = "http://127.0.0.1:2381"
)

// A story is one test with a member of its own.
type story struct {
	*testing.T
	ctx   context.Context
	admin *clientv3.Client
}

func program(name string) string { return filepath.Join(os.Getenv("TENET_PROGRAMS"), name, name) }

func start(t *testing.T, flags ...string) *story {
	ctx, cancel := context.WithTimeout(context.Background(), 90*time.Second)
	t.Cleanup(cancel)
	s := &story{T: t, ctx: ctx}
	member := exec.Command(program("tenet"), append(flags, "--data-dir", t.TempDir(), "--log-level=warn", "--bcrypt-cost=4",
		"--listen-client-urls=http://"+address, "--advertise-client-urls=http://"+address, "--listen-metrics-urls="+metricsURL)...)
	var log bytes.Buffer
	member.Stderr = &log
	s.ok(member.Start())
	t.Cleanup(func() {
		member.Process.Kill()
		member.Wait()
		if t.Failed() {
			t.Logf("the member's log ends with:\n%s", log.Bytes()[max(0, log.Len()-2000):])
		}
	})
	s.awaitMetric("etcd_server_has_leader")
	s.admin = s.connect("")
	return s
}

// connect makes a client with a connection of its own. It logs in unless the user is empty.
func (s *story) connect(user string, options ...grpc.DialOption) *clientv3.Client {
	s.Helper()
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{address}, Username: user, Password: "secret", DialTimeout: time.Minute, DialOptions: options, Logger: zap.NewNop(),
	})
	s.ok(err)
	s.Cleanup(func() { client.Close() })
	return client
}

func (s *story) tenetctl(line string) {
	s.Helper()
	command := exec.CommandContext(s.ctx, program("tenetctl"), append(strings.Fields(line), "--endpoints", address, "--dial-timeout=60s", "--command-timeout=60s")...)
	if output, err := command.CombinedOutput(); err != nil {
		s.Fatalf("tenetctl %s: %v\n%s", line, err, output)
	}
}

func (s *story) put(key, value string) {
	s.Helper()
	s.succeeds(s.admin.Put(s.ctx, key, value))
}

func (s *story) awaitMetric(name string) {
	s.Helper()
	s.eventually(name+" above 0", func() bool { return metric(name) > 0 })
}

// metric adds up the series whose names begin so. It is 0 while the member does not answer.
func metric(name string) (sum float64) {
	response, err := http.Get(metricsURL + "/metrics")
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	page, _ := io.ReadAll(response.Body)
	for _, line := range strings.Split(string(page), "\n") {
		if strings.HasPrefix(line, name) {
			value, _ := strconv.ParseFloat(line[strings.LastIndex(line, " ")+1:], 64)
			sum += value
		}
	}
	return sum
}
