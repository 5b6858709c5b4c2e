package endings

import (
	"testing"

	"go.etcd.io/etcd/api/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const leaseSeconds = 5

// enableAuth makes the admin root, and lets the user "app" use /app/ and /other/.
func (s *story) enableAuth() {
	for _, name := range []string{"root", "app"} {
		s.succeeds(s.admin.RoleAdd(s.ctx, name))
		s.succeeds(s.admin.UserAdd(s.ctx, name, "secret"))
		s.succeeds(s.admin.UserGrantRole(s.ctx, name, name))
	}
	for _, prefix := range []string{"/app/", "/other/"} {
		s.succeeds(s.admin.RoleGrantPermission(s.ctx, "app", prefix, clientv3.GetPrefixRangeEnd(prefix), clientv3.PermissionType(clientv3.PermReadWrite)))
	}
	s.succeeds(s.admin.AuthEnable(s.ctx))
	s.admin = s.connect("root")
}

// hold keeps a key on a lease, and returns after the first renewal.
func (s *story) hold(client *clientv3.Client) <-chan *clientv3.LeaseKeepAliveResponse {
	lease, err := client.Grant(s.ctx, leaseSeconds)
	s.ok(err)
	s.succeeds(client.Put(s.ctx, "/app/held", "", clientv3.WithLease(lease.ID)))
	renewals, err := client.KeepAlive(s.ctx, lease.ID)
	s.ok(err)
	if <-renewals == nil {
		s.Fatal("the lease was never renewed")
	}
	return renewals
}

// keeps waits for two renewals beyond those that have arrived, because one may be under way.
func (s *story) keeps(renewals <-chan *clientv3.LeaseKeepAliveResponse) {
	s.Helper()
	for range len(renewals) + 2 {
		if <-renewals == nil {
			s.Fatal("the lease was lost")
		}
	}
}

func (s *story) loses(renewals <-chan *clientv3.LeaseKeepAliveResponse) {
	s.Helper()
	for range renewals {
	}
	if s.ctx.Err() != nil {
		s.Fatal("the lease was kept")
	}
}

func TestClientWithAPasswordResumesWhenAuthIsEnabled(t *testing.T) {
	s := start(t)
	client := s.connect("app")
	watch, renewals := s.watch(client, "/app/key"), s.hold(client)
	s.enableAuth()
	s.put("/app/key", "next")
	s.delivers(watch, "next")
	s.keeps(renewals)
}

func TestClientResumesWhenItsPasswordIsSetAgain(t *testing.T) {
	s := start(t)
	s.enableAuth()
	client := s.connect("app")
	watch, renewals := s.watch(client, "/app/key"), s.hold(client)
	s.succeeds(s.admin.UserChangePassword(s.ctx, "app", "secret"))
	s.put("/app/key", "next")
	s.delivers(watch, "next")
	s.keeps(renewals)
}

func TestWatchResumesWhenItsPasswordIsSetAgainInsideAnEvent(t *testing.T) {
	s := start(t)
	s.enableAuth()
	stall := s.stall()
	watch := s.watch(stall.connect("app"), "/app/key")
	s.put("/app/key", large)
	stall.await()
	s.succeeds(s.admin.UserChangePassword(s.ctx, "app", "secret"))
	s.put("/app/key", "next")
	stall.release()
	s.delivers(watch, large, "next")
}

func TestWithdrawnUserFailsToLogInAndLosesWatchAndLease(t *testing.T) {
	for name, withdraw := range map[string]func(*story){
		"new password": func(s *story) { s.succeeds(s.admin.UserChangePassword(s.ctx, "app", "new")) },
		"deleted":      func(s *story) { s.succeeds(s.admin.UserDelete(s.ctx, "app")) },
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t)
			s.enableAuth()
			client := s.connect("app")
			watch, renewals := s.watch(client, "/app/key"), s.hold(client)
			withdraw(s)
			s.put("/app/key", "hidden")
			s.is(s.endOf(watch), rpctypes.ErrAuthFailed)
			s.loses(renewals)
		})
	}
}

func TestLostPermissionEndsOnlyWhatNeedsIt(t *testing.T) {
	s := start(t)
	s.enableAuth()
	client := s.connect("app")
	watch, other, renewals := s.watch(client, "/app/key"), s.watch(client, "/other/"), s.hold(client)
	s.succeeds(s.admin.RoleRevokePermission(s.ctx, "app", "/app/", clientv3.GetPrefixRangeEnd("/app/")))
	s.put("/app/key", "hidden")
	s.put("/other/key", "next")
	// The client drops the reason when a running watcher is cancelled. The application learns it from its next attempt.
	s.ok(s.endOf(watch))
	if err := s.endOf(s.watch(client, "/app/key")); err == nil || err.Error() != rpctypes.ErrGRPCPermissionDenied.Error() {
		t.Fatalf("a new watcher got %v, want permission denied", err)
	}
	s.delivers(other, "next")
	s.loses(renewals)
}
