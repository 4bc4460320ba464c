/** Generates an age key pair in the browser, so that the private key never reaches the gateway. */

const BECH32_ALPHABET = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l';
const CHECKSUM_GENERATOR = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];
const KEY_BYTES = 32;

/** `bech32_polymod` in BIP 173. */
function polymod(words: readonly number[]): number {
  let checksum = 1;
  for (const word of words) {
    const top = checksum >> 25;
    checksum = ((checksum & 0x1ffffff) << 5) ^ word;
    for (const [bit, coefficient] of CHECKSUM_GENERATOR.entries()) {
      if ((top >> bit) & 1) checksum ^= coefficient;
    }
  }
  return checksum;
}

/** `bech32_create_checksum` in BIP 173: six words of five bits. */
function createChecksum(prefix: string, words: readonly number[]): number[] {
  const codes = [...prefix].map((char) => char.charCodeAt(0));
  const expandedPrefix = [...codes.map((code) => code >> 5), 0, ...codes.map((code) => code & 31)];
  const checksum = polymod([...expandedPrefix, ...words, 0, 0, 0, 0, 0, 0]) ^ 1;
  return [25, 20, 15, 10, 5, 0].map((shift) => (checksum >> shift) & 31);
}

/** Bech32 (BIP 173), the encoding of age keys. */
function bech32(prefix: string, bytes: Uint8Array): string {
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  const words = (bits.match(/.{1,5}/g) ?? []).map((word) => Number.parseInt(word.padEnd(5, '0'), 2));
  const characters = [...words, ...createChecksum(prefix, words)].map((word) => BECH32_ALPHABET[word]);
  return `${prefix}1${characters.join('')}`;
}

/** `file` is in the format of `age-keygen`. Rejects if the page is not served over TLS or the browser lacks X25519. */
export async function generateAgeKey(): Promise<{ publicKey: string; file: string }> {
  const pair = (await crypto.subtle.generateKey('X25519', true, ['deriveBits'])) as CryptoKeyPair;
  const publicKey = bech32('age', new Uint8Array(await crypto.subtle.exportKey('raw', pair.publicKey)));
  const secret = new Uint8Array(await crypto.subtle.exportKey('pkcs8', pair.privateKey)).slice(-KEY_BYTES); // RFC 8410 §7
  return {
    publicKey,
    file: `# public key: ${publicKey}\n${bech32('age-secret-key-', secret).toUpperCase()}\n`,
  };
}
