package main

import "log"

// checkWatchers compares the lists of all watchers with the instances that run.
func (f *Fleet) checkWatchers(watchers []*Watcher) map[string]int {
	wrong := map[string]int{"watchers": 0}
	for _, watcher := range watchers {
		watcher.Lock()
		for service, list := range watcher.lists {
			wrong["watchers"] += f.differences(service, list)
		}
		watcher.Unlock()
	}
	return wrong
}

// checkNodes compares the lists of all running nodes with the instances that run. It also counts the
// instances to whose port no node has connected, since their crash would not be detected.
func (f *Fleet) checkNodes() map[string]int {
	wrong := map[string]int{"nodes": 0, "never_probed": 0}
	for number := plan.Shard; number < len(plan.Survivors); number += plan.Shards {
		client := &Client{kind: "check", nodes: plan.Survivors[number : number+1 : number+1], keepsBodies: true}
		for service := 0; service < plan.Services; service++ {
			list := read(client, "/v1/services/"+serviceName(service)+"?status=UP")
			wrong["nodes"] += f.differences(service, instancesIn(list))
		}
	}
	for place := plan.Shard; place < plan.Instances; place += plan.Shards {
		if _, probed := f.probed.Load(f.endpointOf(place)); !probed {
			wrong["never_probed"]++
		}
	}
	return wrong
}

// read returns the body, or nil after three failures in a row. All lists that are still unread then count as wrong.
func read(client *Client, path string) []byte {
	if client.failures >= 3 {
		return nil
	}
	response := client.ask("GET", path, "", "")
	if response.status != 200 {
		log.Printf("GET %s failed with status %d", path, response.status)
	}
	return response.body
}

// differences counts the instances that the list of a service lacks, and those that it should not have.
func (f *Fleet) differences(service int, list List) int {
	found, first, end := 0, firstPlace(service), firstPlace(service+1)
	for place := first; place < end; place++ {
		if _, listed := list[f.instanceAt(place)]; listed {
			found++
		}
	}
	return (end - first - found) + (len(list) - found)
}
