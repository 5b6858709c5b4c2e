package endings

import (
	"context"
	"errors"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func (s *story) ok(err error) {
	s.Helper()
	s.is(err, nil)
}

func (s *story) succeeds(_ any, err error) {
	s.Helper()
	s.ok(err)
}

func (s *story) is(err, want error) {
	s.Helper()
	if !errors.Is(err, want) {
		s.Fatalf("got the error %v, want %v", err, want)
	}
}

func (s *story) refused(err error, code codes.Code, text string) {
	s.Helper()
	if status.Code(err) != code || !strings.Contains(err.Error(), text) {
		s.Fatalf("got the error %v, want %v with %q", err, code, text)
	}
}

func (s *story) eventually(what string, holds func() bool) {
	s.Helper()
	for !holds() {
		if s.ctx.Err() != nil {
			s.Fatalf("waited in vain for %s", what)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// watch returns when the member has the watcher. That begins at the first revision, so a resumed one shows each gap and each repeat.
func (s *story) watch(client *clientv3.Client, prefix string) clientv3.WatchChan {
	return client.Watch(s.ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(1))
}

// delivers demands exactly these values as the next events.
func (s *story) delivers(watch clientv3.WatchChan, values ...string) {
	s.Helper()
	for len(values) > 0 {
		response, open := <-watch
		if !open || response.Err() != nil {
			s.Fatalf("the watch ended before %.20q: %v", values, response.Err())
		}
		for _, event := range response.Events {
			if len(values) == 0 || string(event.Kv.Value) != values[0] {
				s.Fatalf("got the event %.20q, want %.20q", event.Kv.Value, values)
			}
			values = values[1:]
		}
	}
}

// endOf demands that the watch ends without a further event, and returns its error.
func (s *story) endOf(watch clientv3.WatchChan) (err error) {
	s.Helper()
	for response := range watch {
		if len(response.Events) > 0 {
			s.Fatalf("got the event %.20q, want the end of the watch", response.Events[0].Kv.Value)
		}
		err = response.Err()
	}
	s.ok(s.ctx.Err())
	return err
}

// begin makes a call in the background. The channel gets its error.
func begin(ctx context.Context, client *clientv3.Client, call clientv3.Op) <-chan error {
	result := make(chan error, 1)
	go func() {
		_, err := client.Do(ctx, call)
		result <- err
	}()
	return result
}
