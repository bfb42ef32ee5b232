-- Sends the requests of the file $MUSTER_REQUESTS in turn, again and again. For each request, the file has a line with
-- the length, and then the bytes. With $MUSTER_RATE, wrk sends that many requests a second. Each has a fixed due time,
-- so late requests catch up. A run of 14 tildes in a request is replaced by a number that never repeats,
-- with its last digit first: ascending ids would be easier for a server.
local requests, endings, count, at = {}, {}, 0, 0
local serial = os.time() % 1e7 * 1e7

function init()
  local file = assert(io.open(os.getenv("MUSTER_REQUESTS"), "rb"))
  while true do
    local length = file:read("*n")
    if not length then break end
    file:read(1)
    count = count + 1
    requests[count] = file:read(length)
    local from, to = requests[count]:find(("~"):rep(14), 1, true)
    if from then
      requests[count], endings[count] = requests[count]:sub(1, from - 1), requests[count]:sub(to + 1)
    end
  end
  file:close()
end

function request()
  at = at % count + 1
  if not endings[at] then return requests[at] end
  serial = serial + 1
  return requests[at] .. string.format("%014.0f", serial):reverse() .. endings[at]
end

local rate, sent, began = tonumber(os.getenv("MUSTER_RATE") or ""), 0, nil

if rate then
  local ffi = require("ffi")
  ffi.cdef("typedef struct { long seconds, nanoseconds; } clock_reading; int clock_gettime(int clock, clock_reading *out);")
  local reading = ffi.new("clock_reading")
  local monotonic = 1

  function delay()
    ffi.C.clock_gettime(monotonic, reading)
    local now = tonumber(reading.seconds) + tonumber(reading.nanoseconds) / 1e9
    began = began or now
    local due = began + sent / rate
    sent = sent + 1
    return math.max(0, math.floor((due - now) * 1000))
  end
end

function done(summary, latency)
  local errors = summary.errors
  io.write(string.format(
    '{"requests": %d, "bytes": %.0f, "seconds": %.6f, "failed": %d, "refused": %d, "p50_us": %d, "p99_us": %d}\n',
    summary.requests, summary.bytes, summary.duration / 1e6,
    errors.connect + errors.read + errors.write + errors.timeout, errors.status,
    latency:percentile(50), latency:percentile(99)))
end
