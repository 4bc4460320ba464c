/** Files that programs keep their keys in, known by their first octets, and how to get the keys out of them. */

interface ForeignStore {
  readonly name: string;
  readonly begins: Buffer;
  readonly at: number;
  readonly reason: string;
}

const store = (name: string, begins: string | Buffer, reason: string, at = 0): ForeignStore => {
  return { name, begins: Buffer.from(begins), at, reason };
};

const TO_PKCS12 =
  'make a PKCS#12 of it: keytool -importkeystore -srckeystore FILE -destkeystore keys.p12 -deststoretype PKCS12';

const STORES: readonly ForeignStore[] = [
  store('Java keystore (JKS)', Buffer.from('feedfeed', 'hex'), TO_PKCS12),
  store('Java keystore (JCEKS)', Buffer.from('cececece', 'hex'), TO_PKCS12),
  store('GnuPG keybox', 'KBXf', 'export the keys: gpg --export, or gpg --export-secret-keys', 8),
  store('private key of gpg-agent', 'Key: (', 'export it: gpg --export-secret-keys'),
  store('private key of gpg-agent', '(21:protected-private-key', 'export it: gpg --export-secret-keys'),
  store('serialized store of Windows (SST)', 'CERT', 'export as PKCS#7 (P7B) or PFX instead', 4),
  store('keychain of macOS', 'kych', 'export the certificate from Keychain Access as .p12'),
  store('database', 'SQLite format 3', 'a mail program keeps its keys in it: export them there'),
  store('ZIP archive', 'PK\x03\x04', 'unpack it first'),
];

export function foreignStore(octets: Uint8Array): { name: string; reason: string } | null {
  const found = STORES.find(({ begins, at }) => begins.equals(octets.subarray(at, at + begins.length)));
  return found ? { name: found.name, reason: found.reason } : null;
}
