package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"syscall"
	"time"
)

// A client waits this long for its response, as muster's do. Then it closes its connection.
const patience = 2 * time.Second

const (
	frameHead    = 9
	dataFrame    = 0
	headersFrame = 1
	endOfStream  = 1
)

// The server is this benchmark's own. To check its chain would only cost time.
var tlsConfig = &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519},
	SessionTicketsDisabled: true, NextProtos: []string{"h2", "http/1.1"}}

type connection struct {
	net.Conn
	reader *bufio.Reader
	stream uint32 // the last one of gRPC
}

var idle = make(chan *connection, 100_000)

// dial connects from one of 10,000 addresses, since a fleet has many hosts.
func dial(number int, deadline time.Time) (*connection, error) {
	from := net.IPv4(127, 1, byte(number/250%40), byte(1+number%250))
	dialer := net.Dialer{Deadline: deadline, LocalAddr: &net.TCPAddr{IP: from}, KeepAlive: -1}
	socket, err := dialer.Dial("tcp4", (&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: plan.Port}).String())
	if errors.Is(err, syscall.EMFILE) {
		log.Fatal("raise the limit of open files: ", err)
	}
	if err != nil {
		return nil, err
	}
	if plan.TLS {
		socket = tls.Client(socket, tlsConfig)
	}
	return &connection{Conn: socket, reader: bufio.NewReader(socket), stream: 1}, nil
}

// ask reports whether the request has succeeded in time.
func ask(number int, request []byte) bool {
	deadline := time.Now().Add(patience)
	var c *connection
	select {
	case c = <-idle:
	default:
		var err error
		if c, err = dial(number, deadline); err != nil {
			return false
		}
	}
	c.SetDeadline(deadline)
	exchange := c.exchangeHTTP
	if plan.Greeting != nil {
		exchange = c.exchangeGRPC
	}
	succeeded := exchange(request)
	if succeeded && plan.Keep {
		idle <- c
	} else {
		c.Close()
	}
	return succeeded
}

func (c *connection) exchangeHTTP(request []byte) bool {
	if _, err := c.Write(request); err != nil {
		return false
	}
	response, err := http.ReadResponse(c.reader, nil)
	if err == nil {
		_, err = io.Copy(io.Discard, response.Body)
	}
	return err == nil && response.StatusCode/100 == 2
}

func frameSize(head []byte) int { return int(binary.BigEndian.Uint32(head) >> 8) }

func (c *connection) exchangeGRPC(request []byte) bool {
	var output []byte
	if c.stream == 1 {
		output = append(output, plan.Greeting...)
	}
	c.stream += 2
	next := len(output)
	for output = append(output, request...); next < len(output); next += frameHead + frameSize(output[next:]) {
		binary.BigEndian.PutUint32(output[next+5:], c.stream)
	}
	if _, err := c.Write(output); err != nil {
		return false
	}
	for head, body := make([]byte, frameHead), new(bytes.Buffer); ; {
		if _, err := io.ReadFull(c.reader, head); err != nil {
			return false
		}
		ours, to := binary.BigEndian.Uint32(head[5:]) == c.stream, io.Discard
		if ours && head[3] == dataFrame {
			to = body
		}
		if _, err := io.CopyN(to, c.reader, int64(frameSize(head))); err != nil {
			return false
		}
		if ours && head[3] == headersFrame && head[4]&endOfStream != 0 {
			return bytes.Contains(body.Bytes(), []byte(`"resultCode":200`))
		}
	}
}
