/** Converts between a server's identity and its form in the event log, in which the private key is sealed. */
import { createHash, createPrivateKey, type KeyObject } from 'node:crypto';
import type { SharedCertificate } from '#domain/admin/system/shared-certificates.ts';
import { fromRecordedSecret, toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { createWebKeysClient } from '#node/pki/keys/client.ts';
import type { WebKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type ServerIdentity, sha256Fingerprint } from './uploaded-files.ts';

export interface SharedKeys {
  seal(identity: ServerIdentity, source: SharedCertificate['source']): Promise<SharedCertificate>;
  open(certificate: SharedCertificate): Promise<KeyObject>;
}

const countRemovedGateways = ({ gateways }: ReadModels): number =>
  gateways.signers.filter(({ to }) => to !== null).length;

/** Whether a gateway that has the private key was removed from the cluster. */
export const isKeyExposed = (models: ReadModels, certificate: SharedCertificate | null): boolean =>
  certificate !== null && certificate.removals < countRemovedGateways(models);

export function createSharedKeys({ layout, models }: { layout: Layout; models: ReadModels }): SharedKeys {
  async function withKeysClient<T>(operation: (keys: WebKeysPort) => Promise<T>): Promise<T> {
    const keys = createWebKeysClient(layout);
    return operation(keys).finally(keys.close);
  }
  return {
    async seal({ certificate, pem }, source) {
      const spki = certificate.publicKey.export({ type: 'spki', format: 'der' });
      const pkcs8 = createPrivateKey(pem).export({ type: 'pkcs8', format: 'der' });
      return {
        source,
        chain: pem.slice(0, pem.indexOf('-----BEGIN PRIVATE KEY-----')),
        sha256: sha256Fingerprint(certificate),
        notAfterMs: certificate.validToDate.getTime(),
        keyId: createHash('sha256').update(spki).digest('hex'),
        removals: countRemovedGateways(models),
        key: toRecordedSecret(await withKeysClient((keys) => keys.sealServerKey({ pkcs8 }))),
      };
    },
    async open({ key }) {
      const pkcs8 = await withKeysClient((keys) => keys.openServerKey({ secret: fromRecordedSecret(key) }));
      return createPrivateKey({ key: Buffer.from(pkcs8), type: 'pkcs8', format: 'der' });
    },
  };
}
