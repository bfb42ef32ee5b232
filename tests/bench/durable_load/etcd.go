package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"log"
	"net"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// An etcdClient writes the frames of gRPC itself, since etcd's client would take CPU time from the server. Its small
// requests never fill the server's window.
type etcdClient struct {
	frames  *http2.Framer
	headers bytes.Buffer
	encoder *hpack.Encoder
	latest  uint32
	open    map[uint32]time.Time // when each call began
}

func field(number byte, value string) []byte {
	return append(binary.AppendUvarint([]byte{number<<3 | 2}, uint64(len(value))), value...)
}

func (c *etcdClient) putNext() {
	key, value, ok := next()
	if !ok {
		return
	}
	c.latest = (c.latest + 1) | 1
	c.open[c.latest] = time.Now()
	c.headers.Reset()
	for _, pair := range [][2]string{{":method", "POST"}, {":scheme", "http"}, {":path", "/etcdserverpb.KV/Put"},
		{":authority", "localhost"}, {"content-type", "application/grpc"}, {"te", "trailers"}} {
		check(c.encoder.WriteField(hpack.HeaderField{Name: pair[0], Value: pair[1]}))
	}
	check(c.frames.WriteHeaders(
		http2.HeadersFrameParam{StreamID: c.latest, BlockFragment: c.headers.Bytes(), EndHeaders: true}))
	request := append(field(1, key), field(2, value)...)
	message := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(request))), request...)
	check(c.frames.WriteData(c.latest, true, message))
}

func checkStatus(trailers []hpack.HeaderField) {
	for _, one := range trailers {
		if one.Name == "grpc-status" && one.Value == "0" {
			return
		}
	}
	log.Fatalf("etcd refused a write: %v", trailers)
}

func writeToEtcd(socket net.Conn) (delays []time.Duration) {
	output, input := bufio.NewWriter(socket), bufio.NewReader(socket)
	c := &etcdClient{frames: http2.NewFramer(output, input), open: map[uint32]time.Time{}}
	c.encoder = hpack.NewEncoder(&c.headers)
	c.frames.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	must(output.WriteString(http2.ClientPreface))
	check(c.frames.WriteSettings())
	check(c.frames.WriteWindowUpdate(0, 1<<30))
	for i := 0; i < *writers / *connections; i++ {
		c.putNext()
	}
	for len(c.open) > 0 {
		if input.Buffered() == 0 {
			check(output.Flush())
		}
		switch frame := must(c.frames.ReadFrame()).(type) {
		case *http2.MetaHeadersFrame:
			if frame.StreamEnded() {
				checkStatus(frame.Fields)
				delays = append(delays, time.Since(c.open[frame.StreamID]))
				delete(c.open, frame.StreamID)
				c.putNext()
			}
		case *http2.SettingsFrame:
			if !frame.IsAck() {
				check(c.frames.WriteSettingsAck())
			}
		case *http2.PingFrame:
			check(c.frames.WritePing(true, frame.Data))
		case *http2.GoAwayFrame, *http2.RSTStreamFrame:
			log.Fatalf("etcd ended a call: %v", frame)
		}
	}
	return delays
}
