"""Changes the content of a snapshot file, and keeps its checksums right. server/store/snapshot_format.hpp has the
format."""
import ctypes
import struct

HEADER_SIZE = TRAILER_SIZE = 24
FRAME = struct.Struct("<IQ")

xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed  # musterd needs this library too
xxh3.argtypes = ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64
xxh3.restype = ctypes.c_uint64


def chunks(data):
    at = HEADER_SIZE
    while at < len(data) - TRAILER_SIZE:
        length, _ = FRAME.unpack_from(data, at)
        at += FRAME.size + length
        yield data[at - length:at]


def replace(path, old, new):
    """Replaces bytes that occur once in the file."""
    data = path.read_bytes()
    assert data.count(old) == 1, f"{old!r} occurs {data.count(old)} times"
    changed = [chunk.replace(old, new) for chunk in chunks(data)]
    out = data[:HEADER_SIZE]
    for index, chunk in enumerate(changed):
        out += FRAME.pack(len(chunk), xxh3(chunk, len(chunk), index)) + chunk
    out += b"MUSTEREN" + struct.pack("<Q", len(changed))
    path.write_bytes(out + struct.pack("<Q", xxh3(out, len(out), 0)))
