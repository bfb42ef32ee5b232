package muster

import (
	"context"
	"net"
	"net/url"
	"os"
	"strconv"
	"time"
)

// Address is the address that an instance registers, and its source.
type Address struct {
	IP  string // if empty, the node records the address from which the request comes
	Why string // given, MUSTER_ADDRESS, POD_IP, route or caller
}

// chooseAddress returns the given address. If none is given, it returns the address in the environment. If there is
// none either, it returns the address from which this host sends to the node.
func chooseAddress(ctx context.Context, given, node string, timeout time.Duration) Address {
	if given != "" {
		return Address{given, "given"}
	}
	for _, name := range []string{"MUSTER_ADDRESS", "POD_IP"} {
		if value := os.Getenv(name); value != "" {
			return Address{value, name}
		}
	}
	if ip := route(ctx, node, timeout); ip != "" {
		return Address{ip, "route"}
	}
	return Address{"", "caller"}
}

// route returns the local address from which this host sends to the node. It connects a UDP socket, which sends no
// packet.
func route(ctx context.Context, node string, timeout time.Duration) string {
	parsed, err := url.Parse(node)
	if err != nil {
		return ""
	}
	found, _ := systemResolver.addresses(ctx, parsed.Hostname(), timeout)
	port, err := strconv.Atoi(parsed.Port())
	if err != nil {
		port = 80 // the route is the same for 443
	}
	for _, one := range found {
		if connection, err := net.DialUDP("udp", nil, &net.UDPAddr{IP: one.IP, Port: port, Zone: one.Zone}); err == nil {
			connection.Close()
			return connection.LocalAddr().(*net.UDPAddr).IP.String()
		}
	}
	return ""
}

// openPort returns where one of the instance's ports accepts a connection, and false if it has ports and none does. An
// address of another host may forward to this one, as that of a container's host does, so loopback counts then.
func openPort(ctx context.Context, address string, ports []int64, timeout time.Duration) (string, bool) {
	hosts, hasPorts := []string{"127.0.0.1", "::1", address}, false
	if local, err := net.ListenPacket("udp", net.JoinHostPort(address, "0")); err == nil {
		local.Close()
		hosts = []string{address}
	}
	for _, host := range hosts {
		for _, port := range ports {
			hasPorts = hasPorts || port != 0
			if place := net.JoinHostPort(host, strconv.FormatInt(port, 10)); port != 0 && connectError(ctx, place, timeout) == nil {
				return place, true
			}
		}
	}
	return "", !hasPorts
}

// connectError connects and closes again.
func connectError(ctx context.Context, place string, timeout time.Duration) error {
	connection, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", place)
	if err == nil {
		connection.Close()
	}
	return err
}
