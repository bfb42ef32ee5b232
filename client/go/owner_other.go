//go:build !unix

package muster

import "io/fs"

// belongsToThisUser relies on the system, which keeps other users out of a user's cache folder.
func belongsToThisUser(fs.FileInfo) bool { return true }
