package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http/httputil"
)

// Response has what the clients need of a head. http.ReadResponse costs more than the node that wrote it.
type Response struct {
	status  int
	length  int
	chunked bool
	cookie  string
	id      string // of a stream
	refills bool   // the node may lack instances
	body    []byte // nil if it was skipped
	rest    *bufio.Reader
}

// readResponse reads a head, with the names of headers as musterd spells them.
func readResponse(from *bufio.Reader) (Response, error) {
	response := Response{rest: from}
	line, err := from.ReadSlice('\n')
	if response.status, _ = numberAfter(line, "HTTP/1.1 "); err == nil && response.status == 0 {
		return response, fmt.Errorf("%q is no status line", line)
	}
	for err == nil && len(line) > len("\r\n") {
		line, err = from.ReadSlice('\n')
		switch name, value, _ := bytes.Cut(line, []byte(": ")); string(name) {
		case "Content-Length":
			response.length, _ = numberAfter(value, "")
		case "Transfer-Encoding":
			response.chunked = true
		case "Muster-Stream":
			response.id = string(bytes.TrimSpace(value))
		case "Muster-Refilling":
			response.refills = true
		case "Set-Cookie":
			cookie, _, _ := bytes.Cut(bytes.TrimSpace(value), []byte(";"))
			response.cookie = string(cookie)
		}
	}
	return response, err
}

// stream returns the body of a response without a length.
func (r Response) stream() io.Reader {
	if r.chunked {
		return httputil.NewChunkedReader(r.rest)
	}
	return r.rest
}
