package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"net"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	grpcOffset = 1000
	window     = 1 << 30
)

// A grpcClient makes one call at a time, as a program that uses Nacos's client does. It writes frames itself, since
// grpc-go would cost more than the server. Its small requests never fill the server's window.
type grpcClient struct {
	output   *bufio.Writer
	frames   *http2.Framer
	headers  bytes.Buffer
	encoder  *hpack.Encoder
	latest   uint32 // the id of the latest call
	stream   uint32
	pushed   []byte // the part of a message of the stream that has arrived
	response []byte
	received uint32
	onPush   func(body []byte)
}

func dialGrpc(port int) *grpcClient { return dialGrpcWith(new(net.Dialer), "127.0.0.1", port) }

func dialGrpcWith(dialer *net.Dialer, host string, port int) *grpcClient {
	socket := must(dialer.Dial("tcp", fmt.Sprint(host, ":", port+grpcOffset)))
	c := &grpcClient{output: bufio.NewWriter(socket), onPush: func([]byte) {}}
	c.frames = http2.NewFramer(c.output, bufio.NewReader(socket))
	c.frames.SetReuseFrames()
	c.encoder = hpack.NewEncoder(&c.headers)
	must(c.output.WriteString(http2.ClientPreface))
	check(c.frames.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: window}))
	check(c.frames.WriteWindowUpdate(0, window))
	c.call("ServerCheckRequest", `{"module":"internal"}`)
	c.stream = c.open("/BiRequestStream/requestBiStream")
	c.send(c.stream, "ConnectionSetupRequest",
		`{"clientVersion":"Nacos-Java-Client:v2.5.1","labels":{"module":"naming","source":"sdk"},"tenant":""}`)
	// Nothing confirms the set-up, and a server may refuse calls until it has read it.
	await("the set-up", func() bool {
		return succeeded(c.try("ServiceListRequest", `{"namespace":"public","groupName":"none","pageNo":1,"pageSize":1}`))
	})
	return c
}

func field(number byte, value []byte) []byte {
	return append(binary.AppendUvarint([]byte{number<<3 | 2}, uint64(len(value))), value...)
}

// fieldOf returns a field of a protobuf message whose fields all have a length.
func fieldOf(message []byte, number byte) []byte {
	for len(message) > 0 {
		length, size := binary.Uvarint(message[1:])
		end := 1 + size + int(length)
		if message[0]>>3 == number {
			return message[1+size : end]
		}
		message = message[end:]
	}
	return nil
}

func (c *grpcClient) open(path string) uint32 {
	c.latest = (c.latest + 1) | 1
	c.headers.Reset()
	for _, pair := range [][2]string{{":method", "POST"}, {":scheme", "http"}, {":path", path},
		{":authority", "localhost"}, {"content-type", "application/grpc"}, {"te", "trailers"}} {
		check(c.encoder.WriteField(hpack.HeaderField{Name: pair[0], Value: pair[1]}))
	}
	check(c.frames.WriteHeaders(
		http2.HeadersFrameParam{StreamID: c.latest, BlockFragment: c.headers.Bytes(), EndHeaders: true}))
	return c.latest
}

func (c *grpcClient) send(id uint32, kind, body string) {
	metadata := append(field(3, []byte(kind)), field(8, []byte("127.0.0.1"))...)
	payload := append(field(2, metadata), field(3, field(2, []byte(body)))...)
	message := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(payload))), payload...)
	check(c.frames.WriteData(id, id != c.stream, message))
}

// try returns the body of the response. It is valid until the next call.
func (c *grpcClient) try(kind, body string) []byte {
	c.send(c.open("/Request/request"), kind, body)
	c.response = c.response[:0]
	for !c.readFrame() {
	}
	if len(c.response) < 5 {
		fail("%s got no message", kind)
	}
	return fieldOf(fieldOf(c.response[5:], 3), 2)
}

func succeeded(response []byte) bool { return bytes.Contains(response, []byte(`"resultCode":200`)) }

func (c *grpcClient) call(kind, body string) []byte {
	response := c.try(kind, body)
	if !succeeded(response) {
		fail("%s got %s", kind, response)
	}
	return response
}

// readFrame reports whether a call has ended.
func (c *grpcClient) readFrame() bool {
	check(c.output.Flush())
	switch frame := must(c.frames.ReadFrame()).(type) {
	case *http2.DataFrame:
		if c.received += frame.Length; c.received > window/2 {
			check(c.frames.WriteWindowUpdate(0, c.received))
			c.received = 0
		}
		if frame.StreamID == c.stream {
			c.readPushes(frame.Data())
		} else {
			c.response = append(c.response, frame.Data()...)
		}
	case *http2.HeadersFrame:
		if frame.StreamEnded() && frame.StreamID == c.stream {
			fail("the server has ended the stream")
		}
		return frame.StreamEnded()
	case *http2.SettingsFrame:
		if !frame.IsAck() {
			check(c.frames.WriteSettingsAck())
		}
	case *http2.PingFrame:
		check(c.frames.WritePing(true, frame.Data))
	case *http2.GoAwayFrame:
		fail("the server has ended the connection: %v", frame.ErrCode)
	case *http2.RSTStreamFrame:
		if frame.ErrCode != http2.ErrCodeNo {
			fail("the server has reset a call: %v", frame.ErrCode)
		}
	}
	return false
}

func (c *grpcClient) readPushes(data []byte) {
	for c.pushed = append(c.pushed, data...); len(c.pushed) >= 5; {
		end := 5 + int(binary.BigEndian.Uint32(c.pushed[1:]))
		if len(c.pushed) < end {
			return
		}
		kind, body := fieldOf(fieldOf(c.pushed[5:end], 2), 3), fieldOf(fieldOf(c.pushed[5:end], 3), 2)
		c.pushed = c.pushed[end:]
		if string(kind) == "NotifySubscriberRequest" {
			c.onPush(body)
		}
		c.send(c.stream, string(bytes.TrimSuffix(kind, []byte("Request")))+"Response",
			fmt.Sprintf(`{"resultCode":200,"errorCode":0,"success":true,"requestId":%q}`, textOf(body, "requestId")))
	}
}

// listen confirms the server's requests until the program ends.
func (c *grpcClient) listen() {
	for {
		c.readFrame()
	}
}

func names(service int) string {
	return fmt.Sprintf(`"headers":{},"module":"naming","namespace":"public","groupName":"DEFAULT_GROUP",`+
		`"serviceName":"service-%d"`, service)
}

func (c *grpcClient) register(service, host, version int) {
	c.registerAt(service, address(host), version)
}

func (c *grpcClient) registerAt(service int, address string, version int) {
	body := fmt.Sprintf(`{%s,"type":"registerInstance","instance":{"ip":%q,"port":8080,"weight":1.0,`+
		`"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"DEFAULT","metadata":%s}}`,
		names(service), address, metadata(version))
	// Nacos may refuse the first registration on a connection that it has only just set up. Its clients try again.
	if !succeeded(c.try("InstanceRequest", body)) {
		await("the registration", func() bool { return succeeded(c.try("InstanceRequest", body)) })
	}
}

func (c *grpcClient) query(service int) []byte {
	return c.call("ServiceQueryRequest", "{"+names(service)+`,"cluster":"","healthyOnly":false}`)
}

func (c *grpcClient) subscribe(service int) {
	c.call("SubscribeServiceRequest", "{"+names(service)+`,"subscribe":true,"clusters":""}`)
}
