package endings

import (
	"fmt"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
)

func TestFullQuotaRefusesOnceAndLetsTheClientDelete(t *testing.T) {
	s := start(t)
	s.tenetctl("quota set /app/ --keys 1")
	s.put("/app/first", "")
	s.awaitMetric("tenet_prefix_quota_fill_ratio")
	put := clientv3.OpPut("/app/second", "")
	for _, call := range []clientv3.Op{put, clientv3.OpTxn(nil, []clientv3.Op{put}, nil)} {
		_, err := s.admin.Do(s.ctx, call)
		s.refused(err, codes.ResourceExhausted, "prefix quota exceeded: '/app/'")
	}
	s.eventually("exactly two refusals", func() bool { return metric(`grpc_server_handled_total{grpc_code="ResourceExhausted"`) == 2 })
	s.succeeds(s.admin.Delete(s.ctx, "/app/first"))
	s.succeeds(s.admin.Do(s.ctx, put))
}

func TestFullIndexRefusesPutsAndLeasesUntilTheClientCompacts(t *testing.T) {
	s := start(t, littleMemory)
	var err error
	for i := 0; err == nil; i++ {
		_, err = s.admin.Put(s.ctx, fmt.Sprint("/app/", i, large[:16<<10]), "")
	}
	s.refused(err, codes.ResourceExhausted, "fill the memory limit")
	_, err = s.admin.Grant(s.ctx, leaseSeconds)
	s.refused(err, codes.ResourceExhausted, "fill the memory limit")
	s.succeeds(s.admin.Delete(s.ctx, "/app/2", clientv3.WithPrefix()))
	// A compaction keeps the deletions of its own revision.
	deleted, err := s.admin.Delete(s.ctx, "/app/0", clientv3.WithPrefix())
	s.ok(err)
	s.succeeds(s.admin.Compact(s.ctx, deleted.Header.Revision, clientv3.WithCompactPhysical()))
	s.eventually("a put to succeed", func() bool {
		_, err := s.admin.Put(s.ctx, "/app/key", "")
		return err == nil
	})
}

func TestWithoutASlotALeaseIsUnavailableAndAWatchWaits(t *testing.T) {
	s := start(t, "--memory-limit=64MiB")
	renewals := s.hold(s.admin)
	var clients []*clientv3.Client
	var err error
	for err == nil {
		clients = append(clients, s.connect(""))
		_, err = clients[len(clients)-1].Grant(s.ctx, 600)
	}
	s.refused(err, codes.Unavailable, "no memory for more clients")
	late := clients[len(clients)-1]
	s.succeeds(late.Put(s.ctx, "/app/key", "next"))

	refusals := metric("tenet_connections_refused_total")
	watch := make(chan clientv3.WatchChan, 1)
	go func() { watch <- s.watch(late, "/app/key") }()
	s.eventually("a refusal of the watch", func() bool { return metric("tenet_connections_refused_total") > refusals })
	s.keeps(renewals)
	for _, client := range clients[:len(clients)/2] {
		client.Close()
	}
	s.delivers(<-watch, "next")
	s.keeps(s.hold(late))
}
