// Puts with etcd's Go client at one member, for the tests of failover. ../writer.sh builds it.
//
//	usage: writer URL CA CERT KEY
//
// Each line of the input, "KEY VALUE", starts a put. Its answer is a line "VALUE REVISION PREVIOUS-REVISION", or "VALUE failed ERROR".
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// Longer than a member's own timeout, so that the member's error is seen.
const callTimeout = 20 * time.Second

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: writer URL CA CERT KEY")
	}
	tls, err := transport.TLSInfo{TrustedCAFile: os.Args[2], CertFile: os.Args[3], KeyFile: os.Args[4]}.ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:2], TLS: tls, Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		key, value, _ := strings.Cut(lines.Text(), " ")
		go put(client, key, value)
	}
}

func put(client *clientv3.Client, key, value string) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	response, err := client.Put(ctx, key, value, clientv3.WithPrevKV())
	switch {
	case err != nil:
		fmt.Printf("%s failed %q\n", value, err)
	case response.PrevKv == nil:
		fmt.Println(value, response.Header.Revision, 0)
	default:
		fmt.Println(value, response.Header.Revision, response.PrevKv.ModRevision)
	}
}
