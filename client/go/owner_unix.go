//go:build unix

package muster

import (
	"io/fs"
	"os"
	"syscall"
)

func belongsToThisUser(file fs.FileInfo) bool {
	found, ok := file.Sys().(*syscall.Stat_t)
	return ok && int(found.Uid) == os.Geteuid()
}
