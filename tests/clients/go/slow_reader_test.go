package endings

import (
	"context"
	"fmt"
	"io"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
)

// largeRead stores 5 MiB, and returns the call that reads them.
func (s *story) largeRead() clientv3.Op {
	for i := range 5 {
		s.put(fmt.Sprint("/app/", i), large)
	}
	return clientv3.OpGet("/app/", clientv3.WithPrefix())
}

// A lateTimer tells gRPC a deadline and fires after it, as on a busy machine.
type lateTimer struct {
	context.Context
	deadline time.Time
}

func (c lateTimer) Deadline() (time.Time, bool) { return c.deadline, true }

func TestDeadlineInsideAnAnswerIsNoInternalError(t *testing.T) {
	const lateness = 300 * time.Millisecond
	s := start(t)
	read, stall := s.largeRead(), s.stall()
	client := stall.connect("")
	deadline := time.Now().Add(5 * time.Second)
	ctx, cancel := context.WithDeadline(s.ctx, deadline.Add(lateness))
	defer cancel()
	result := begin(lateTimer{ctx, deadline}, client, read)
	stall.await()
	// The client reads on between the member's timer and its own. It may still get the whole answer, as from etcd.
	time.AfterFunc(time.Until(deadline)+lateness/2, stall.release)
	if err := <-result; err != nil {
		s.is(err, context.DeadlineExceeded)
	}
	s.succeeds(client.Do(s.ctx, read))
}

func TestAnswerThatACompactionCutsOffIsAskedForAgain(t *testing.T) {
	// With more memory the member would keep the answer, and no compaction would wait for it.
	s := start(t, "--memory-limit=64MiB")
	stall := s.stall()
	result := begin(s.ctx, stall.connect(""), s.largeRead())
	stall.await()
	deleted, err := s.admin.Delete(s.ctx, "/app/", clientv3.WithPrefix())
	s.ok(err)
	s.succeeds(s.admin.Compact(s.ctx, deleted.Header.Revision, clientv3.WithCompactPhysical()))
	s.awaitMetric(shedCalls)
	stall.release()
	s.ok(<-result)
}

func TestSnapshotThatIsCutOffIsNotTakenForComplete(t *testing.T) {
	s := start(t, fmt.Sprint("--quota-backend-bytes=", 64<<20))
	s.largeRead()
	stall := s.stall()
	snapshot, err := stall.connect("").Snapshot(s.ctx)
	s.ok(err)
	result := make(chan error, 1)
	go func() {
		_, err := io.Copy(io.Discard, snapshot)
		result <- err
	}()
	stall.await()
	for metric("etcd_mvcc_db_total_size_in_bytes") < 44<<20 {
		s.put("/app/key", large[:200<<10])
	}
	s.awaitMetric(shedCalls)
	stall.release()
	s.refused(<-result, codes.Internal, cutMessage)
}
