/**
 * The encodings that programs apply to a password before deriving a key from it.
 *
 * RFC 7292 §B.1 requires UTF-16 for its own derivation, while RFC 8018 §3 leaves the encoding for PBKDF2 open. Windows
 * follows RFC 7292. OpenSSL before 1.1 and many others treated each octet from the terminal as one character, and
 * OpenSSL 3 passes those octets to PBKDF2 unchanged. The file's integrity check identifies the right encoding.
 */
export interface EncodedPassword {
  /** For the derivation of PKCS#12 itself. */
  readonly text: string;
  /** For PBKDF2. */
  readonly octets: Buffer;
}

/** Most likely encoding first. An ASCII password has only one. */
export function listPasswordEncodings(text: string): EncodedPassword[] {
  if (/^[\x00-\x7f]*$/.test(text)) return [{ text, octets: Buffer.from(text) }];
  // Windows input is composed (NFC), macOS input may be decomposed (NFD).
  const variants = [...new Set([text, text.normalize('NFC'), text.normalize('NFD')])];
  return variants.flatMap((variant) => [
    { text: variant, octets: Buffer.from(variant, 'utf8') },
    ...[Buffer.from(variant, 'utf8'), encodeLatin1(variant), encodeCp850(variant)].flatMap((octets) =>
      octets ? [{ text: octets.toString('latin1'), octets }] : [],
    ),
  ]);
}

/** Returns null if the code page cannot represent the text. */
function encodeLatin1(text: string): Buffer | null {
  return /^[\x00-\xff]*$/.test(text) ? Buffer.from(text, 'latin1') : null;
}

/** Code page 850, from 0x80 on. */
const CP850 =
  'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u00ad±‗¾¶§÷¸°¨·¹³²■\u00a0';

function encodeCp850(text: string): Buffer | null {
  const characters = [...text];
  if (!characters.every((c) => c <= '\x7f' || CP850.includes(c))) return null;
  return Buffer.from(characters.map((c) => (c <= '\x7f' ? c.charCodeAt(0) : 0x80 + CP850.indexOf(c))));
}
