#pragma once

#include <cstddef>
#include <string>

#include "config/bounded_file.hpp"

namespace muster::config {

/// Reads a file that a flag or a setting names, as read_bounded_file() does. Any thread may call it.
///
/// Such files are read again at a reload, or all the time. But a pipe gives its text to a process only once: a second
/// read would find it empty, or wait for ever. So the process keeps that text, and returns it from then on, unless a
/// regular file takes the place of the pipe.
BoundedFile read_input_file(const std::string& path, std::size_t bytes_max);

/// An agent may feed a named pipe again and again, as with new tokens. If a writer is there now, this replaces the text
/// that is kept. It waits until that writer has finished, so do not call it on the event loop.
void refresh_if_pipe(const std::string& path, std::size_t bytes_max);

/// Makes read_input_file() fail for pipes that it has not read yet. A node that serves must not wait for a writer.
void stop_opening_pipes();

/// Explains an error of read_input_file().
std::string input_error_text(int error);

}  // namespace muster::config
