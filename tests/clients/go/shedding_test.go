package endings

import (
	"errors"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
)

const (
	// This limit leaves 18 MiB for clients. The crowd's large messages need twice as much.
	littleMemory = "--memory-limit=112MiB"
	crowd        = 36
	shedCalls    = "tenet_method_shed_calls_total"

	// Debian's grpc-go 1.64 reports each reset inside a message so, whatever its code.
	cutMessage = "unexpected EOF"
)

// shed stalls a crowd in this call until the member ends some, and returns the errors that the callers get.
func (s *story) shed(call clientv3.Op) (failures []error) {
	stall := s.stall()
	var results []<-chan error
	for range crowd {
		results = append(results, begin(s.ctx, stall.connect(""), call))
	}
	s.awaitMetric(shedCalls)
	stall.release()
	for _, result := range results {
		if err := <-result; err != nil {
			failures = append(failures, err)
		}
	}
	return failures
}

func (s *story) allRefused(failures []error, code codes.Code, text string) {
	s.Helper()
	if len(failures) == 0 {
		s.Fatal("no caller got an error")
	}
	for _, err := range failures {
		s.refused(err, code, text)
	}
}

func (s *story) wasWritten(key string, times int) {
	s.Helper()
	found, err := s.admin.Get(s.ctx, key, clientv3.WithKeysOnly())
	s.ok(err)
	if len(found.Kvs) != 1 || found.Kvs[0].Version != int64(times) {
		s.Fatalf("got %v, want version %d", found.Kvs, times)
	}
}

func TestPutThatIsShedInsideItsRequestIsUnavailable(t *testing.T) {
	s := start(t, littleMemory)
	failures := s.shed(clientv3.OpPut("/written", large))
	s.allRefused(failures, codes.Unavailable, "short of memory")
	s.wasWritten("/written", crowd-len(failures))
}

func TestReadThatIsShedInsideItsAnswerIsRepeated(t *testing.T) {
	s := start(t, littleMemory)
	s.ok(errors.Join(s.shed(s.largeRead())...))
}

func TestTransactionThatIsShedInsideItsAnswerIsNotRepeated(t *testing.T) {
	s := start(t, littleMemory)
	failures := s.shed(clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut("/written", ""), s.largeRead()}, nil))
	s.allRefused(failures, codes.Internal, cutMessage)
	s.wasWritten("/written", crowd)
}

func TestWatchThatIsShedInsideAnEventResumes(t *testing.T) {
	s := start(t, littleMemory)
	s.put("/app/key", large)
	stall := s.stall()
	var watches []clientv3.WatchChan
	for range crowd {
		watches = append(watches, s.watch(stall.connect(""), "/app/"))
	}
	s.awaitMetric(shedCalls)
	s.put("/app/key", "next")
	stall.release()
	for _, watch := range watches {
		s.delivers(watch, large, "next")
	}
}

func TestWatchOfDisconnectedCallerResumes(t *testing.T) {
	s := start(t)
	s.enableAuth()
	watch := s.watch(s.connect("app"), "/app/")
	s.tenetctl("disconnect user:app --user root:secret")
	s.put("/app/key", "next")
	s.delivers(watch, "next")
	s.eventually("a second stream", func() bool { return metric(`grpc_server_started_total{grpc_method="Watch"`) > 1 })
}
