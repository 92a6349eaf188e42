// A member for bench/libraries, with HashiCorp's memberlist. member.c is the same program with selkie, and describes
// the arguments, the input and the output.
package main

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

const timeout = 5 * time.Second

type member struct {
	name string
	data atomic.Value
}

func (m *member) report(event, other string, data []byte) {
	fmt.Printf("%d %s %s %s %.8s\n", time.Now().UnixMicro(), m.name, event, other, data)
}

func (m *member) NotifyJoin(other *memberlist.Node)   { m.report("up", other.Name, other.Meta) }
func (m *member) NotifyUpdate(other *memberlist.Node) { m.report("up", other.Name, other.Meta) }
func (m *member) NotifyLeave(other *memberlist.Node)  { m.report("down", other.Name, nil) }
func (m *member) NodeMeta(int) []byte                 { return []byte(m.data.Load().(string)) }

// The rest of the interface Delegate is for an application's own messages.
func (*member) NotifyMsg([]byte)                {}
func (*member) GetBroadcasts(int, int) [][]byte { return nil }
func (*member) LocalState(bool) []byte          { return nil }
func (*member) MergeRemoteState([]byte, bool)   {}

func require(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (m *member) start(ip, port string) *memberlist.Memberlist {
	number, err := strconv.Atoi(port)
	require(err)
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.BindPort = m.name, ip, number
	config.SecretKey = []byte("a key that only benchmarks share")
	config.Events, config.Delegate, config.LogOutput = m, m, io.Discard
	list, err := memberlist.Create(config)
	require(err)
	return list
}

// Unlike selkie, memberlist does not retry a seed that is still starting.
func join(list *memberlist.Memberlist, seed string) {
	for {
		if _, err := list.Join([]string{seed}); err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func main() {
	if len(os.Args) != 6 {
		log.Fatal("expected NAME IP PORT SEED DATA")
	}
	ip, port, seed := os.Args[2], os.Args[3], os.Args[4]
	self := &member{name: os.Args[1]}
	self.data.Store(os.Args[5])
	self.report("start", "", nil)
	list := self.start(ip, port)
	if seed != net.JoinHostPort(ip, port) {
		join(list, seed)
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		self.data.Store(input.Text())
		go list.UpdateNode(timeout) // it blocks until the last transmission
	}
	require(list.Leave(timeout))
	require(list.Shutdown())
}
