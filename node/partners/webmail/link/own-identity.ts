/** Key and certificate by which the gateways know this webmail server: made at its first start. */
import { createHash, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { makeTlsIdentity, type TlsIdentity } from '#node/pki/tls/make-identity.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

export async function ownIdentity(folder: string, name: string, atMs: number): Promise<TlsIdentity> {
  const [keyPath, certificatePath] = [join(folder, 'link-key.pem'), join(folder, 'link-certificate.pem')];
  const [key, certificate] = [readTextIfExists(keyPath), readTextIfExists(certificatePath)];
  if (key !== null && certificate !== null) {
    const { raw } = new X509Certificate(certificate);
    return { key, certificate, fingerprint: createHash('sha256').update(raw).digest('hex') };
  }
  const made = await makeTlsIdentity(name, atMs);
  writeDurable(keyPath, made.key);
  writeDurable(certificatePath, made.certificate);
  return made;
}
