package endings

import (
	"context"
	"fmt"
	"io"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
)

// largeRead stores 5 MiB, and returns the call that reads them.
func (s *story) largeRead() clientv3.Op {
	for i := range 5 {
		s.put(fmt.Sprint("/app/", i), large)
	}
	return clientv3.OpGet("/app/", clientv3.WithPrefix())
}

// A lateTimer tells gRPC a deadline and does not fire at it. So the member always ends the call first, as it sometimes does in real life.
type lateTimer struct {
	context.Context
	deadline time.Time
}

func (c lateTimer) Deadline() (time.Time, bool) { return c.deadline, true }

func TestDeadlineInsideAnAnswerIsTheCallersDeadline(t *testing.T) {
	s := start(t)
	read, stall := s.largeRead(), s.stall()
	client := stall.connect("", grpc.WithChainUnaryInterceptor(
		func(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
			deadline, _ := ctx.Deadline()
			return invoke(lateTimer{s.ctx, deadline}, method, request, reply, conn, options...)
		}))
	ctx, cancel := context.WithTimeout(s.ctx, 5*time.Second)
	defer cancel()
	result := begin(ctx, client, read)
	stall.await()
	s.awaitMetric(`grpc_server_handled_total{grpc_code="DeadlineExceeded"`)
	<-ctx.Done()
	stall.release()
	s.is(<-result, context.DeadlineExceeded)
	s.succeeds(client.Do(s.ctx, read))
}

func TestAnswerThatACompactionCutsOffIsAskedForAgain(t *testing.T) {
	s := start(t)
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
	s.refused(<-result, codes.Unavailable, "the snapshot was cut off")
}
