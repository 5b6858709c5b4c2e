package endings

import (
	"context"
	"net"
	"strings"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

const stallAfterBytes = 100 << 10

var large = strings.Repeat("v", 1<<20)

// A stall stops connections inside their first large message, in either direction, until it is released.
type stall struct {
	story    *story
	released context.Context
	release  context.CancelFunc
	reached  atomic.Bool
}

func (s *story) stall() *stall {
	released, release := context.WithCancel(s.ctx)
	return &stall{story: s, released: released, release: release}
}

func (st *stall) connect(user string, options ...grpc.DialOption) *clientv3.Client {
	dial := func(context.Context, string) (net.Conn, error) {
		conn, err := net.Dial("tcp", address)
		return &stallingConn{Conn: conn, stall: st}, err
	}
	// With a window that grows, the kernel's buffers could take the whole message.
	client := st.story.connect(user, append(options, grpc.WithContextDialer(dial), grpc.WithInitialConnWindowSize(64<<10))...)
	st.story.Cleanup(st.release)
	return client
}

func (st *stall) await() { st.story.eventually("a stalled message", st.reached.Load) }

type stallingConn struct {
	net.Conn
	stall *stall
	bytes atomic.Int64
}

func (c *stallingConn) Read(data []byte) (int, error)  { return c.count(c.Conn.Read(data)) }
func (c *stallingConn) Write(data []byte) (int, error) { return c.count(c.Conn.Write(data)) }

func (c *stallingConn) count(bytes int, err error) (int, error) {
	if c.bytes.Add(int64(bytes)) > stallAfterBytes {
		c.stall.reached.Store(true)
		<-c.stall.released.Done()
	}
	return bytes, err
}
