/** Builds a key store with several entries, as Java writes them. OpenSSL can only create files with one. */
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  encodeDer,
  explicit,
  integer,
  octetString,
  oid,
  sequence,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';

/** `files` are PKCS#12 files without a MAC, all with the same password. Their contents are concatenated (RFC 7292 §4). */
export function joinedPkcs12(files: readonly Buffer[]): Buffer {
  const contents = files.map((file) => {
    const pfx = readBer(file, TAG.sequence).children();
    pfx.next();
    const data = pfx.sequence();
    data.next();
    const safe = data.next().children().octets();
    return readBer(safe, TAG.sequence).content;
  });
  const safe = encodeDer(tlv(TAG.sequence, Buffer.concat(contents)));
  return encodeDer(sequence(integer(3), sequence(oid(OID.data), explicit(0, octetString(safe)))));
}
