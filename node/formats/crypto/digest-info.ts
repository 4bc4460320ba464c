/** The DigestInfo prefixes for making an RSA signature from a precomputed digest (RFC 8017 §9.2 note 1). */
import type { HashName } from './key-operations/port.ts';

const hex = (text: string): Buffer => Buffer.from(text, 'hex');

export const DIGEST_INFO: Readonly<Record<HashName, Buffer>> = {
  sha1: hex('3021300906052b0e03021a05000414'),
  sha224: hex('302d300d06096086480165030402040500041c'),
  sha256: hex('3031300d060960864801650304020105000420'),
  sha384: hex('3041300d060960864801650304020205000430'),
  sha512: hex('3051300d060960864801650304020305000440'),
};
