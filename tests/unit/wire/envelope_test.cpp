#include "format/envelope.hpp"

#include <doctest/doctest.h>

#include "format/msgpack_packer.hpp"

using namespace starling;

TEST_CASE("an envelope is MessagePack at every width of its numbers, and none of its prefixes is an envelope") {
  const Bytes upload(format::upload_id_bytes, 'u');
  for (const std::size_t type_bytes : {0, 255, 256, 65536})
    for (const std::uint64_t size :
         {1UL, 127UL, 128UL, 255UL, 256UL, 65535UL, 65536UL, 0xffff'ffffUL, 1UL << 32, ~0UL}) {
      const Bytes type(type_bytes, 't');
      Bytes packed(format::envelope_magic);
      wire::BytesSink sink(packed);
      wire::Packer packer(sink);
      wire::pack_bin(packer.pack_array(2), type);
      wire::pack_bin(packer.pack_array(3), upload);
      packer.pack(size).pack(7);
      CHECK(format::encode_envelope({type, format::ManifestView{upload, size, 7}}) == packed);

      const format::Envelope opened = format::open_envelope(packed).value();
      CHECK(opened.type == type);
      CHECK(opened.manifest.value().bytes == size);
      CHECK_FALSE(format::open_envelope(packed + 'x'));
      while (!packed.empty()) {
        packed.pop_back();
        REQUIRE_FALSE(format::open_envelope(packed));
      }
    }
}
